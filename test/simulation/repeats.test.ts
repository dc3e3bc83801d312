import assert from "node:assert/strict";
import html from "../../reports/html.ts";
import markdown from "../../reports/markdown.ts";
import { lineTeller } from "../../reports/words/live.ts";
import { idInDrill, seeded } from "../../runner/core/index.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { longestDrillMs, shortestDrillMs } from "../../runner/planning/calendar.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { judge } from "../judged.ts";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { Chance } from "./chance.ts";
import { drawNewLife } from "./draw-life.ts";
import { violationsOf } from "./invariants.ts";
import { quickCluster, quickPlatform, type DrawnDrill, type DrawnFault, type DrawnLife } from "./life.ts";
import { fair, live, type Lived } from "./live.ts";
import { withRepeats } from "./repeats.ts";

const kinds = await loadKinds();

const member = { role: "etcd", pick: 1 };
const crash = { id: "crash", kind: "process-kill", select: member, repeat: 6 };
const pause = { id: "pause", kind: "process-pause", for: "5s", select: { leader: false, pick: 1 }, repeat: 6 };
const terminate = { id: "lose", kind: "instance-terminate", select: member, repeat: 3 };
const web = { namespace: "shop", owner: "deployment/web" };

function drillOf(faults: readonly DrawnFault[], more: object = {}): DrawnDrill {
  return {
    name: "own",
    title: "Faults that repeat",
    why: "Some bugs take many tries.",
    probes: { members: { kind: "etcd-members", every: "1s", timeout: "1s" } },
    baseline: { for: "2s" },
    faults,
    slos: [{ name: "every member is back", probe: "members", recoversWithin: "60s" }],
    limits: { etcdMembersDown: 1, instances: 1 },
    recovery: { timeout: "2m", stableFor: "2s" },
    ...more,
  };
}

function lifeOf(drill: DrawnDrill, more: Partial<DrawnLife> = {}): Promise<Lived> {
  const life = { seed: 1, drill, hasWatchdog: false, accidents: [], platform: quickPlatform, weather: fair };
  return live({ ...life, ...more }, kinds);
}

/** The run's report, once it has met all invariants. */
async function ran(drill: DrawnDrill, more?: Partial<DrawnLife>): Promise<JudgedRun> {
  const lived = await lifeOf(drill, more);
  assert.equal(lived.ending.how, "ended", JSON.stringify(lived.ending));
  assert.deepEqual(violationsOf(lived), []);
  return judge(parseJournal(lived.journal, "journal"));
}

async function refusalOf(drill: DrawnDrill, more?: Partial<DrawnLife>): Promise<string> {
  const { ending, changes } = await lifeOf(drill, more);
  assert.ok(ending.how === "refused" && changes === 0, JSON.stringify(ending));
  return ending.why;
}

const hitsOf = ({ faults }: JudgedRun): string[] => faults.map(({ id, targets }) => `${id} ${targets[0]!.name}`);

