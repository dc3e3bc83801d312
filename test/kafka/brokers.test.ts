// Apache's client is the witness: no run may hold while it finds a replica out of sync.
import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { addresses, brokers, members, newUser, runWitnessed, useKafka, type Kafka } from "./platform/index.ts";

const among = { role: "kafka" };
const roleLookups = {
  "topic-leader": { among, broker: "leader", topic: "drills.events", partition: 1 },
  controller: { among, broker: "controller" },
};

const drillWith = (fault: object, timeout = "2m") => ({
  probes: { events: { kind: "events", topic: "drills.events", rate: "20/s", timeout: "5s", overdueAfter: "5s" } },
  baseline: { for: "3s" },
  faults: [{ id: "broker", ...fault }],
  slos: [{ name: "no event is lost", probe: "events", lossless: true }],
  recovery: { timeout, stableFor: "3s" },
});

/** An environment without `reach`, whose command restarts a broker and has no undo. */
function withRestart({ sshConfig }: Kafka, whileDown = "true") {
  const ssh = `ssh -F ${sshConfig} 10.89.0.1\${1#m}`;
  const script = (text: string) => ["sh", "-ec", text, "sh", "$names"];
  const restart = {
    run: script(`${ssh} systemctl stop kafka; ${whileDown}; ${ssh} systemctl start kafka`),
    inForce: script(`${ssh} '! ss -ltn | grep -q :9092'`),
    selfHealing: true,
    timeout: "2m",
  };
  return { reach: undefined, commands: { restart } };
}

describe("drills on Kafka's brokers", () => {
  const kafka = useKafka();
  beforeEach(() => kafka.createTopic("drills.events"));

  it("broker-frozen freezes a partition's leader, and names the next one", async () => {
    const { verdict, failovers, targets } = await runWitnessed(
      kafka,
      newUser(kafka, { roleLookups }),
      0,
      "broker-frozen",
    );
    const { partitions } = await kafka.state();
    const { leader } = partitions.find(({ topic, partition }) => topic === "drills.events" && partition === 1)!;
    assert.partialDeepStrictEqual(failovers, [{ role: "topic-leader", from: "m2", to: leader }]);
    assert.match(verdictText(verdict), new RegExp(`Recovery: ${leader} became the topic-leader`));
    assert.ok(targets.some(({ before }) => before.some((one) => one.code === "in-sync" && !one.isIndirect)));
    assert.doesNotMatch(verdictText(verdict), /acted as a second/);
    assert.deepEqual(verdict.unchecked, []);
  });

  it("broker-cut-off cuts off the active controller", async () => {
    const before = await kafka.controller();
    const set = ["role=controller"];
    const { verdict } = await runWitnessed(kafka, newUser(kafka, { roleLookups }), 0, "broker-cut-off", { set });
    assert.match(
      verdictText(verdict),
      new RegExp(`${before} \\(the controller\\) [^]*Recovery: m\\d became the controller`),
    );
  });

  it("is held up by a replaced leader for as long as Apache's producer with its defaults", async () => {
    let output = "";
    const produce =
      "VerifiableProducer --topic drills.events --acks -1 --throughput 6 --max-messages 330 --repeating-keys 6";
    const { slos, stdout } = await runWitnessed(kafka, newUser(kafka, { roleLookups }), 0, "broker-cut-off", {
      during: async () => {
        output = await kafka.tool(produce);
      },
    });
    const acks = [...output.matchAll(/"timestamp":(\d+),"name":"producer_send_success".*"partition":1\b/g)].map(
      ([, ms]) => Number(ms),
    );
    const gapMs = Math.max(...acks.slice(1).map((ms, at) => ms - acks[at]!));
    const { min, max } = slos[0]!.times![0]!.length;
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log({ min, max, gapMs });
    // It may be lucky, and refresh its metadata early. Otherwise it has yet to find the new leader after its timeout.
    assert.ok(
      min > 25_000 && gapMs > 5_000 && max > gapMs - 5_000,
      `firedrill: ${min} to ${max} ms, Apache: ${gapMs} ms`,
    );
    assert.match(stdout, /broker 2 was replaced as a leader of drills.events/);
  });

  it("lets a broker restart that has crashed on a failing disk", async () => {
    const fault = { kind: "disk-fail", calls: ["write"], for: "15s", process: { unit: "kafka.service" } };
    await runWitnessed(kafka, newUser(kafka), 0, drillWith({ ...fault, select: { names: ["m2"] } }));
  });

  it("restarts one broker after another with a command, without reach", async () => {
    const drill = drillWith({ kind: "command", run: "restart", rolling: true, select: among });
    const { targets, seen } = await runWitnessed(kafka, newUser(kafka, withRestart(kafka)), 0, drill);
    assert.deepEqual(
      targets.map(({ name, evidence }) => [name, evidence]),
      members.map((name) => [name, "answered"]),
    );
    assert.ok(!seen.writes.some(({ outcome }) => outcome === "NotEnoughReplicasException"));
  });

  describe("with a throttle that keeps m1 from catching up on another topic", () => {
    const fill = `seq -f %01000g 10000 | kcat -b ${brokers[2]} -P -t orders`;
    beforeEach(async () => {
      await kafka.createTopic("orders", "3:2:1", { "leader.replication.throttled.replicas": "*" });
      await kafka.tool("ConfigCommand --alter --broker 3 --add-config leader.replication.throttled.rate=100");
    });

    it("doesn't hold, and the next plan and the forecast say why", async () => {
      const user = newUser(kafka);
      const stop = { kind: "service-stop", for: "10s", process: { port: 9092 }, select: { names: ["m1"] } };
      const { verdict, seen } = await runWitnessed(kafka, user, 4, drillWith(stop, "60s"), {
        mayStayBroken: true,
        during: (run) => run.says(/broker: injected/).then(() => kafka.sh("laptop", fill)),
      });
      assert.deepEqual(seen.unsettled, ["m1 is not in sync on orders-0"]);
      assert.match(verdictText(verdict), /Recovery: .*broker 1 is not in sync on orders/);
      const plan = await user.expectExit(0, "plan", "drill.yaml");
      assert.match(plan.stdout + plan.stderr, /replicas on broker 1 are already out of sync/);
      const { stdout } = await newUser(kafka, { events: { kafka: { brokers } } }).start("forecast").ended;
      assert.match(stdout, /topic orders goes down if m\d is lost[^]*Get its other replicas back in sync/);
    });

    it("stops a rolling restart before the second broker", async () => {
      const pidOnM2 = () => kafka.sh("m2", "systemctl show --property MainPID kafka");
      const before = await pidOnM2();
      const drill = drillWith({ kind: "command", run: "restart", rolling: true, select: among }, "60s");
      const user = newUser(kafka, withRestart(kafka, fill));
      const { verdict } = await runWitnessed(kafka, user, 4, drill, { mayStayBroken: true });
      assert.match(verdictText(verdict), /Recovery: .*broker 1 is not in sync on orders/);
      assert.equal(await pidOnM2(), before);
    });
  });

  it("says which broker leads if it is not among the candidates", async () => {
    const lookup = { ...roleLookups["topic-leader"], among: { names: ["m1", "m3"] } };
    const user = newUser(kafka, { roleLookups: { "topic-leader": lookup } });
    const { stdout, stderr } = await user.expectExit(3, "plan", "broker-kill");
    assert.match(stdout + stderr, new RegExp(`leader of drills.events-1 is broker 2 at ${addresses.m2}`));
  });
});
