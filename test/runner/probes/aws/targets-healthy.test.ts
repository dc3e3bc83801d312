import assert from "node:assert/strict";
import { journalWords } from "../../../../reports/words/endings.ts";
import { PodAsker } from "../../../../runner/execution/ask-pods.ts";
import { HealthChecker } from "../../../../runner/targets/index.ts";
import type { HitTarget } from "../../../../runner/kinds/index.ts";
import { callPace } from "../../../../runner/platform/aws/call-pace.ts";
import type { RegisteredTarget } from "../../../../runner/platform/aws/load-balancing.ts";
import type { AskablePod } from "../../../../runner/platform/kubernetes/pod-probing.ts";
import targetsHealthy from "../../../../runner/probes/aws/targets-healthy/targets-healthy.ts";
import { FakeAws } from "../../faults/aws/fake-aws.ts";
import { samplePlatform } from "../../sample-platform.ts";
import { simulatedClock } from "../../simulated-clock.ts";
import { askOnce, sampleContext, wait, walks, watching, type Step } from "./sample-fleet.ts";

interface SetUp {
  readonly select?: { names: string[] };
  readonly atLeast?: number | `${number}%`;
  /** Replaces the first machine's target. */
  readonly first?: string;
  /** All four answer, except these. */
  readonly silent?: Set<string>;
}

const noticedMs = 25_000;

async function setUp({ first = "i-1", silent, ...spec }: SetUp = {}) {
  const aws = new FakeAws();
  const targets = (...ids: string[]): RegisteredTarget[] =>
    ids.map((id) => ({ id, state: "healthy", port: 80, checkPort: 8080 }));
  const targetType = first === "i-1" ? "instance" : "ip";
  aws.targetGroups.push(
    {
      arn: "web",
      name: "web",
      targetType,
      balancers: ["front"],
      attributes: {},
      noticedMs,
      check: { timeoutMs: 1_000, http: { isTls: false, path: "/" } },
      targets: targets(first, "i-2", "i-3", "i-4"),
    },
    { arn: "old", name: "old", targetType: "instance", balancers: ["front"], attributes: {}, targets: [] },
    { arn: "loose", name: "loose", targetType: "instance", balancers: [], attributes: {}, targets: targets("i-5") },
    {
      arn: "outer",
      name: "outer",
      targetType: "alb",
      balancers: ["outermost"],
      attributes: {},
      targets: targets("front"),
    },
  );
  const clock = simulatedClock();
  const instances = samplePlatform().instances.map((one) =>
    one.id === "i-1"
      ? {
          ...one,
          addresses: ["10.200.1.11", "10.200.9.9", "ip-10-200-1-11.internal"],
          secondary: ["10.200.1.99", "10.200.8.16/28", "2001:db8:0:1:a::/80"],
        }
      : one,
  );
  const view = { instances, groups: [], askedMs: 0, seenMs: 0 };
  const platform = watching(view);
  const sample = sampleContext(clock, { platform });
  const ask = async ({ address }: AskablePod) => (silent!.has(address) ? ("silent" as const) : ("answers" as const));
  const answers =
    silent &&
    new PodAsker({
      healthChecker: new HealthChecker({ pods: async () => ({ ask, hasProxy: async () => true }) }),
      clock,
      nodes: [],
      planned: [],
      note: (fact) => sample.notes.push(journalWords.note(fact)),
    });
  const context = { ...sample, world: aws.world(), answers };
  const probe = await targetsHealthy.open({ kind: "targets-healthy", ...spec }, context);
  const [web] = aws.targetGroups;
  const set = (id: string, state: string): void =>
    void web!.targets.splice(
      web!.targets.findIndex((one) => one.id === id),
      1,
      { ...web!.targets.find((one) => one.id === id)!, state },
    );
  const hit = (more: Partial<HitTarget>): void =>
    void context.hits.splice(0, 1, {
      kind: "instance",
      id: "i-1",
      name: "peer-1",
      sentMs: clock.now(),
      ...more,
    } as HitTarget);
  return { aws, clock, context, view, answers, hit, web: web!, set, ask: () => askOnce(probe, clock) };
}