describe("faults that repeat", () => {
  it("take turns within the limits of one, each once the last has recovered", async () => {
    const run = await ran(drillOf([crash, pause]));
    assert.equal(run.verdict.value, "held", verdictText(run.verdict));
    assert.deepEqual(run.plan!.blastRadius, { instances: 1, zonesLost: [], etcdMembersDown: 1 });
    assert.equal(run.faults.length, 12);
    for (const [index, { id, intentMs }] of run.faults.entries()) {
      const before = run.faults[index - 1];
      if (!before) continue;
      const backMs = run.targets.find(({ fault }) => fault === before.id)!.back!.max;
      assert.ok(intentMs >= Math.max(backMs, before.undone?.atMs ?? 0), id);
      if (index % 2 === 1) assert.notEqual(idInDrill(run.faults[index]!), idInDrill(before), "a round has both");
    }
    const lengthMs = run.run.endMs - run.run.startMs;
    assert.ok(shortestDrillMs(run.scenario) <= lengthMs && lengthMs < longestDrillMs(run.scenario, run.plan!.faults));
  });

  it("draw their order and their targets from the seed, beginning with those of the plan", async () => {
    const [run, again, other] = [
      await ran(drillOf([crash, pause])),
      await ran(drillOf([crash, pause])),
      await ran(drillOf([crash, pause]), { seed: 2 }),
    ];
    assert.deepEqual(hitsOf(again), hitsOf(run));
    assert.notDeepEqual(other.faults.map(idInDrill), run.faults.map(idInDrill));
    assert.ok(hitsOf(run).includes(`crash/1 ${run.plan!.faults[0]!.targets[0]!.name}`));
    const hit = new Set(run.faults.flatMap(({ kind, targets }) => (kind === crash.kind ? targets[0]!.id : [])));
    assert.ok(hit.size > 1);
    assert.match(verdictText(run.verdict), new RegExp(`“crash” .* injected 6 times, on ${hit.size} of 9 etcd members`));
    assert.match(verdictText(run.verdict), /“pause” .* injected 6 times, .* each for 5 s/);
  });

  it("start no repeat after their time, but each has a first turn", async () => {
    const { faults } = await ran(drillOf([{ ...crash, at: "10s", repeat: { for: "30s" } }]));
    assert.ok(faults.length > 3 && faults.at(-1)!.intentMs < 31_000, JSON.stringify(faults.at(-1)));
    const brief = await ran(drillOf([crash, pause].map((fault) => ({ ...fault, repeat: { for: "1s" } }))));
    assert.deepEqual(brief.faults.map(({ id }) => id).sort(), ["crash/1", "pause/1"]);
  });

  it("hit no more once something does not recover", async () => {
    const run = await judged(drillOf([terminate], { limits: {} }), { sabotage: ["no-replacement"] });
    assert.deepEqual([run.verdict.value, run.run.ending?.code, run.faults.length], ["broken", "halted", 1]);
  });

  it("give each repeat the full time of an SLO, and name the one that breaks it", async () => {
    const slos = [{ name: "every member is back", probe: "members", recoversWithin: "3s" }];
    const run = await ran(drillOf([crash, { ...pause, for: "10s", repeat: 2 }], { slos }));
    assert.equal(run.verdict.value, "broken");
    assert.match(run.slos[0]!.worstOf!.fault, /^pause\/[12]$/);
    const ofCrash = await ran(drillOf([crash, { ...pause, for: "10s" }], { slos: [{ ...slos[0], from: "crash" }] }));
    assert.equal(ofCrash.verdict.value, "held", verdictText(ofCrash.verdict));
  });

  it("are inconclusive if each is too short for an SLO", async () => {
    const probes = { members: { kind: "etcd-write", every: "500ms" } };
    const slos = [{ name: "writes go on", probe: "members", longestOutage: "10s" }];
    const { verdict } = await ran(drillOf([{ ...pause, for: "200ms" }], { probes, slos }));
    assert.match(verdict.headline, /^Inconclusive: Fault “pause\/1”/);
    assert.equal(verdict.fields?.next?.length, 1);
  });

  it("count on top of a fault that is injected once", async () => {
    const { repeat: _repeat, ...once } = { ...pause, for: "1m" };
    assert.match(await refusalOf(drillOf([crash, once])), /2 etcd members would be down/);
  });

  it("count all that they destroy towards the limits, before anything is hit", async () => {
    assert.match(await refusalOf(drillOf([terminate])), /^3 instances would be hit, limits.instances is 1/);
    const limits = { instances: 3, etcdMembersDown: 1 };
    assert.match(await refusalOf(drillOf([terminate, crash], { limits })), /^4 instances would be hit/);
    const timed = { ...terminate, repeat: { for: "1m" } };
    assert.match(await refusalOf(drillOf([timed], { limits })), /^30 instances would be hit/);
    assert.equal((await ran(drillOf([terminate], { limits }))).verdict.value, "held");
  });

  it("never pick what the environment denies", async () => {
    const run = await ran(drillOf([{ ...crash, repeat: 20 }]), { policy: { deny: { names: ["peer-2"] } } });
    assert.equal(run.faults.length, 20);
    assert.ok(hitsOf(run).every((hit) => !hit.includes("peer-2")));
  });

  it("pick among the candidates of an approved plan, and their replacements", async () => {
    const ofLeader = { ...pause, id: "leader", select: { leader: true } };
    const run = await ran(drillOf([crash, pause, ofLeader]), { isApproved: true });
    assert.deepEqual([run.verdict.value, run.faults.length], ["held", 18], verdictText(run.verdict));
    const pods = drillOf([{ id: "kill", kind: "pod-kill", select: { ...web, pick: 1 }, repeat: 20 }], {
      probes: { members: { kind: "pods-ready", every: "500ms", select: web } },
    });
    const ofPods = await ran(pods, { isApproved: true, platform: { ...quickPlatform, cluster: quickCluster } });
    assert.deepEqual([ofPods.verdict.value, ofPods.faults.length], ["held", 20]);
  });

  it("leave only the last repeat to recover or the watchdog when the run is killed", async () => {
    for (const hasWatchdog of [false, true]) {
      const accidents = [{ what: "killed", withItsMachine: false, atMs: 60_000 }] as const;
      const lived = await lifeOf(drillOf([{ ...pause, for: "20s" }]), { hasWatchdog, accidents });
      assert.deepEqual(violationsOf(lived), []);
      const openIn = (journal: string): string[] =>
        judge(parseJournal(journal, "journal")).faults.flatMap(({ id, open }) => (open ? id : []));
      assert.deepEqual([openIn(lived.journal), openIn(lived.finalJournal)], [["pause/3"], []]);
    }
  });

  it("undo the repeat in force, and start no other, when the run is stopped", async () => {
    const accidents = [{ what: "interrupted", atMs: 60_000 }] as const;
    const { run, faults } = await ran(drillOf([{ ...pause, for: "20s" }]), { accidents });
    assert.deepEqual([run.outcome, faults.length, faults.some(({ open }) => open)], ["interrupted", 3, false]);
  });

  it("keep the verdict, the live output and the reports short", async () => {
    const sizesOf = async (repeat: number) => {
      const { journal, calls } = await lifeOf(drillOf([crash, pause].map((fault) => ({ ...fault, repeat }))));
      const entries = parseJournal(journal, "journal");
      const [run, tell] = [judge(entries), lineTeller()];
      // What the final recovery prints depends on which fault came last.
      const recoversAt = entries.findIndex((entry) => entry.type === "phase" && entry.phase === "recover");
      return {
        calls,
        verdict: verdictText(run.verdict).split("\n").length,
        live: entries.slice(0, recoversAt).filter((entry) => tell(entry, 0) !== undefined).length,
        articles: html.render(run).split("<article").length,
        markdown: markdown.render(run).length,
      };
    };
    // A check asks each member that was hit so far, so the cost of a repeat is only steady once all were hit.
    const [few, many] = [await sizesOf(20), await sizesOf(50)];
    assert.ok(many.verdict <= few.verdict, `${few.verdict} lines became ${many.verdict}`);
    assert.ok(many.live <= few.live + 60, `${few.live} lines became ${many.live}`);
    assert.ok(many.articles <= 9 && many.markdown < 1.5 * few.markdown, JSON.stringify([few, many]));
    assert.ok(many.calls < 3 * few.calls, "a repeat costs as much as the one before");
  });

  it("meet the invariants in random drills", async function () {
    this.timeout(180_000);
    let repeated = 0;
    for (let seed = 1; seed <= 40; seed += 1) {
      const lived = await live(withRepeats(drawNewLife(seed, kinds), new Chance(seeded(seed)), kinds), kinds);
      assert.deepEqual(violationsOf(lived), [], `seed ${seed}`);
      if (/"fault":"\w+\/2"/.test(lived.journal)) repeated += 1;
    }
    assert.ok(repeated >= 5, `only ${repeated} got as far as a second repeat`);
  });
});

