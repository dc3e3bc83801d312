import assert from "node:assert/strict";
import { createMask, ExpectedError, realClock } from "../../../runner/core/index.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { forecast, forecastRights, readPlatform, type Forecast } from "../../../runner/forecast/index.ts";
import { connect, type World } from "../../../runner/platform/index.ts";
import type { KeptTopic, KeptTopics } from "../../../runner/platform/events/event-log.ts";
import { startAws } from "../../lab/aws/aws-under-test.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { RawCluster } from "./raw-cluster.ts";

const clock = simulatedClock();
const zones = ["eu-west-1a", "eu-west-1b", "eu-west-1c"];
const crossing = "load_balancing.cross_zone.enabled";

/** Without etcd, which has its own rows. */
const ofAws = environmentSchema.parse({ name: "staging", aws: sampleEnvironment().aws });

const forecastOf = async (world: World): Promise<Forecast> => forecast(await clock.until(readPlatform(world, clock)));
const rowOf = ({ services }: Forecast, id: string): Forecast["services"][number] =>
  services.find((one) => one.id === id)!;
const states = ({ worst, zones: cells }: Forecast["services"][number]): string[] =>
  [...(worst ? [worst] : []), ...cells].map(({ state, left }) => `${state} ${left}`);

describe("the rows of target groups", () => {
  /**
   * A load balancer in all three zones, with a target group of machines; each zone of the sample platform has three.
   */
  function balanced(
    targets: readonly string[],
    { crossZone = "use_load_balancer_configuration", type = "net" } = {},
  ): FakeAws {
    const aws = new FakeAws();
    const arn = `arn:aws:elasticloadbalancing:eu-west-1:1:loadbalancer/${type}/front/1`;
    aws.balancers.push({
      arn,
      name: "front",
      type: type === "net" ? "network" : "application",
      zones,
      attributes: { [crossing]: "false" },
    });
    aws.targetGroups.push({
      arn: "arn:aws:elasticloadbalancing:eu-west-1:1:targetgroup/web/1",
      name: "web",
      targetType: "instance",
      balancers: [arn],
      attributes: { [crossing]: crossZone },
      targets: targets.map((id) => ({ id, state: "healthy" })),
    });
    return aws;
  }
  const worldOf = (aws: FakeAws): World => ({ ...aws.world(), environment: ofAws });
  const forecastOn = (aws: FakeAws): Promise<Forecast> => forecastOf(worldOf(aws));
  const idsIn = (aws: FakeAws, zone: string): string[] =>
    [...aws.instances.values()].filter((one) => one.zone === zone).map(({ id }) => id);
  const [a, b, c] = zones.map((zone) => idsIn(new FakeAws(), zone));

  it("go down with their machines and zones, and name the failure that takes them all", async () => {
    const made = await forecastOn(balanced([a![0]!, a![1]!]));
    const row = rowOf(made, "target-group/web");
    assert.deepEqual(states(row), ["weaker 1", "down 0", "fine 2", "fine 2"]);
    assert.equal(row.zones[0]!.back, "stays", "their groups launch in that zone alone");
    const lonely = rowOf(await forecastOn(balanced([a![0]!])), "target-group/web");
    assert.deepEqual(
      [lonely.worst!.state, lonely.worst!.back],
      ["down", "unknown"],
      "nobody knows who would register the new machine",
    );
    const risk = made.risks.find(({ service }) => service === row.id)!;
    assert.deepEqual(
      [risk.id, risk.takesDown, risk.evidence.map(({ value }) => value)],
      ["one-zone target-group/web", true, ["2 of 2", "eu-west-1a"]],
    );
  });

  it("show a zone losing its last machine when cross-zone balancing is off", async () => {
    const targets = [a![0]!, b![0]!, b![1]!, c![0]!, c![1]!];
    const apart = await forecastOn(balanced(targets));
    assert.deepEqual(
      apart.risks
        .filter(({ kind }) => kind === "few-in-zone")
        .map(({ evidence }) => evidence.map(({ value }) => value)),
      [["false", "1"]],
    );
    assert.match(
      rowOf(await forecastOn(balanced([a![0]!, b![0]!, c![0]!])), "target-group/web").worst!.why!,
      /nothing answers in eu-west-1a until DNS drops that zone/,
    );
    for (const across of [balanced(targets, { crossZone: "true" }), balanced(targets, { type: "app" })]) {
      const made = await forecastOn(across);
      assert.deepEqual(
        made.risks.filter(({ kind }) => kind === "few-in-zone"),
        [],
      );
      assert.equal(rowOf(made, "target-group/web").worst!.why, undefined);
    }
  });

  it("are down when no target is healthy, and omit groups without a load balancer", async () => {
    const aws = balanced([a![0]!]);
    aws.targetGroups[0]!.targets.splice(0, 1, { id: a![0]!, state: "unhealthy" }, { id: b![0]!, state: "draining" });
    aws.targetGroups.push(
      { ...aws.targetGroups[0]!, arn: "unused", name: "unused", balancers: [] },
      { ...aws.targetGroups[0]!, arn: "function", name: "function", targetType: "lambda" },
    );
    const made = await forecastOn(aws);
    assert.deepEqual(
      made.services.filter(({ kind }) => kind === "targets").map(({ id, works, wants }) => [id, works, wants]),
      [["target-group/web", 0, 1]],
    );
    assert.match(
      made.risks.find(({ service }) => service === "target-group/web")!.says,
      /none of its 1 targets is healthy/,
    );
  });

  it("name a missing permission, and leave other rows unchanged", async () => {
    const aws = balanced([a![0]!, b![0]!]);
    const sound = await forecastOn(new FakeAws());
    const world = worldOf(aws);
    const denied = async (): Promise<never> => Promise.reject(new ExpectedError("AWS is not allowed"));
    const client = await world.loadBalancing();
    for (const [right, rows] of [
      ["targetGroups", []],
      ["targets", ["unknown 0", "unknown 0", "unknown 0"]],
      ["balancers", ["weaker 1", "weaker 1", "weaker 1", "fine 2"]],
      ["attributes", ["weaker 1", "weaker 1", "weaker 1", "fine 2"]],
    ] as const) {
      const made = await forecastOf({ ...world, loadBalancing: async () => ({ ...client, [right]: denied }) });
      assert.deepEqual(made.unread, { balancers: "AWS is not allowed" });
      const row = rowOf(made, "target-group/web");
      assert.deepEqual(row ? states(row) : [], rows, right);
      assert.deepEqual(
        made.services.filter(({ kind }) => kind !== "targets"),
        sound.services,
      );
    }
  });

  it("need only the documented permissions", async () => {
    const lab = await startAws();
    const world = connect(
      environmentSchema.parse({
        ...ofAws,
        aws: {
          ...ofAws.aws,
          endpoint: lab.endpoint,
          credentials: { accessKeyId: "key", secretAccessKey: "a secret that is long" },
        },
      }),
      { version: "0", clock: realClock, mask: createMask() },
    );
    try {
      const { unread } = await readPlatform(world, realClock);
      assert.deepEqual(unread, {});
      const asked = Object.keys(lab.aws.callCounts());
      assert.ok(asked.length > 3);
      // The lab doesn't name the service of a call that it doesn't know.
      assert.deepEqual(
        asked.filter((action) => !forecastRights.iam.some((one) => one.endsWith(action))),
        [],
      );
    } finally {
      await world.close();
      await lab.close();
    }
  });

  it("go down with the pods behind the addresses, and don't guess the machines of unknown ones", async () => {
    const cluster = new RawCluster(clock, zones);
    cluster.run({ name: "web", on: ["node-1", "node-2"], addresses: ["10.1.0.1", "10.1.0.2"] });
    const aws = balanced([]);
    const [group] = aws.targetGroups;
    aws.targetGroups[0] = {
      ...group!,
      targetType: "ip",
      targets: ["10.1.0.1", "10.1.0.2"].map((id) => ({ id, state: "healthy", zone: "all" })),
    };
    aws.targetGroups.push({
      ...group!,
      arn: "strange",
      name: "strange",
      targetType: "ip",
      targets: [
        ["10.9.0.1", 0],
        ["10.9.0.2", 1],
      ].map(([id, zone]) => ({ id: String(id), state: "healthy", zone: zones[Number(zone)]! })),
    });
    const inCluster = cluster.world();
    const made = await forecastOf({
      ...aws.world(),
      environment: environmentSchema.parse({ ...ofAws, kubernetes: inCluster.environment.kubernetes }),
      kubernetes: inCluster.kubernetes,
    });
    const row = rowOf(made, "target-group/web");
    assert.deepEqual(
      [row.at, states(row)],
      [
        ["node-1", "node-2"],
        ["weaker 1", "weaker 1", "weaker 1", "fine 2"],
      ],
    );
    const strange = rowOf(made, "target-group/strange");
    assert.deepEqual(
      [states(strange), strange.incomplete],
      [
        ["unknown 1", "weaker 1", "weaker 1", "fine 2"],
        "it is not known which machines have the addresses of its targets",
      ],
    );
  });
});