describe("targets-healthy", () => {
  type On = Awaited<ReturnType<typeof setUp>>;
  const state =
    (id: string, to: string): Step<On> =>
    ({ set }) =>
      set(id, to);
  const strike =
    (more: Partial<HitTarget> = {}): Step<On> =>
    ({ hit }) =>
      hit(more);
  const oneDown = "web: 3 of 4 targets healthy";

  walks(setUp, {
    "is good while as many targets are healthy as at the start, whichever they are": [
      "good",
      state("i-2", "draining"),
      oneDown,
      ({ web }) => web.targets.push({ id: "i-9", state: "initial" }),
      "bad",
      state("i-9", "healthy"),
      "good",
    ],
    "counts a briefly silenced machine again after enough health checks": [
      strike({ survives: true, silenced: true }),
      "bad",
      wait(noticedMs),
      "bad",
      ({ context, clock }) => (context.hits[0] = { ...context.hits[0]!, restoredMs: clock.now() }),
      "unknown",
      wait(noticedMs),
      "good",
    ],
    "is unknown for a while after a process is paused, and ignores a detached disk": [
      strike({ survives: true }),
      "good",
      strike({ kind: "process", id: "i-1/nginx", machine: "i-1", survives: true, silenced: true }),
      "unknown",
      wait(noticedMs),
      "good",
    ],
  });

  const drain: Step<On> = ({ web, set }) => web.targets.forEach(({ id }) => set(id, "draining"));
  const green =
    (to: string): Step<On> =>
    ({ aws }) =>
      aws.targetGroups[1]!.targets.splice(0, 1, { id: "i-8", state: to });
  const allDown = /^web: 0 of 4/;
  walks(setUp, {
    "follows a release to the other target group": [green("healthy"), drain, "good", green("unhealthy"), /old: 0 of 1/],
    "doesn't blame a fault elsewhere for a scale-in": [strike({ id: "i-7" }), state("i-2", "draining"), "unknown"],
    "sees no release if nothing takes over": [drain, allDown],
    "sees no release where a fault has hit a target": [strike(), green("healthy"), drain, allDown],
    "sees no release where a target failed first": [state("i-2", "unhealthy"), "bad", green("healthy"), drain, allDown],
  });
  walks(() => setUp({ select: { names: ["web"] } }), {
    "stays with a named group": [green("healthy"), drain, allDown],
  });

  walks(() => setUp({ atLeast: "50%" }), {
    "accepts the minimum that the drill sets": [
      state("i-1", "unhealthy"),
      state("i-2", "unhealthy"),
      "good",
      state("i-3", "unhealthy"),
      "web: 1 of 4 targets healthy (2 needed)",
    ],
  });

  for (const [what, first, more] of [
    ["itself", "i-1", {}],
    ["its address", "10.200.1.11", {}],
    ["the address of another interface", "10.200.9.9", {}],
    ["a secondary address, as that of a pod", "10.200.1.99", {}],
    ["an address of a range that it has for pods", "10.200.8.20", {}],
    ["an address of its IPv6 prefix", "2001:db8:0:1:a::7", {}],
    [
      "its address, where the machine is hit as a node",
      "10.200.1.11",
      { kind: "node", id: "uid", name: "ip-10-200-1-11.internal" },
    ],
  ] as const) {
    walks(() => setUp({ first }), {
      [`never counts a killed machine that is reported healthy, if the target is ${what}`]: [
        strike(more),
        oneDown,
        wait(10 * noticedMs),
        "bad",
      ],
    });
  }

  const pod = { kind: "pod", id: "uid", name: "web-1", addresses: ["10.200.1.99"] } as const;
  walks(() => setUp({ first: "10.200.1.99" }), {
    "recognises a killed or cut-off pod by its address, and doesn't count it": [
      strike(pod),
      oneDown,
      strike({ ...pod, survives: true, silenced: true }),
      oneDown,
    ],
  });

  walks(() => setUp({ first: "10.200.1.11" }), {
    "trusts an address again once it was seen unhealthy, or another machine has had it long enough": [
      strike(),
      state("10.200.1.11", "unhealthy"),
      "bad",
      state("10.200.1.11", "healthy"),
      "good",
      ({ hit, clock }) => hit({ sentMs: clock.now() + 1 }),
      "bad",
      ({ view }) => view.instances.push({ ...view.instances[0]!, id: "i-10" }),
      "unknown",
      wait(noticedMs),
      "good",
    ],
  });

  it("checks targets with their group's health check, and counts a silenced one once it answers", async () => {
    const silent = new Set(["10.200.1.13"]);
    const { ask, answers, clock, context, hit } = await setUp({ silent });
    await clock.advance(3_000);
    const { workloads } = answers!.begin()[0]!;
    assert.deepEqual(
      workloads.map(({ workload, pods, way }) => [workload, pods, way]),
      [
        ["target group web", 3, "direct"],
        ["target group web", 1, undefined],
      ],
      "one has not answered, and is not asked any more",
    );
    assert.equal((await ask()).value, "good");
    silent.add("10.200.1.12");
    await clock.advance(3_000);
    assert.equal((await ask()).why, oneDown);
    silent.delete("10.200.1.12");
    await clock.advance(2_000);
    assert.equal((await ask()).value, "good");
    const silenced = { survives: true, silenced: true, sentMs: clock.now() } as const;
    hit(silenced);
    assert.equal((await ask()).value, "bad", "firedrill itself may get through all the same");
    await clock.advance(1);
    hit({ ...silenced, restoredMs: clock.now() });
    assert.equal((await ask()).value, "unknown");
    await clock.advance(2_000);
    assert.equal((await ask()).value, "good");
    assert.deepEqual(context.notes, []);
    answers!.close();
  });

  it("looks behind a load balancer that is another's target", async () => {
    const { ask, aws, hit, set } = await setUp({ select: { names: ["outer"] } });
    hit({});
    assert.equal((await ask()).value, "good", "three are left");
    for (const id of ["i-2", "i-3", "i-4"]) set(id, "unhealthy");
    assert.equal((await ask()).why, "outer: 0 of 1 targets healthy");
    assert.equal(aws.targetGroups.at(-1)!.targets[0]!.state, "healthy");
  });

  it("refuses missing groups, and those with nothing to lose", async () => {
    await assert.rejects(
      setUp({ select: { names: ["shop"] } }),
      /there is no target group shop; there are web, old, loose, outer/,
    );
    await assert.rejects(setUp({ select: { names: ["old"] } }), /target group old has no healthy target/);
    assert.equal((await (await setUp({ select: { names: ["loose"] } })).ask()).value, "good");
  });
});

