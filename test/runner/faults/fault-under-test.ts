import assert from "node:assert/strict";
import type { Permissions } from "../../../runner/kinds/permissions.ts";
import { seeded, type FaultPlan, type UndoRecord } from "../../../runner/core/index.ts";
import type { Blocker } from "../../../runner/journal/index.ts";
import type { FaultSpec } from "../../../scenarios/schema.ts";
import { lookingAgain } from "../../../runner/planning/plan.ts";
import { sweep, type Swept } from "../../../runner/recovery/sweep.ts";
import { simulatedClock, type SimulatedClock } from "../simulated-clock.ts";
import { trackProgress } from "../../../runner/undoing/progress.ts";
import {
  argumentsFor,
  checkFault,
  injectFault,
  prepareFault,
  undoFromRecord,
  type EffectCheck,
  type Fault,
  type IsPending,
  type JournalingContext,
} from "../../../runner/kinds/index.ts";
import type { Late } from "./aws/fake-aws-past.ts";
import { FakeAws } from "./aws/fake-aws.ts";
import { FakeChores } from "./etcd/fake-chores.ts";
import { hitsManaged } from "./aws/fake-managed.ts";
import { addRoutedService, needsRoutes } from "./mesh/fake-routes.ts";

/** One fault on its own fake platform, with a simulated clock. */
export interface UnderTest {
  readonly aws: FakeAws;
  readonly kubernetes: FakeAws["kubernetes"];
  readonly clock: SimulatedClock;
  /** From now on, AWS's answers are stale. */
  tellsLate(late: Late | undefined): void;
  plan(spec?: Record<string, unknown>): Promise<FaultPlan>;
  preflight(plan: FaultPlan): Promise<void>;
  inject(
    plan: FaultPlan,
    run?: string,
    also?: Partial<Pick<JournalingContext, "stopping" | "allMarked" | "amend">>,
  ): Promise<void>;
  undo(plan: FaultPlan, run?: string): Promise<string>;
  /** Checks once whether it took effect. */
  observe(plan: FaultPlan): Promise<readonly EffectCheck[]>;
  /** The same, as `took` and `says` of each sighting. */
  seen(plan: FaultPlan): Promise<[took: boolean, says: string][]>;
  /** Only whether it took effect on each target. */
  finalCheck(plan: FaultPlan): Promise<readonly string[]>;
  took(plan: FaultPlan): Promise<boolean[]>;
  /** Its targets that aren't back. */
  missing(plan: FaultPlan): Promise<readonly string[]>;
  /** Without the plan, as when the journal is lost. */
  sweep(): Promise<Swept>;
  /** The commands that a human is given when the undo fails. */
  byHand(plan: FaultPlan, isPending?: IsPending): readonly string[];
  /** What its undos have reported. */
  readonly isPending: IsPending;
  /** Notes in the journal, and spared targets. */
  readonly notes: string[];
  readonly spared: string[];
  readonly blockers: Blocker[];
  /** Targets hit by a call of their own. */
  readonly struck: string[];
  /** What an undo found changed. */
  readonly missed: string[];
  /** Targets that survived after all. */
  readonly alive: string[];
}

const preparations = new WeakMap<Fault, (aws: FakeAws) => void>();

/** The same kind, for which {@link platformFor} prepares each platform in this way. */
export function onPlatform(fault: Fault, prepare: (aws: FakeAws) => void): Fault {
  const copy = { ...fault };
  preparations.set(copy, prepare);
  return copy;
}

/** The sample platform, with a mesh if the kind needs one. */
export function platformFor(fault: Fault): FakeAws {
  const aws = new FakeAws();
  preparations.get(fault)?.(aws);
  if (needsRoutes(fault)) addRoutedService(aws.kubernetes);
  if (fault.traits?.isChore) aws.chores = new FakeChores(aws);
  if (hitsManaged(fault)) aws.managed.populate();
  return aws;
}