describe("the rows of topics", () => {
  const brokers = [1, 2, 3].map((number) => ({ name: `nats-${number}`, hosts: [`nats-${number}`] }));
  const stream = (name: string, copies: number, ...inSync: string[]): KeptTopic => ({
    kind: "stream",
    name,
    copies,
    needs: Math.floor(copies / 2) + 1,
    inSync: [inSync],
    subject: `${name}.made`,
  });

  async function forecastWith(
    kept: KeptTopics | ExpectedError,
    asked: unknown[] = [],
    voters?: typeof brokers,
  ): Promise<Forecast> {
    const cluster = new RawCluster(clock, zones);
    // A StatefulSet's pods are named after it, like the NATS servers.
    cluster.run({ name: "nats", kind: "StatefulSet", on: ["node-3", "node-1", "node-2", "node-3"] });
    const world = cluster.world();
    const events = {
      quorum: async () => ({ voters: voters!.map((one) => ({ ...one, inSync: true })) }),
      kept: async (patterns: unknown) => {
        asked.push(patterns);
        if (kept instanceof ExpectedError) throw kept;
        return kept;
      },
    };
    const environment = environmentSchema.parse({
      ...world.environment,
      events: {
        ...(voters ? { kafka: { brokers: "kafka:9092" } } : { nats: { servers: "nats:4222" } }),
        topics: ["payments.*"],
      },
    });
    return forecastOf({ ...world, environment, events: async () => events } as unknown as World);
  }

  it("are degraded by each lost broker, and down without a majority of replicas", async () => {
    const asked: unknown[] = [];
    const made = await forecastWith(
      {
        topics: [
          stream("payments", 3, "nats-1", "nats-2", "nats-3"),
          stream("audit", 1, "nats-2"),
          stream("late", 3, "nats-1", "nats-2"),
        ],
        brokers,
      },
      asked,
    );
    assert.deepEqual(asked, [["payments.*"]], "those that drills may use");
    const rows = ["payments", "audit", "late"].map((name) => rowOf(made, `stream/${name}`));
    assert.deepEqual(
      rows.map((row) => [row.works, ...states(row)]),
      [
        [3, "weaker 2", "weaker 2", "weaker 2", "weaker 2"],
        [1, "down 0", "fine 1", "down 0", "fine 1"],
        [2, "down 1", "down 1", "down 1", "fine 2"],
      ],
    );
    assert.deepEqual(new Set(rows[0]!.smallest.map(({ things }) => things.length)), new Set([2]));
    const risk = made.risks.find(({ service }) => service === "stream/audit")!;
    assert.deepEqual(
      [risk.id, risk.evidence.map(({ value }) => value)],
      ["one-machine stream/audit", ["1", "nats-2 on node-2"]],
    );
    assert.deepEqual(risk.proof, {
      drill: "broker-loss",
      set: { namespace: "shop", workload: "statefulset/nats", topic: "audit.made", "output-topic": "audit.made" },
    });
  });

  it("go down with Kafka's only controller if they lose a replica too", async () => {
    const topic = (name: string, ...on: string[]): KeptTopic => ({
      kind: "topic",
      name,
      copies: 2,
      needs: 1,
      inSync: [on],
    });
    const topics = [topic("beside", "nats-1", "nats-2"), topic("apart", "nats-2", "nats-3")];
    const made = await forecastWith({ topics, brokers }, [], brokers.slice(0, 1));
    const failures = (id: string) =>
      rowOf(made, id)
        .smallest.map(({ things }) => things.map(({ name }) => name).join())
        .filter((one) => !one.includes("eu-"))
        .sort();
    assert.deepEqual(failures("topic/beside"), ["node-1"]);
    assert.deepEqual(failures("topic/apart"), ["node-1,node-2", "node-1,node-3", "node-2,node-3"]);
    assert.deepEqual(states(rowOf(made, "topic/beside")), ["down 0", "down 0", "weaker 1", "fine 2"]);
    assert.deepEqual(
      made.risks.filter(({ id }) => /topic|quorum/.test(id)).map(({ fix }) => fix),
      ["Run three controllers, in different zones."],
    );
  });

  it("are down as soon as one partition is", async () => {
    const topic: KeptTopic = {
      kind: "topic",
      name: "orders",
      copies: 2,
      needs: 1,
      inSync: [["nats-1", "nats-2"], ["nats-2", "nats-3"], ["nats-3"]],
    };
    const made = await forecastWith({ topics: [topic], brokers });
    const row = rowOf(made, "topic/orders");
    assert.deepEqual(
      [row.works, row.worst!.things[0]!.name, ...states(row)],
      [1, "node-3", "down 0", "weaker 1", "weaker 1", "down 0"],
    );
    assert.deepEqual(
      row.smallest.map(({ things }) => things.map(({ name }) => name).join()).sort(),
      [
        "eu-west-1c",
        "node-3",
        ...["eu-west-1a", "node-1"].flatMap((one) => ["eu-west-1b", "node-2"].map((other) => `${one},${other}`)),
      ].sort(),
    );
  });

  it("say what a stream or the brokers don't report", async () => {
    const silent = await forecastWith({ topics: [{ ...stream("payments", 3), silence: "no answer" }], brokers });
    assert.match(rowOf(silent, "stream/payments").unknown!, /no answer/);
    const unreachable = await forecastWith(new ExpectedError("NATS can't be reached"));
    assert.deepEqual(
      [unreachable.unread, unreachable.services.map(({ id }) => id)],
      [{ topics: "NATS can't be reached" }, ["shop/statefulset/nats"]],
    );
  });
});
