import assert from "node:assert/strict";
import { absentEvents } from "./event-log.ts";
import { settlesAt } from "../eventually.ts";
import { afterTest } from "../scratch.ts";
import { addresses, brokers, members, newUser, nodeId, password, runWitnessed, useKafka } from "./platform/index.ts";

const topic = "drills.events";
const on = (name: string) => ({ select: { names: [name] }, process: { port: 9092 } });
const likeWitness = { events: { kafka: { brokers, requestTimeout: "2s" }, topics: [topic] } };
const lossless = { name: "no event is lost", probe: "events", lossless: true };
const noDuplicates = { name: "no event is doubled", probe: "events", duplicates: 0 };
const outage = (longestOutage: string) => ({ name: "events flow", probe: "events", longestOutage });
const drill = (faults: readonly object[], slos: readonly object[], probe: object = {}) => ({
  probes: { events: { kind: "events", topic, rate: "20/s", ...probe } },
  baseline: { for: "3s", within: "1m" },
  faults: faults.map((fault, n) => ({ id: `fault-${n}`, ...fault })),
  slos,
  limits: { instances: 2, zones: 2 },
  recovery: { timeout: "3m", stableFor: "3s" },
});

type Witnessed = Awaited<ReturnType<typeof runWitnessed>>;

/** The witness's gap includes its interval at both ends, and up to a timeout and a metadata refresh of its own. */
function expectSameOutage({ slos, seen: { longestGapMs } }: Witnessed): void {
  const { min, max } = slos[0]!.times![0]!.length;
  const figures = `firedrill: ${min} to ${max} ms, the witness: ${longestGapMs} ms`;
  if (process.env["FIREDRILL_TEST_SHOW"]) console.log(figures);
  assert.ok(min <= longestGapMs && max >= longestGapMs - (2 * 200 + 2_000 + 1_000), figures);
  assert.ok(max - min < 5_000, figures);
}