export function underTest(
  fault: Fault,
  aws = platformFor(fault),
  world = aws.world(),
  clock = simulatedClock(),
  { id, kind } = { id: "f", kind: "k" },
): UnderTest {
  const notes: string[] = [];
  const spared: string[] = [];
  const blockers: Blocker[] = [];
  const struck: string[] = [];
  const missed: string[] = [];
  const alive: string[] = [];
  const progress = trackProgress(clock, Infinity);
  /** Records that injections have amended, by plan and run. */
  const amended = new WeakMap<FaultPlan, Map<string, UndoRecord>>();
  const context = (run: string, plan: FaultPlan): JournalingContext => ({
    kind,
    world,
    clock,
    run: { id: run, drill: "d" },
    signal: new AbortController().signal,
    note: (text) => void notes.push(text),
    progress,
    notAsBefore: (what) => void missed.push(what),
    aws: { markRestarted: (ids) => void alive.push(...ids) },
    spareTargets: (ids) => void spared.push(...ids),
    blockedBy: (blocker) => void blockers.push(blocker),
    async strike(ids, call) {
      const answer = await call();
      struck.push(...ids);
      return answer;
    },
    amend: async (record) => void amended.set(plan, new Map([...(amended.get(plan) ?? []), [run, record]])),
  });
  const undoFor = (plan: FaultPlan, run: string) => undoFromRecord(fault, amended.get(plan)?.get(run) ?? plan.undo!)!;
  const observe = (plan: FaultPlan) => clock.until(checkFault(fault, plan, context("run-1", plan)));
  return {
    aws,
    kubernetes: aws.kubernetes,
    clock,
    tellsLate: (late) => aws.tellsLate(late, clock),
    notes,
    spared,
    blockers,
    struck,
    missed,
    alive,
    plan: ({ select, for: lastsMs, ...own } = {}) =>
      clock.until(
        prepareFault(fault, { id, kind, select, for: lastsMs, ...fault.schema.parse(own) } as FaultSpec, {
          inventory: aws.inventory(),
          rng: seeded(1),
          world,
          lastsMs: typeof lastsMs === "number" ? lastsMs : 60_000,
          waitToRetry: lookingAgain(clock),
        }),
      ),
    preflight: (plan) =>
      clock.until(
        fault.preflight!(
          ...argumentsFor(fault, plan, { ...context("run-1", plan), aws: { hitMachines: plan.targets } }),
        ),
      ),
    inject: (plan, run = "run-1", also = {}) =>
      clock.until(injectFault(fault, plan, { ...context(run, plan), ...also })),
    undo: (plan, run = "run-1") => clock.until(undoFor(plan, run).attempt(context(run, plan))),
    observe,
    finalCheck: (plan) => clock.until(fault.finalCheck!(...argumentsFor(fault, plan, context("run-1", plan)))),
    seen: async (plan) => (await observe(plan)).map(({ took, says }) => [took, says]),
    took: async (plan) => (await observe(plan)).map(({ took }) => took),
    missing: async (plan) =>
      (await clock.until(fault.checkRecovery!(...argumentsFor(fault, plan, context("run-1", plan))))).flatMap(
        ({ says }) => says ?? [],
      ),
    sweep: () =>
      clock.until(
        sweep({ world, kinds: { faults: { [kind]: fault }, probes: {} }, clock, onUndone: () => {}, note: () => {} }),
      ),
    byHand: (plan, isPending = () => true) =>
      undoFor(plan, "run-1").byHand({ environment: world.environment, run: context("run-1", plan).run, isPending }),
    isPending: progress.isPending,
  };
}

/** A fault that has been planned. */
export async function planned(
  fault: Fault,
  spec?: Record<string, unknown>,
  aws?: FakeAws,
): Promise<[UnderTest, FaultPlan]> {
  const one = underTest(fault, aws);
  const before = [...one.aws.changes];
  const plan = await one.plan(spec);
  assert.deepEqual(one.aws.changes, before, "planning changes nothing");
  return [one, plan];
}

/** A fault that has been planned and injected. */
export async function injected(
  fault: Fault,
  spec?: Record<string, unknown>,
  aws?: FakeAws,
): Promise<[UnderTest, FaultPlan]> {
  const [one, plan] = await planned(fault, spec, aws);
  await one.inject(plan);
  return [one, plan];
}

