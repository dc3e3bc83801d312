import { z } from "zod";
import type { FaultPlan } from "../../../runner/core/index.ts";
import { seedFor } from "../../../runner/core/rng.ts";
import { parseJournal } from "../../../runner/journal/read-journal.ts";
import type { JudgedRun } from "../../../runner/judging/index.ts";
import { defineProbe, type ActiveCheck, type Fault, type FaultState, type Kinds } from "../../../runner/kinds/index.ts";
import { judge } from "../../judged.ts";
import { hitsManaged } from "../../runner/faults/aws/fake-managed.ts";
import { addRoutedService, needsRoutes } from "../../runner/faults/mesh/fake-routes.ts";
import { zones } from "../../runner/sample-platform.ts";
import { applicationName } from "../application.ts";
import { isSpare } from "../fleet.ts";
import type { DrawnDrill, DrawnLife } from "../life.ts";
import { fair, live } from "../live.ts";
import { Scene } from "../scene.ts";
import { workerRole } from "../workers.ts";
import type { Failure, Harm } from "./failures.ts";
import type { Row } from "./rows.ts";
import { Witness, type Shortfall } from "./witness.ts";

/** One injection; a rolling fault has several. */
interface Step {
  readonly plan: FaultPlan;
  readonly before: Shortfall;
  /** Whether the platform got a call that changes it. */
  isInjected: boolean;
  /** The same for its undo, which may have nothing to restore. */
  isUndone: boolean;
  /** Whether the kind said that only a probe of the service can prove its effect. */
  needsProbe: boolean;
}

/** What firedrill said about one run, beside what was true. */
export interface Cell {
  readonly row: Row;
  /** Undefined on the platform that recovers. */
  readonly failure: Failure | undefined;
  readonly run: JudgedRun;
  readonly steps: readonly Step[];
  readonly atEnd: Shortfall;
  /** Long after the run, when the platform has healed all that it ever will. */
  readonly forGood: Shortfall;
  /** A member that wasn't serving was killed beside those that were; nothing replaces it. */
  readonly lostSpare: boolean;
  readonly harm: Harm;
  readonly story: readonly string[];
}

/** How long a machine that dies of a kill lives on: long enough for the effect to be seen. */
const diesAfterMs = 1_500;

const unrelated = defineProbe({
  summary: "is good whatever happens",
  example: {},
  schema: z.strictObject({}),
  selects: [],
  permissions: { iam: [] },
  defaults: { everyMs: 1_000, timeoutMs: 1_000 },
  open: async (_spec, { name }) => ({
    streams: [{ name, check: async () => ({ value: "good" }) }],
    close: async () => {},
  }),
});

function drillFor({ fault, shape }: Row, { responds }: Fault): DrawnDrill {
  const cause = { id: "cause", kind: "zone-partition", for: "20s", select: { role: "etcd", zone: zones[0] } };
  return {
    name: "matrix",
    title: "One cell of the matrix",
    why: "Only the record of the targets can tell whether they are back.",
    probes: { unrelated: { kind: "unrelated" } },
    baseline: { for: "2s" },
    ...(responds ? { faults: [cause], respond: [{ ...fault, after: cause.id, at: "1s" }] } : { faults: [fault] }),
    slos: [{ name: "nothing else suffers", probe: "unrelated", always: true }],
    limits: { quorumLoss: "expected", bystanders: ["etcd", workerRole], podsOfWorkload: "all" },
    recovery: { timeout: shape.platform.late ? "3m" : "1m", stableFor: "3s", undoTimeout: "30s" },
  };
}

