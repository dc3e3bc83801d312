import assert from "node:assert/strict";
import type { Plan } from "../../runner/core/index.ts";
import { parseJournal } from "../../runner/journal/read-journal.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { linksInWords } from "../../runner/planning/index.ts";
import { judge } from "../judged.ts";
import { verdictText } from "../verdict-text.ts";
import { catalogue } from "./catalogue.ts";
import { quickCluster, quickPlatform, type DrawnDrill } from "./life.ts";
import { fair, live } from "./live.ts";
import type { DrawnPolicy } from "./policy.ts";
import { Scene } from "./scene.ts";
import { cards } from "./untested-drills.ts";

const kinds = await loadKinds();
const platform = { ...quickPlatform, cluster: { ...quickCluster, hasMesh: true } };
const nodes = [1, 2, 3, 4, 5, 6].map((nth) => `node-${nth}`);

function builtIn(name: string, values: Readonly<Record<string, unknown>>): DrawnDrill {
  const drill = catalogue.get(name)!;
  const parameters = Object.entries(drill.parameters!).map(([key, one]) => [
    key,
    key in values ? { ...one, default: values[key] } : one,
  ]);
  return { ...drill, parameters: Object.fromEntries(parameters) };
}

async function tried(drill: DrawnDrill, seed = 1, prepare?: (scene: Scene) => void, policy?: DrawnPolicy) {
  const life = { seed, drill, platform, hasWatchdog: false, accidents: [], weather: fair, ...(policy && { policy }) };
  const scene = new Scene(life);
  prepare?.(scene);
  const lived = await live(life, kinds, scene);
  const { ending, changes } = lived;
  if (ending.how !== "ended") return { refusal: "why" in ending ? ending.why : ending.how, changes };
  const entries = parseJournal(lived.journal, "journal");
  const plan: Plan = entries.find((entry) => entry.type === "plan")!.plan;
  return { plan, run: judge(entries), changes };
}

function custom(fault: object, slo: object): DrawnDrill {
  return {
    name: "own",
    title: "Our own drill",
    why: "To see what it reaches.",
    probes: { cards: { kind: "pods-ready", select: { namespace: "bank", owner: "deployment/cards" } } },
    faults: [{ id: "fault", kind: "node-drain", ...fault }],
    slos: [{ name: "cards is ready", probe: "cards", ...slo }],
    baseline: { for: "2s" },
    limits: { nodes: 1, instances: 1, zones: 1, podsOfWorkload: "100%" },
    recovery: { timeout: "2m", stableFor: "2s" },
  };
}

describe("what a fault reaches, in simulated time", () => {
  let withCards: string[];
  let without: string;

  before(async () => {
    const { plan } = await tried(
      custom({ kind: "pod-kill", select: { namespace: "bank", owner: "deployment/cards" } }, { recoversWithin: "1m" }),
    );
    withCards = plan!.faults[0]!.targets.map(({ node }) => node!).sort();
    without = nodes.find((node) => !withCards.includes(node))!;
  });

  for (const name of ["node-drain", "node-loss"])
    it(`${name} hits a node of the workload with every seed, and only draws again after a miss`, async () => {
      const drawnAgain = new Set<boolean>();
      for (let seed = 1; seed <= 6; seed += 1) {
        const { plan, run, refusal } = await tried(builtIn(name, cards), seed);
        assert.equal(refusal, undefined);
        assert.ok(withCards.includes(plan.faults[0]!.targets[0]!.node!), `seed ${seed}`);
        assert.ok(run.faults[0]!.targets.some(({ workload }) => workload === "deployment/cards"));
        assert.match(linksInWords(plan)[0]!, /affects probes pods, workload.* \(through .*deployment\/cards\)/);
        drawnAgain.add(plan.faults[0]!.among !== undefined);
      }
      assert.equal(drawnAgain.size, 2);
    });

  it("refuses to drain a node without the workload, and names those that have it", async () => {
    const { refusal, changes } = await tried(builtIn("node-drain", { ...cards, node: without }));
    assert.match(
      refusal!,
      new RegExp(`^nothing that the SLOs watch is on ${without}, .*; select ${withCards.join(" or ")} instead`),
    );
    assert.equal(changes, 0);
  });

  it("drains that node for a drill that requires the workload to be unaffected", async () => {
    const { plan, run } = await tried(custom({ select: { node: without } }, { always: true }));
    assert.equal(run!.verdict.value, "held");
    assert.deepEqual(linksInWords(plan!), ['fault "fault" does not affect probe cards']);
    assert.equal(run!.verdict.qualifications![0]!.code, "not-reached");
    assert.match(
      verdictText(run!.verdict),
      new RegExp(`^Held: The fault hit nothing that an SLO watches.*Not tested: [^\\n]*${without}`, "s"),
    );
  });

  it("kills a pod that the workload may depend on, whatever the SLO", async () => {
    const fault = { kind: "pod-kill", select: { namespace: "bank", owner: "deployment/accounts", pick: 1 } };
    const { plan, run } = await tried(custom(fault, { recoversWithin: "1m" }));
    assert.equal(run!.verdict.value, "held");
    assert.deepEqual(linksInWords(plan!), ['only the run can show whether fault "fault" affects probe cards']);
  });

  for (const [limit, to, qualified] of [
    ["50%", 3, true],
    ["all", 1, false],
  ] as const)
    it(`scales a workload that has doubled since the plan to ${to}, if ${limit} of it may be down`, async () => {
      const select = { namespace: "bank", owner: "deployment/cards" };
      const drill = {
        ...custom({ kind: "deployment-scale", to: 1, for: "10s", select }, { recoversWithin: "1m" }),
        baseline: { for: "20s" },
        limits: { podsOfWorkload: limit },
      };
      const { run } = await tried(drill, 1, ({ clock, platform: simulated }) =>
        clock.schedule(clock.now() + 3_000, () => {
          const deployment = simulated.aws.kubernetes
            .all("deployments")
            .find(({ metadata }) => metadata.name === "cards");
          simulated.aws.kubernetes.put("deployments", { ...deployment, spec: { ...deployment.spec, replicas: 4 } });
          simulated.changed();
        }),
      );
      assert.equal(run!.verdict.value, "held", verdictText(run!.verdict));
      assert.match(run!.faults[0]!.says, new RegExp(`from 4 to ${to} `));
      assert.equal(/had grown since the plan/.test(verdictText(run!.verdict)), qualified);
    });

  it("picks a watched pod from a whole namespace", async () => {
    for (let seed = 1; seed <= 3; seed += 1) {
      const drill = custom({ kind: "pod-kill", select: { namespace: "bank", pick: 1 } }, { recoversWithin: "1m" });
      const { run } = await tried(drill, seed);
      assert.equal(run!.faults[0]!.targets[0]!.workload, "deployment/cards");
    }
  });
});