/** Adds a test for each change to the platform that makes the plan object. */
export function refuses(
  fault: Fault,
  spec: Record<string, unknown>,
  rows: readonly [name: string, change: (aws: FakeAws) => unknown, objection: RegExp, more?: object][],
): void {
  for (const [name, change, objection, more] of rows) {
    it(`refuses ${name}, before anything is touched`, async () => {
      const { aws, plan } = underTest(fault);
      change(aws);
      assert.match((await plan({ ...spec, ...more })).objections.join("\n"), objection);
      assert.deepEqual(aws.changes, []);
    });
  }
}

/**
 * What every undo must do: restore everything after an injection, after one that broke off anywhere (before or after a
 * call took effect), when run twice, and when nothing was injected. A sweep must do the same without a record.
 */
export function undoesEverything(
  fault: Fault,
  spec: Record<string, unknown>,
  platform = () => platformFor(fault),
): void {
  const stateOf = (aws: FakeAws): unknown => restorableState(aws, fault);
  // From an identical second platform, because the plan needs what the comparison removes.
  const untouched = (): unknown => stateOf(platform());
  const undo = async (one: UnderTest, plan: FaultPlan): Promise<void> => void (await one.undo(plan));
  const swept = async (one: UnderTest): Promise<void> => assert.deepEqual((await one.sweep()).forHuman, []);
  const broken = async (fails: FakeAws["fails"], restoreAll: typeof undo): Promise<{ calls: number }> => {
    const one = underTest(fault, platform());

    const before = untouched();
    const plan = await one.plan(spec);
    one.aws.fails = fails;
    const injection = one.inject(plan);
    if (fails) await assert.rejects(injection);
    else await injection;
    const calls = one.aws.changes.length;
    one.aws.fails = undefined;
    await restoreAll(one, plan);
    assert.deepEqual(stateOf(one.aws), before, `all is as before ${JSON.stringify(fails)}`);
    const effects = one.aws.watchEffects();
    await restoreAll(one, plan);
    assert.deepEqual(stateOf(one.aws), before, "all is as before the second time");
    assert.deepEqual(effects, [], "the second time changes nothing");
    return { calls };
  };

  for (const [who, restoreAll] of [
    ["the undo", undo],
    ["a sweep without the record", swept],
  ] as const) {
    it(`restores everything by ${who}, and a repeat changes nothing`, async () => {
      await broken(undefined, restoreAll);
    });

    it(`restores everything by ${who}, wherever the injection failed`, async () => {
      const { calls } = await broken(undefined, restoreAll);
      for (let at = 0; at < calls; at += 1) {
        await broken({ at, when: "before" }, restoreAll);
        await broken({ at, when: "after" }, restoreAll);
      }
    });
  }

  const lags: Readonly<Record<string, Late>> = {
    "tags are seen ten seconds late": { ms: 10_000, only: "tags" },
    "everything is seen four minutes late": { ms: 240_000 },
    "every other answer is four minutes old": { ms: 240_000, flickers: true },
  };
  for (const [how, late] of Object.entries(lags)) {
    it(`restores everything when ${how}, whether or not the injection finished`, async () => {
      const before = untouched();
      const { calls } = await broken(undefined, undo);
      for (const at of [undefined, ...Array(calls).keys()]) {
        const [one, plan] = await planned(fault, spec, platform());
        one.tellsLate(late);
        one.aws.fails = at === undefined ? undefined : { at, when: "after" };
        // Something that it finds out late may also make it fail.
        await one.inject(plan).catch((error: unknown) => assert.ok(error instanceof Error));
        one.aws.fails = undefined;
        await one.undo(plan);
        // A resource whose creation was never acknowledged may show up later: it is unused, and a sweep finds it.
        one.tellsLate(undefined);
        if (
          at === one.aws.changes.findIndex((change) => /^Create(NetworkAcl|SecurityGroup|LaunchTemplate)$/.test(change))
        )
          one.aws.deleteUnused();
        assert.deepEqual(stateOf(one.aws), before, `all is as before, broken off at ${at}`);
      }
    });
  }

  // Kubernetes answers are never stale.
  if (!fault.needs) {
    for (const told of ["as it was before", "as the run before had broken it"]) {
      it(`can be injected again right after its undo, though AWS still shows it ${told}`, async () => {
        const one = underTest(fault, platform());
        const before = untouched();
        one.tellsLate({ ms: 10_000 });
        for (const run of ["run-1", "run-2"]) {
          const plan = await one.plan(spec);
          assert.deepEqual(plan.objections, []);
          await one.inject(plan, run);
          const brokenMs = one.clock.now();
          await one.undo(plan, run);
          assert.deepEqual(stateOf(one.aws), before, `all is as before ${run}`);
          if (told !== "as it was before") one.tellsLate({ ms: one.clock.now() - brokenMs });
        }
      });
    }
  }

  it("restores everything from a journal that lacks what was created and tagged", async () => {
    const one = underTest(fault, platform());
    const before = untouched();
    const plan = await one.plan(spec);
    await one.inject(plan);
    const { own: _own, marks: _marks, ...undo } = plan.undo!;
    await one.undo({ ...plan, undo });
    assert.deepEqual(stateOf(one.aws), before);
  });

  it("touches nothing when nothing was injected", async () => {
    const one = underTest(fault, platform());
    await one.undo(await one.plan(spec));
    assert.deepEqual(one.aws.changes, []);
  });

  it("touches nothing that has another run's tags", async () => {
    const [one, plan] = await injected(fault, spec, platform());
    const changes = one.aws.changes.length;
    // Another run's partition is not our ACL: the undo says what a human must do, and touches nothing.
    await one
      .undo(plan, "run-2")
      .catch((error: unknown) => assert.match(String(error), /does not have our tags|ownership tags/));
    assert.equal(one.aws.changes.length, changes);
  });

  it("gives a human the commands to restore everything when the undo fails", async () => {
    const one = underTest(fault, platform());
    const commands = one.byHand(await one.plan(spec));
    assert.ok(commands.length > 0);
    for (const command of commands)
      assert.match(
        command,
        /^aws (ec2|autoscaling|fis|wafv2|arc-zonal-shift) (wait )?[a-z-]+ --[a-z-]+ .*--region eu-west-1$|--region eu-west-1\) |^\$\(command -v sudo\) sh \/run\/firedrill-faults\/\S+\/restore\.sh now$|^cd \/ops && \/ops\/power\.sh on |^etcdctl --endpoints http:\/\/\S+ (alarm disarm|del \S+)$|^kubectl --kubeconfig \S+ --context staging /,
      );
  });

  it("leaves the steps that it has done out of those commands", async () => {
    const [one, plan] = await injected(fault, spec, platform());
    await one.undo(plan);
    // An undo can't fail after its last step, so that one needs no report.
    assert.ok(one.byHand(plan, one.isPending).length <= 1, one.byHand(plan, one.isPending).join("\n"));
  });

  it("tags what it creates and changes with the run, the drill and an expiry", async () => {
    const [one] = await injected(fault, spec, platform());
    const text = JSON.stringify(one.aws.state());
    // Tags on AWS, annotations on Kubernetes.
    for (const tag of ['run":"run-1"', 'drill":"d"', 'expires":"2026-'])
      assert.ok(text.includes(`"firedrill:${tag}`) || text.includes(`"firedrill.dev/${tag}`), tag);
  });
}

/** The state of a platform, as far as the undo of this fault restores it. */
export function restorableState(aws: FakeAws, { permissions }: Fault): unknown {
  replaceKilled(aws, permissions);
  return aws.state();
}

/** Kills aren't undone: groups launch new machines, and pods are left out of the comparison. */
function replaceKilled({ instances, kubernetes }: FakeAws, { iam, rbac = [] }: Permissions): void {
  if (iam.includes("ec2:TerminateInstances"))
    for (const instance of instances.values()) if (instance.state === "terminated") instance.state = "running";
  if (!rbac.some(({ resources }) => resources.includes("pods/eviction"))) return;
  for (const key of kubernetes.objects.keys()) if (key.startsWith("pods ")) kubernetes.objects.delete(key);
}

export function names({ targets }: { readonly targets: readonly { readonly name: string }[] }): string[] {
  return targets.map(({ name }) => name);
}

/** A drill's selection of targets by name. */
export function selecting(...names: string[]) {
  return { select: { names } };
}