describe("targets-healthy over 100 target groups", () => {
  async function openBoth(timeoutMs: number) {
    const clock = simulatedClock();
    const pace = callPace(clock);
    const groups = Array.from({ length: 100 }, (_, n) => ({ arn: `g${n}`, name: `g${n}`, balancers: ["front"] }));
    const unhealthy = new Set<string>();
    const client = {
      targetGroups: async () => groups,
      async targets(arn: string, signal?: AbortSignal) {
        await pace.turn({ service: "elasticloadbalancing", action: "DescribeTargetHealth", signal });
        return [{ id: "i-1", state: unhealthy.has(arn) ? "unhealthy" : "healthy" }];
      },
    };
    const world = { environment: {}, loadBalancing: async () => client } as never;
    const open = async (select: object) => {
      const context = { ...sampleContext(clock, {}), world, timeoutMs };
      const probe = await clock.until(targetsHealthy.open({ kind: "targets-healthy", select }, context));
      return () => probe.streams[0]!.check(new AbortController().signal);
    };
    return { clock, unhealthy, all: await open({}), one: await open({ names: ["g0"] }) };
  }

  it("says why it can't answer in time, and delays another probe by a second at most", async () => {
    const { clock, all, one } = await openBoth(5_000);
    const checks = Promise.all(Array.from({ length: 5 }, all));
    await clock.advance(1_000);
    const askedMs = clock.now();
    assert.equal((await clock.until(one())).value, "good");
    assert.ok(clock.now() - askedMs <= 1_000);
    for (const { value, why } of await clock.until(checks))
      assert.match(`${value} ${why}`, /^unknown .*100 target groups/);
  });

  it("never answers from a round that began before the check", async () => {
    const { clock, all, unhealthy } = await openBoth(45_000);
    const early = all();
    await clock.advance(2_000);
    unhealthy.add("g0");
    const answers = await clock.until(Promise.all([early, all()]));
    assert.deepEqual(
      answers.map(({ value }) => value),
      ["good", "bad"],
    );
  });
});
