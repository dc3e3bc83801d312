import {
  advice,
  breaksNothing,
  exitCodes,
  ExpectedError,
  messageOf,
  randomSeed,
  realClock,
  reasonsOf,
} from "../../runner/core/index.ts";
import { usesDefaultLock, type Environment } from "../../runner/environment/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import {
  eventRightsIn,
  eventRightsOf,
  examine,
  examineConditional,
  examineEvents,
  lacksAtEtcd,
  missingBounds,
  proposeLimits,
  requireVerifiedTls,
  rightsOf,
  withoutBounds,
} from "../../runner/planning/index.ts";
import { storeWords } from "../../reports/words/store.ts";
import { RunStore } from "../../runner/history/index.ts";
import {
  discoverEtcd,
  namespacesInWords,
  releaseWarnings,
  StoreUnavailable,
  visibleNamespaces,
  type World,
} from "../../runner/platform/index.ts";
import { checkLockAccess, lockOfHost, storedLockNames } from "../../runner/recovery/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { drillsFor, fittingDrills } from "../drills/fitting-drills.ts";
import { requireEnvironment } from "../platform/environment-file.ts";
import { print, visibleLines } from "../terminal/output.ts";
import type { OptionsOf } from "../options.ts";
import type { doctor } from "./command.ts";
import { withWorld } from "../platform/connect.ts";
import { discoverAll } from "../platform/inspect.ts";

/**
 * @param drills by default, all catalogue drills that can run on the platform
 * @returns 3 if a permission is missing, or the environment has no limits or no opt-in
 * @throws Refused if the environment is protected and TLS isn't verified
 */
export async function doctorCommand(drills: readonly string[], options: OptionsOf<typeof doctor>): Promise<number> {
  const chosen = await requireEnvironment(options, "to check");
  const kinds = await loadKinds(chosen.environment);
  const scenarios = await drillsFor(drills, chosen.environment, kinds, options);
  return withWorld(chosen.environment, async (world) => {
    const unverified = await requireVerifiedTls(world, process.env);
    const limitedTo = await visibleNamespaces(world);
    const rights = rightsOf(scenarios, kinds, { harness: true, environment: chosen.environment, limitedTo });
    const { absent, missing: denied, unknown, checked } = await examine(rights, world, { scenarios, kinds });
    const atEtcd = await lacksAtEtcd(scenarios, world, kinds);
    const atStore = await checkStore(world);
    const atPostgres = await checkDatabases(world);
    const inEvents =
      drills.length > 0 ? eventRightsOf(scenarios, kinds, world.environment) : eventRightsIn(world.environment);
    const atBrokers =
      drills.length === 0 || inEvents.length > 0
        ? await examineEvents(inEvents, world)
        : { checked: 0, missing: [], warnings: [] };
    const missing = [
      ...denied,
      ...atEtcd.shortcomings,
      ...atStore.missing,
      ...atPostgres.missing,
      ...atBrokers.missing,
    ];
    for (const line of absent) print(`absent    ${line}`);
    for (const line of missing) print(`missing   ${line}`);
    const conditional = await examineConditional(scenarios, kinds, world);
    for (const line of [...atEtcd.warnings, ...atBrokers.warnings, ...conditional.missing]) print(`warning   ${line}`);
    for (const line of await checkEtcdRelease(world)) print(`warning   ${line}`);
    for (const line of await checkRunStore(world)) print(`warning   ${line}`);
    for (const { says, fix } of unverified) print(`warning   TLS is not verified: ${says}; ${fix}`);
    for (const line of [...unknown, ...conditional.unknown]) print(`unknown   ${line}`);
    if (limitedTo) print(`unknown   nodes, zones, and everything else outside ${namespacesInWords(limitedTo)}`);
    if (drills.length === 0) print(`fits      ${await whatFits(chosen.environment, kinds)}`);
    print(
      `${checked + atStore.checked + atPostgres.checked + atBrokers.checked} permissions checked, ${missing.length} missing; to see what is needed: ${advice("permissions")}`,
    );
    // Drills that lose quorum on purpose would widen the limits for all drills, so they only count when named.
    const usual = drills.length > 0 ? scenarios : scenarios.filter(({ limits }) => limits.quorumLoss !== "expected");
    const isBounded = missingBounds(world.environment).length === 0 || usual.every(breaksNothing);
    if (!isBounded) {
      const proposal = await proposalFor(usual, world, kinds, missing.length === 0);
      process.stdout.write(visibleLines(`\n${withoutBounds(world.environment, proposal).message.trimEnd()}\n`));
    }
    return isBounded && absent.length + missing.length === 0 ? exitCodes.held : exitCodes.refused;
  });
}