/** The kind itself, except that the platform learns what is hit and when the undo begins, which is where it fails. */
function watched(fault: Fault, { platform }: Scene, witness: Witness, steps: Step[]): Fault {
  const { aws, etcd, cluster, sabotage } = platform;
  const isBookkeeping = (call: string): boolean => /Tags|leases/.test(call);
  const calls = (): number =>
    aws.changes.filter((call) => !isBookkeeping(call)).length + etcd.raised + (cluster?.events?.strange().length ?? 0);
  const failUndo: typeof aws.meddle = (call) => {
    if (isBookkeeping(call)) return undefined;
    steps.at(-1)!.isUndone = true;
    if (sabotage.has("undo-refused")) return new Error(`${call} is refused`);
    // EC2 never accepts the deletion of one that is in use, so those calls fail as they would there.
    return sabotage.has("undo-ignored") && !/^Delete(SecurityGroup|NetworkAcl)/.test(call) ? "ignored" : undefined;
  };
  let isUndoing = false;
  const hit: string[] = [];
  const over = (): void => {
    if (!sabotage.has("machine-dies")) return;
    for (const id of hit) platform.lose([...aws.instances.keys()].indexOf(id) + 1);
  };
  // A fault that doesn't hit its targets together is called once for each, so these track the calls that are under way.
  let injecting = 0;
  const undoing = new Set<string | undefined>();
  const undone = ({ targets }: FaultState<unknown>): void => {
    undoing.delete(targets[0]?.id);
    if (undoing.size === 0) over();
  };
  let callsBefore = 0;
  const begin = (plan: FaultPlan): Step => {
    const needsProbe = plan.unobservable !== undefined;
    const step = { plan, before: witness.shortfall(), isInjected: false, isUndone: false, needsProbe };
    steps.push(step);
    hit.push(...plan.targets.flatMap((target) => witness.idsOf(target)));
    callsBefore = calls();
    return step;
  };
  return {
    ...fault,
    async inject(settings, context) {
      const { planned, clock } = context;
      const step = steps.find(({ plan }) => plan === planned) ?? begin(planned as FaultPlan);
      injecting += 1;
      await fault.inject(settings, context);
      injecting -= 1;
      if (injecting > 0) return;
      step.isInjected = calls() > callsBefore;
      for (const id of hit) sabotage.victims.add(id);
      platform.changed();
      if (!step.plan.undo) clock.schedule(clock.now() + diesAfterMs, over);
    },
    ...(fault.isActive && {
      async isActive(settings, context) {
        const answer = await fault.isActive!(settings, context);
        if (fault.isSelfVerifying && (answer as readonly ActiveCheck[]).some(({ mayMiss }) => mayMiss))
          steps.at(-1)!.needsProbe = true;
        return answer;
      },
    }),
    ...(fault.undo && {
      async undo(settings, context) {
        if (!isUndoing) aws.meddle = failUndo;
        isUndoing = true;
        undoing.add(context.targets[0]?.id);
        const said = await fault.undo!(settings, context);
        if (fault.isSelfVerifying) undone(context);
        return said;
      },
      async afterUndo(context) {
        await fault.afterUndo?.(context);
        undone(context);
      },
    }),
  };
}

export function addManaged({ platform: { aws, sabotage }, clock }: Scene): void {
  const managed = aws.managed.populate();
  managed.wall = () => clock.wall();
  managed.later = (afterMs, happen) => void clock.schedule(clock.now() + afterMs, happen);
  if (sabotage.has("managed-stays-down")) managed.recovery = "never";
  if (sabotage.has("managed-half-back")) managed.recovery = "claimed";
}

/** Runs one drill through the real engine. Throws if the engine crashes. */
export async function runCell(
  row: Row,
  failure: Failure | undefined,
  kinds: Kinds,
  seed: number,
): Promise<Cell | { readonly refused: string }> {
  const fault: Fault = kinds.faults[row.fault.kind]!;
  const { platform } = row.shape;
  const events = fault.needs?.includes("events") && { hasMesh: true, hasEvents: true };
  const life: DrawnLife = {
    // Odd, since some even seeds have their memory measured, which is slow.
    seed: (seedFor(seed, row.name) % 1_000_000) * 2 + 1,
    drill: drillFor(row, fault),
    platform: {
      ...platform,
      cluster: platform.cluster && { ...platform.cluster, ...events },
      sabotage: failure?.sabotage ?? [],
    },
    weather: fair,
    hasWatchdog: false,
    accidents: [],
  };
  const scene = new Scene(life);
  if (needsRoutes(fault)) addRoutedService(scene.platform.aws.kubernetes, applicationName);
  if (hitsManaged(fault)) addManaged(scene);
  const witness = new Witness(scene.platform);
  const steps: Step[] = [];
  let atEnd: Shortfall | undefined;
  scene.onRunEnded = () => {
    atEnd = witness.shortfall();
    scene.platform.aws.meddle = undefined;
  };
  const faults = { ...kinds.faults, [row.fault.kind]: watched(fault, scene, witness, steps) };
  const { ending, journal, story } = await live(life, { faults, probes: { unrelated } }, scene);
  if (ending.how === "refused") return { refused: ending.why };
  if (ending.how !== "ended") throw new Error(`${row.name}, ${failure?.name}: ${JSON.stringify(ending)}`);
  const harm = {
    ...witness.harmTo(steps.flatMap(({ plan }) => plan.targets)),
    hasUndo: steps.some(({ isUndone }) => isUndone),
  };
  return {
    row,
    failure,
    run: judge(parseJournal(journal, "journal")),
    steps,
    atEnd: atEnd!,
    forGood: witness.shortfall(),
    lostSpare: [...scene.platform.aws.instances.values()].some(
      ({ id, state }) => isSpare(id) && state === "terminated",
    ),
    harm,
    story,
  };
}
