import { existsSync } from "node:fs";
import { realClock } from "../../runner/core/index.ts";
import { environmentLimitBytes, storeBucket, type Environment } from "../../runner/environment/index.ts";
import { RunStore } from "../../runner/history/index.ts";
import { StartedRuns } from "../../runner/recovery/index.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";
import { usualEnvironmentFile } from "../options.ts";
import { withWorld } from "../platform/connect.ts";
import { defaultEnvironment } from "../platform/default-environment.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";

export interface StoreOptions {
  readonly env?: string | undefined;
  /** False with `--no-store`. */
  readonly store?: boolean | undefined;
}

/** The environment whose store a command reads: the named one, or else the default. Undefined if it has no store. */
export async function environmentWithStore({ env, store }: StoreOptions): Promise<Environment | undefined> {
  if (store === false) return undefined;
  // A default file without a store doesn't concern these commands, and need not be valid or trusted.
  if (env === undefined && !mentionsStore(await textOrEmpty(usualEnvironmentFile, environmentLimitBytes)))
    return undefined;
  const named = { env: env ?? usualEnvironmentFile };
  if ((await chooseEnvironment(named, "name"))!.environment.store === undefined) return undefined;
  return env === undefined ? defaultEnvironment("store") : (await chooseEnvironment(named, "store"))!.environment;
}

const mentionsStore = (text: string): boolean => /^[^#\n]*\bstore["']?\s*:/m.test(text);

/** For an `--env` that may also be an environment's name: undefined if it is one. */
export function fileIn(env: string | undefined): string | undefined {
  return env !== undefined && (existsSync(env) || /\/|\.(?:ya?ml|json)$/.test(env)) ? env : undefined;
}

/** Connects to the store of an environment that has one, for as long as `work` takes. */
export function withRunStore<T>(
  environment: Environment,
  work: (store: RunStore, started: StartedRuns) => Promise<T>,
  stop?: AbortSignal,
): Promise<T> {
  // Somebody who only reads runs may have no kubeconfig.
  return withWorld({ ...environment, kubernetes: undefined, etcd: undefined }, async (world) => {
    if (environment.protected && storeBucket(environment))
      await (await import("../../runner/planning/index.ts")).requireVerifiedTls(world, process.env);
    const place = [world.stores.shared!, environment.name, realClock, stop] as const;
    return work(new RunStore(...place), new StartedRuns(...place));
  });
}