/** An etcd that can't be asked gets no warning: that is no missing permission, and `plan` reports it. */
async function checkEtcdRelease(world: World): Promise<string[]> {
  const { etcd } = world.environment;
  try {
    return etcd ? releaseWarnings(await discoverEtcd(world), etcd.username !== undefined) : [];
  } catch (error) {
    if (error instanceof ExpectedError) return [];
    throw error;
  }
}

/** Only a warning: drills run without these rights. */
async function checkRunStore({ stores: { shared }, environment }: World): Promise<string[]> {
  try {
    if (shared) await new RunStore(shared, environment.name, realClock).checkAccess();
    return [];
  } catch (error) {
    if (error instanceof StoreUnavailable) return [storeWords.notShared(error.message)];
    throw error;
  }
}

/** Two permissions, if the lock is in a store or on a host: to read it, and to write it. */
async function checkStore({ stores, environment }: World): Promise<{ checked: number; missing: string[] }> {
  const store = stores.lockHost ?? (environment.lock ? undefined : stores.shared);
  if (!store) return { checked: 0, missing: [] };
  try {
    for (const name of usesDefaultLock(environment) ? [lockOfHost] : storedLockNames(environment))
      await checkLockAccess(store, name, realClock);
    return { checked: 2, missing: [] };
  } catch (error) {
    if (error instanceof StoreUnavailable) return { checked: 2, missing: [error.message] };
    throw error;
  }
}

/** One permission for each database: to create a table. */
async function checkDatabases(world: World): Promise<{ checked: number; missing: string[] }> {
  const results = await Promise.allSettled(
    Object.keys(world.environment.postgres ?? {}).map(async (name) =>
      (await (await world.postgres()).database(name)).check(),
    ),
  );
  const errors = results.flatMap((one): unknown[] => (one.status === "rejected" ? [one.reason] : []));
  return {
    checked: results.length,
    missing: errors.flatMap(reasonsOf),
  };
}

/** One line only: another command lists the drills, and why the others don't fit. */
async function whatFits(environment: Environment, kinds: Kinds): Promise<string> {
  const all = await fittingDrills(environment, kinds).catch((error: unknown) => {
    if (error instanceof ExpectedError) return messageOf(error);
    throw error;
  });
  if (typeof all === "string") return `can't tell which drills this platform can run: ${all}`;
  const fitting = all.filter(({ fits }) => fits);
  const [first] = fitting;
  return `this platform can run ${fitting.length} of the ${all.length} drills${first ? `, and ${first.name} is the one to begin with` : ""}; to list them: ${advice("list drills --fits")}`;
}

async function proposalFor(
  scenarios: readonly Scenario[],
  world: World,
  kinds: Kinds,
  isGranted: boolean,
): Promise<string> {
  const later = (why: string): string => `# nothing to propose yet: ${why.replaceAll(/\s+/g, " ")}\n`;
  if (!isGranted) return later("grant what is missing first");
  try {
    return await proposeLimits({ ...(await discoverAll(world)), scenarios, world, kinds, seed: randomSeed() });
  } catch (error) {
    if (error instanceof ExpectedError) return later(messageOf(error));
    throw error;
  }
}
