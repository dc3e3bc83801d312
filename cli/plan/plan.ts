import { howToRecover, obstacleInWords } from "../../reports/words/left-runs.ts";
import { markFindingInWords } from "../../reports/words/marks.ts";
import { asRefusals, exitCodes, randomSeed, realClock, refusalText } from "../../runner/core/index.ts";
import { approvalRule, type Environment } from "../../runner/environment/index.ts";
import { requireSigning } from "../../runner/journal/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import {
  askedServices,
  notGranted,
  powersOf,
  prepare,
  requireVerifiedTls,
  withOtherRuns,
  rightsOf,
  type InstancesFor,
  type Prepared,
} from "../../runner/planning/index.ts";
import { listingPodsOnce, releaseWarnings, type World } from "../../runner/platform/index.ts";
import { leftRuns, lockStanding, lockStore } from "../../runner/recovery/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { approvalState } from "../approval/approval-state.ts";
import { resolveNames } from "./addresses.ts";
import { planJson } from "./plan-json.ts";
import { chooseDrill } from "../drills/drill.ts";
import { drillWords, optionWords, platformWords, shellWords } from "../terminal/arguments.ts";
import { canRun } from "../drills/fitting-drills.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { expectationsFor } from "./expected.ts";
import { howToGrant } from "../platform/granting.ts";
import { terminalColumns, visibleLines, warn } from "../terminal/output.ts";
import { inCheckout } from "../trust/from-branch.ts";
import { withHints, whatFitsInstead } from "./hints.ts";
import type { OptionsOf } from "../options.ts";
import type { plan as declared } from "./command.ts";
import { withWorld } from "../platform/connect.ts";
import { enteredLab, wrongLabHint } from "../platform/own-lab.ts";
import { campaignIn } from "../platform/campaign.ts";
import { factLines, planText } from "./plan-text.ts";

/** @returns 3 if the guard would refuse the drill */
export async function planCommand(name: string, options: OptionsOf<typeof declared>): Promise<number> {
  const chosen = await chooseEnvironment(options);
  const kinds = await loadKinds(chosen?.environment);
  const { scenario } = await chooseDrill(
    name,
    kinds,
    chosen ? options : { ...options, isInLab: true },
    chosen?.environment,
  );
  if (!chosen) return planForLab(name, scenario, kinds, options);
  const { environment, file } = chosen;

  const seed = options.seed ?? randomSeed();
  const { allowProtected, set } = options;
  const expects = expectationsFor({ scenario, environment, kinds, out: options.out });
  const rights = [name, ...optionWords("--set", ...set), "--env", inCheckout(file)];
  const { prepared, lock, approval } = await lookOnly(
    { scenario, kinds, environment, seed, allowProtected },
    async (seen, world) => {
      // The refusal may be about a permission that reading the lock needs.
      const standing: Awaited<ReturnType<typeof lockStanding>> =
        seen.refusals.length === 0
          ? await lockStanding(lockStore(environment, world, realClock), realClock, campaignIn(environment))
          : { left: [] };
      // The run that holds the lock undoes its own faults before this one can start.
      const checked = standing.busy
        ? seen
        : await withOtherRuns(Promise.resolve(seen), {
            scenario,
            kinds,
            world,
            clock: realClock,
            out: options.out,
            inWords: markFindingInWords,
          });
      const leftHere = (await leftRuns(options.out, environment)).map(howToRecover);
      const ofOtherRuns = [
        ...(standing.onHold === undefined ? [] : [standing.onHold]),
        ...(leftHere.length > 0 ? leftHere : standing.left.map(obstacleInWords)),
      ];
      const refusals = [...asRefusals("other-run", ofOtherRuns), ...checked.refusals];
      const state = await approvalState({
        scenario,
        environment,
        planHash: seen.planHash,
        drill: { drill: name, set },
        platform: platformWords(options),
        allowProtected,
        out: options.out,
      });
      const [addresses, probes] = await Promise.all([
        resolveNames(seen.scenario, kinds, world),
        options.skipProbes
          ? []
          : import("../../runner/execution/index.ts").then(({ tryProbes }) =>
              tryProbes({
                ...seen,
                refusals,
                isApproved: state.by !== undefined,
                world,
                kinds,
                clock: realClock,
              }),
            ),
      ]);
      return {
        prepared: {
          ...checked,
          refusals,
          expects: await expects(seen),
          addresses,
          probes: world.mask.data(probes),
        },
        lock: standing,
        approval: state,
      };
    },
  ).catch((error: unknown) => withHints(error, { scenario, environment, kinds, rights }));
  const { planHash: hash, refusals } = prepared;
  const warnings = [
    ...(prepared.warnings ?? []),
    ...releaseWarnings(prepared.inventory.etcd, environment.etcd?.username !== undefined),
    ...(lock.busy === undefined ? [] : [`it can't be run right now: ${obstacleInWords(lock.busy)}`]),
  ];
  const powers = powersFor(prepared.scenario, kinds, environment, prepared.plan);
  const needed = approvalRule(environment)?.needsTwo
    ? `${approval.lacks.join("; ")}. You may be one of the two; each types`
    : "a second person has to approve it";
  const approvalLine = approval.by === undefined ? `${needed}: ${approval.command}` : `approved by ${approval.by}`;
  const consent = environment.protected && allowProtected ? ` --allow-protected ${environment.name}` : "";
  const next = `plan           to run exactly this plan, add --plan ${hash}${consent}\n${approvalRule(environment) ? visibleLines(`approval       ${approvalLine}\n`) : ""}`;
  process.stdout.write(
    options.json
      ? planJson(scenario, environment, { ...prepared, refusals, warnings, powers }, seed)
      : `${planText(scenario, environment, { ...prepared, refusals, warnings, powers, asks: askedServices(scenario, kinds, prepared) }, { seed, columns: terminalColumns(process.stdout) })}${refusals.length === 0 ? next : ""}`,
  );
  for (const refusal of refusals) warn(`refused: ${refusalText(refusal)}`);
  for (const line of await howToGrant(prepared.deniedBy, environment, rights)) warn(line);
  const wrongLab = refusals.length > 0 ? wrongLabHint(scenario, kinds, enteredLab()) : undefined;
  const instead =
    wrongLab ??
    (canRun(scenario, environment, kinds) ? undefined : await whatFitsInstead(scenario, environment, kinds));
  if (instead !== undefined) warn(instead);
  return refusals.length === 0 ? exitCodes.held : exitCodes.refused;
}