describe("the events probe, on three Kafka brokers", () => {
  const kafka = useKafka();

  it("is refused while too few replicas are in sync", async () => {
    await kafka.createTopic(topic, "1:2");
    const stop = { kind: "service-stop", for: "8s", ...on("m2") };
    const user = newUser(kafka);
    const run = await runWitnessed(kafka, user, 1, drill([stop], [outage("3s"), lossless]));
    expectSameOutage(run);
    assert.match(user.runs.journal(), /NOT_ENOUGH_REPLICAS/);
    assert.equal(run.slos[1]!.verdict, "held");
  });

  for (const [what, fault] of [
    ["is killed", { kind: "process-kill", ...on("m1") }],
    ["hangs", { kind: "process-pause", for: "35s", ...on("m1") }],
    [
      "is cut off from the others",
      { kind: "network-cut", for: "35s", select: { names: ["m1"] }, peers: { role: "kafka" } },
    ],
  ] as const)
    it(`loses nothing, and follows the new leader, when the first listed broker ${what}`, async () => {
      await kafka.createTopic(topic);
      const user = newUser(kafka, likeWitness);
      const ordered = { name: "events keep their order", probe: "events", ordered: true };
      const run = await runWitnessed(kafka, user, 0, drill([fault], [outage("30s"), lossless, noDuplicates, ordered]));
      expectSameOutage(run);
      assert.deepEqual(
        absentEvents(
          user.runs.journal(),
          run.seen.events.map(({ text }) => text),
        ),
        [],
      );
    });

  it("sees one offline partition of twelve as one outage, and goes on with the others", async () => {
    await kafka.createTopic(topic, "1,2,1,2,1,2,1,2,1,2,1,3", { "min.insync.replicas": 1 });
    const stop = { kind: "service-stop", for: "8s", ...on("m3") };
    const most = { name: "most get through", probe: "events", availability: "85%", outageUntilUndo: "expected" };
    const run = await runWitnessed(kafka, newUser(kafka), 1, drill([stop], [outage("3s"), most, lossless]));
    expectSameOutage(run);
    assert.deepEqual(
      run.slos.map(({ verdict }) => verdict),
      ["broken", "held", "held"],
    );
    assert.equal(new Set(run.seen.events.map(({ partition }) => partition)).size, 12);
  });

  function expectExactLoss({ slos, seen }: Witnessed, journal: string): number[] {
    const absent = absentEvents(
      journal,
      seen.events.map(({ text }) => text),
    );
    assert.ok(absent.length > 20 && seen.lost.length > 0);
    assert.partialDeepStrictEqual(slos[0]!.measure, { code: "lost", events: absent.length });
    return absent;
  }

  it("counts the events that an unclean election drops after they were delivered", async () => {
    await kafka.createTopic(topic, "2:3", { "min.insync.replicas": 1, "unclean.leader.election.enable": true });
    const faults = [
      { kind: "service-stop", for: "10s", ...on("m3") },
      { kind: "process-pause", after: "fault-0", at: "8s", for: "45s", ...on("m2") },
    ];
    const user = newUser(kafka, likeWitness);
    const run = await runWitnessed(kafka, user, 1, drill(faults, [lossless, noDuplicates]));
    expectExactLoss(run, user.runs.journal());
    assert.equal(run.slos[1]!.verdict, "held");
  });

  it("counts the events on a wiped disk, with those of the baseline", async () => {
    await kafka.createTopic(topic, "3,1", { "min.insync.replicas": 1 });
    await kafka.sh("laptop", `seq 5000 | kcat -b ${brokers[0]} -P -t ${topic} -p 0`);
    const user = newUser(kafka);
    const run = await runWitnessed(
      kafka,
      user,
      1,
      drill([{ kind: "service-stop", for: "8s", ...on("m3") }], [lossless]),
      {
        during: ({ says }) => says(/fault-0: injected/).then(() => kafka.sh("m3", `rm -r /var/lib/kafka/${topic}-0`)),
      },
    );
    assert.ok(Math.min(...expectExactLoss(run, user.runs.journal())) < 40);
  });

  it("doesn't hold while a partition can't be read at the end", async () => {
    await kafka.createTopic(topic, "1,3", { "min.insync.replicas": 1 });
    const user = newUser(kafka);
    const keys = drill([{ kind: "process-pause", for: "1s", ...on("m2") }], [lossless], { readTimeout: "2s" });
    const run = user.start("run", user.drill({ ...keys, recovery: { timeout: "15s", stableFor: "10s" } }), "--yes");
    await run.says(/fault-0: injected/);
    await kafka.sh("m3", "systemctl stop kafka");
    await run.ended;
    const { verdict, basis } = user.runs.report().slos[0]!;
    assert.equal(verdict, "inconclusive");
    assert.match(JSON.stringify(basis), /not-read-back.*partition 1 of drills.events can't be read/);
  });

  for (const [what, restart, code] of [
    ["recovers once its consumer is restarted", "always", 0],
    ["doesn't recover while its consumer is dead, however small the backlog", "no", 1],
  ] as const)
    it(`a group ${what}`, async () => {
      await kafka.createTopic(topic);
      const consume = `kcat -b ${brokers[0]} -X session.timeout.ms=6000 -X auto.offset.reset=earliest -G ${restart} ${topic}`;
      await kafka.sh(
        "m1",
        `systemd-run --collect -u ledger -p DefaultDependencies=no -p StandardOutput=null -p Restart=${restart} ${consume}`,
      );
      afterTest(() => kafka.sh("m1", "systemctl stop ledger || true"));
      await kafka.sh("laptop", `echo one | kcat -b ${brokers[0]} -P -t ${topic}`);
      const offsets = () =>
        kafka.tool(`consumer.group.ConsumerGroupCommand --describe --group ${restart}`).catch(String);
      await settlesAt(true, async () => /drills.events +\d +1 +1 +0/.test(await offsets()), 60_000);
      // The fault's own target comes back either way, so only the probe can tell.
      const keys = {
        ...drill(
          [{ kind: "process-pause", for: "4s", ...on("m2") }],
          [{ name: "it recovers", probe: "lag", recoversWithin: "30s" }],
        ),
        probes: { lag: { kind: "consumer-lag", topic, groups: [restart], atMost: 10_000, timeout: "5s" } },
        recovery: { timeout: "35s", stableFor: "3s" },
      };
      const { stdout } = await runWitnessed(kafka, newUser(kafka), code, keys, {
        during: ({ says }) =>
          says(/fault-0: injected/).then(() => kafka.sh("m1", "kill -9 $(systemctl show -P MainPID ledger)")),
      });
      if (code === 1) assert.match(stdout, /no progress for 10s/);
    });

  it("names each missing ACL in the plan, and needs no others", async () => {
    await kafka.createTopic(topic);
    const events = { kafka: await kafka.createLogin("drill"), topics: [topic] };
    const user = newUser(kafka, { events }, { KAFKA_PASSWORD: password });
    const keys = { ...drill([], [lossless]), observe: "3s" };
    const args = (own: object) => [user.drill(own), "--env", "environments/default.yaml"];
    const refusal = async (own: object) =>
      (await user.expectExit(2, "plan", ...args(own))).stderr.replaceAll(/\s+/g, " ");
    for (const right of ["Describe", "Write", "Read"]) {
      assert.match(await refusal(keys), new RegExp(`ACLs deny ${right} on topic ${topic}`));
      await kafka.createLogin("drill", `--operation ${right} --topic ${topic}`);
    }
    const probes = { ...keys.probes, lag: { kind: "consumer-lag", topic, groups: ["ledger"] } };
    assert.match(await refusal({ ...keys, probes }), /ACLs deny Describe on group ledger/);
    await user.expectExit(0, "run", ...args(keys), "--yes");
  });

  it("reports the cluster as it is, not as a controller that is cut off believes", async () => {
    const cut = await kafka.controller();
    const others = members.filter((name) => name !== cut);
    await kafka.createTopic(
      topic,
      `${[cut, ...others].map(nodeId).join(":")},${[...others, cut].map(nodeId).join(":")}`,
    );
    const drop = `ip saddr { ${others.map((name) => addresses[name]).join()} } drop`;
    await kafka.sh(cut, `nft 'table ip cut { chain in { type filter hook input priority 0; ${drop}; }; }'`);
    const ask = (name: typeof cut) => `kcat -b ${addresses[name]} -L -t ${topic}`;
    await kafka.until("laptop", `${ask(others[0]!)} | grep '2 brokers'`);
    assert.match(await kafka.sh("laptop", ask(cut)), new RegExp(`partition 0, leader ${nodeId(cut)}`));
    const script = `import { worldFor } from "${import.meta.resolve("../world.ts")}";
      import { settlesAt } from "${import.meta.resolve("../eventually.ts")}";
      const log = await worldFor({ events: { kafka: { brokers: "${addresses[cut]}:9092" } } }).events();
      const state = await log.state();
      // Brokers keep forwarding to the former controller for a while.
      await settlesAt(undefined, async () => Object.assign(state, { unknown: undefined }, await log.quorum()).unknown, 50_000);
      console.log(JSON.stringify(state));
      await log.close();`;
    const inSync = others.map((name) => `broker ${nodeId(name)}`);
    assert.partialDeepStrictEqual(JSON.parse(await kafka.sh("laptop", `${process.execPath} -e '${script}'`)), {
      brokers: members.map((name) => ({ hosts: [addresses[name]], isUp: name !== cut })),
      topics: [{ partitions: [0, 1].map(() => ({ leader: inSync[0], offline: [`broker ${nodeId(cut)}`] })) }],
      voters: members.map((name) => ({ inSync: name !== cut })),
    });
  });
});