describe("a drill with repeat", () => {
  const { repeat: _repeat, ...once } = pause;
  const alert = { name: "it fires", probe: "members", firesWithin: "10s" };
  const refused: readonly [string, DrawnDrill, RegExp][] = [
    ["zero times", drillOf([{ ...crash, repeat: 0 }]), /repeat/],
    ["rolling", drillOf([{ ...crash, rolling: true }]), /rolling doesn't work with repeat/],
    ["overlaps", drillOf([{ ...crash, overlaps: true }]), /overlaps doesn't work with repeat/],
    ["comesBack: false", drillOf([{ ...crash, comesBack: false }]), /comesBack doesn't work with repeat/],
    ["after", drillOf([once, { ...crash, after: "pause" }]), /after doesn't work with repeat; start it with at/],
    ["a fault after it", drillOf([crash, { ...once, after: "crash" }]), /"crash", which repeats/],
    ["an alert to time", drillOf([crash], { slos: [alert] }), /firesWithin can't time repeats/],
  ];
  for (const [what, drill, message] of refused)
    it(`is refused with ${what}`, () => {
      assert.throws(() => loadScenario(JSON.stringify(drill), { file: "drill", vocabulary: kinds }), message);
    });

  it("is refused if nothing says when to undo a repeat", async () => {
    const { for: _for, ...endless } = pause;
    assert.match(await refusalOf(drillOf([endless])), /each repeat is undone before the next one begins/);
  });
});