/** Without an environment, the plan is made for the description of the lab that `firedrill run` would start. */
async function planForLab(
  drill: string,
  scenario: Scenario,
  kinds: Kinds,
  options: OptionsOf<typeof declared>,
): Promise<number> {
  const seed = options.seed ?? randomSeed();
  const { environment, prepared: seen } = await (
    await import("./described-lab.ts")
  ).prepareForLab(scenario, kinds, seed);
  const expects = await expectationsFor({ scenario, environment, kinds, out: options.out })(seen);
  const prepared = {
    ...seen,
    expects,
    powers: powersFor(scenario, kinds, environment),
    asks: askedServices(scenario, kinds, seen),
  };
  const columns = terminalColumns(process.stdout);
  const run = shellWords([
    "firedrill",
    "run",
    ...drillWords({ drill, set: options.set, seed, undoEarly: options.undoEarly }, [], undefined),
    ...optionWords("--recovery-timeout", options.recoveryTimeout),
  ]);
  const next = [
    ...factLines("next", `nothing was started; to run it in a lab, with the same seed: ${run}`, columns),
    ...factLines("", "to plan for your own platform, add --env", columns),
  ];
  process.stdout.write(
    options.json
      ? planJson(scenario, environment, prepared, seed)
      : `${planText(scenario, environment, prepared, { seed, columns })}${next.join("\n")}\n`,
  );
  for (const refusal of prepared.refusals) warn(`refused: ${refusalText(refusal)}`);
  return prepared.refusals.length === 0 ? exitCodes.held : exitCodes.refused;
}

export function powersFor(
  scenario: Scenario,
  kinds: Kinds,
  environment: Environment,
  plan?: Prepared["plan"],
): string[] {
  return powersOf(rightsOf([scenario], kinds, { environment, plan, start: true }), environment);
}

interface LookInput {
  readonly scenario: Scenario;
  readonly kinds: Kinds;
  readonly environment: Environment;
  readonly seed: number;
  readonly allowProtected: string | undefined;
  readonly extraMs?: number;
}

/**
 * Plans and checks a drill without running it.
 * @param then runs while the platform is still connected
 */
export async function lookOnly<T>(
  { scenario, kinds, environment, seed, allowProtected, extraMs }: LookInput,
  then: (prepared: Prepared, world: World) => Promise<T>,
): Promise<T> {
  return withWorld(environment, async (connected) => {
    const world = listingPodsOnce(connected);
    const unverified = await requireVerifiedTls(world, process.env);
    await requireSigning(environment);
    const lacking = (instancesFor: InstancesFor, resolved: Scenario, plan: Prepared["plan"]) =>
      notGranted({ scenario: resolved, plan, kinds, hasWatchdog: true }, world, instancesFor);
    const prepared = await prepare({
      scenario,
      world,
      kinds,
      seed,
      clock: realClock,
      shortcomings: lacking,
      extraMs,
      allowProtected,
      unverified,
      approval: "later",
    });
    return await then(prepared, world);
  });
}