describe("the limits that init writes, in simulated time", () => {
  const released = { pods: 10, nodes: 1, podsOfWorkload: "50%" } as const;

  const asInit = { ...released, podsOfOtherWorkloads: "all" } as const;

  it("let pod-kill take the only pod of a Job, which a plain limit of 50% refuses", async () => {
    const addPod = ({ platform: { aws } }: Scene): void =>
      void aws.kubernetes.pod("single-0", {}, 1, { kind: "Job", name: "single" });
    const drill = builtIn("pod-kill", { workload: "job/single", service: undefined });
    const under = (limits: NonNullable<DrawnPolicy["limits"]>) => tried(drill, 1, addPod, { limits });
    assert.match((await under(released)).refusal!, /1 of 1 pods of job\/single .* add podsOfOtherWorkloads: all/);
    const { plan, refusal } = await under(asInit);
    assert.ok(
      plan?.faults[0]!.targets.some((target) => target.name === "single-0"),
      refusal,
    );
  });

  it("refuse a drain that takes another workload's only pod, and the verdict names it once that is allowed", async () => {
    const addPod = ({ platform: { aws } }: Scene): void =>
      void aws.kubernetes.pod("single-0", {}, 1, { kind: "Cache", name: "single" });
    const limits = { ...asInit, exemptWorkloads: ["*/cache/single"] };
    const caveat = /Not tested: .*also takes down cache\/single in \w+, as it hits all its pods/s;
    const drain = builtIn("node-drain", { node: "node-1" });
    assert.match(
      (await tried(drain, 1, addPod, { limits: asInit })).refusal!,
      /1 of 1 pods of cache\/single .* leaving none/,
    );
    assert.match(verdictText((await tried(drain, 1, addPod, { limits })).run!.verdict), caveat);
    assert.doesNotMatch(verdictText((await tried(drain, 1)).run!.verdict), /also takes down/);
  });
});

describe("requireRequests: services, in simulated time", () => {
  const addJob = ({ platform: { aws } }: Scene): void =>
    void aws.kubernetes.pod("batch-0", {}, 1, { kind: "Job", name: "batch" });

  for (const [what, kind, select, isRefused] of [
    ["a pod behind a Service", "pod-kill", { namespace: "shop", owner: "deployment/web", pick: 1 }, true],
    ["the node of such a pod", "node-loss", { names: ["node-1"] }, true],
    ["a Job beside it", "pod-kill", { namespace: "shop", owner: "job/batch" }, false],
  ] as const)
    it(`${isRefused ? "refuses" : "allows"} a drill without requests on ${what}`, async () => {
      const drill = custom({ kind, select }, { always: true });
      const { refusal = "" } = await tried(drill, 1, addJob, { requireRequests: "services" });
      assert.match(refusal, isRefused ? /requires measured requests/ : /^$/);
    });
});
