import { adviseOn, ExpectedError, type TypedPlatform } from "../../runner/core/index.ts";
import { readEnvironment, type Environment } from "../../runner/environment/index.ts";
import type { OwnPlace } from "../../runner/platform/index.ts";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { ScenarioError } from "../../scenarios/problem.ts";
import { dropStrayMarker, requireOwnLab, steppedInto } from "../inside.ts";
import { asTyped, ownLabMarker } from "../terminal/advice.ts";
import { mask, warnOnce } from "../terminal/output.ts";
import type { NamedPlatform } from "../terminal/arguments.ts";

export interface ChosenEnvironment {
  readonly environment: Environment;
  readonly file: string;
}

export interface EnvironmentSource extends NamedPlatform {
  /** A dead run's snapshot, which is read in place of the file. */
  readonly snapshot?: ConfigSnapshot | undefined;
}

/** An environment file or a running lab; undefined if neither was named. */
export async function chooseEnvironment(
  { env, lab, snapshot }: EnvironmentSource,
  purpose?: Purpose,
): Promise<ChosenEnvironment | undefined> {
  if (env !== undefined && lab !== undefined) throw new ExpectedError("give --env or --lab, not both");
  await dropStrayMarker();
  // Inside a lab, its first process is invisible: use what was found before entering.
  const file = steppedInto() ?? (lab === undefined ? env : await fileOfLab(lab));
  if (file === undefined) return undefined;
  const environment = await readEnvironment(
    file,
    {
      variables: process.env,
      mask,
      mayLack: purpose && mayLackFor(purpose),
      withoutPlugins: purpose !== undefined && purpose !== "plugins" && purpose !== "named undo",
    },
    snapshot,
  );
  await requireOwnLab(environment, file);
  if (snapshot === undefined) namedAs.set(environment, asTyped({ env, lab }));
  return { environment, file };
}

/** Whether an error from reading an environment is the user's to fix, and not a bug. */
export function isBadEnvironment(error: unknown): error is Error {
  return error instanceof ExpectedError || error instanceof ScenarioError;
}

const namedAs = new WeakMap<Environment, TypedPlatform | undefined>();

/** The advice that `work` gives names this environment, even if a suite or a game day chose it. */
export function advising<T>(environment: Environment, work: () => T): T {
  return adviseOn(namedAs.get(environment), work);
}

/**
 * Stopping and undoing go ahead without secrets that they may not need, and plugins and names need none. An undo may
 * only load the plugins of a file that the user has named.
 */
export type Purpose = "lock" | "undo" | "named undo" | "watchdog" | "plugins" | "store" | "name";

function mayLackFor(purpose: Purpose): (key: string, why: string) => boolean {
  return (key, why) => {
    if (purpose === "plugins" || purpose === "name") return true;
    // Without its own credentials, a store would be asked with whichever others this machine has.
    if (purpose === "store") return !/^(?:store|aws)\./.test(key);
    // It starts before any fault, so a missing secret can still stop the run.
    if (purpose === "watchdog") return false;
    // Every undo begins by checking the account.
    if ((purpose === "undo" || purpose === "named undo") && key.startsWith("aws.")) return false;
    warnOnce(`continuing without ${key}: it ${why}`);
    return true;
  };
}

/**
 * For a command that needs one.
 * @param what for the message: `to check`
 */
export async function requireEnvironment(
  named: EnvironmentSource,
  what: string,
  purpose?: Purpose,
): Promise<ChosenEnvironment> {
  const chosen = await chooseEnvironment(named, purpose);
  if (chosen) return chosen;
  throw new ExpectedError(
    `specify the platform ${what} with --env or --lab; firedrill init writes an environment file`,
  );
}

async function fileOfLab(lab: string): Promise<string> {
  const { labEnvironmentFile } = await import("../../lab/index.ts");
  return labEnvironmentFile(lab);
}

export function ownLab(): boolean {
  return process.env[ownLabMarker] !== undefined;
}

/** If this process runs in a pod: from the variables that every pod gets, and from the downward API. */
export function ownPlace(variables: NodeJS.ProcessEnv): OwnPlace | undefined {
  const { KUBERNETES_SERVICE_HOST: api, POD_NAME, POD_NAMESPACE, NODE_NAME, NODE_ZONE } = variables;
  if (!api) return undefined;
  // A field that this version of Kubernetes doesn't fill is empty.
  return {
    pod: POD_NAME || undefined,
    namespace: POD_NAMESPACE || undefined,
    node: NODE_NAME || undefined,
    zone: NODE_ZONE || undefined,
  };
}

/** A lab needs no confirmation; any other platform is only broken once a human, or --yes, confirms. */
export function needsConfirming(environment: Environment, { yes }: { readonly yes?: boolean }): boolean {
  return !yes && !environment.enter;
}
