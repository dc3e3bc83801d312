import { resolve } from "node:path";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import { environmentSchema, type Environment } from "../../runner/environment/index.ts";
import { readPlatform, type Snapshot } from "../../runner/forecast/index.ts";
import { connect, readKubeconfig } from "../../runner/platform/index.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { ownPlace } from "../platform/own-place.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";
import type { OptionsOf } from "../options.ts";
import type { forecast } from "./command.ts";

/** A live platform, and the file that names it. */
export interface NamedPlatform {
  readonly environment: Environment;
  /** Undefined for a kubeconfig alone. */
  readonly file: string | undefined;
}

/**
 * The platform that the user means.
 *
 * @returns undefined where none is named
 * @throws ExpectedError when two are, or it doesn't exist
 */
export async function namedPlatform({
  kubeconfig,
  context,
  ...options
}: OptionsOf<typeof forecast>): Promise<NamedPlatform | undefined> {
  if (kubeconfig === undefined) {
    if (context !== undefined) throw new ExpectedError("--context needs --kubeconfig, the file that has it");
    return chooseEnvironment(options);
  }
  if (options.env !== undefined || options.lab !== undefined)
    throw new ExpectedError("give only one of --kubeconfig, --env and --lab");
  const chosen = context ?? (await currentContext(kubeconfig));
  return {
    environment: environmentSchema.parse({
      name: chosen,
      kubernetes: { kubeconfig: resolve(kubeconfig), context: chosen },
    }),
    file: undefined,
  };
}

/** It may change at any time, which is harmless when only reading. */
async function currentContext(kubeconfig: string): Promise<string> {
  const { currentContext: name } = await readKubeconfig(kubeconfig, "");
  if (name === undefined) throw new ExpectedError(`${kubeconfig} has no current context; name one with --context`);
  return name;
}

/** Reads a platform, and changes nothing there. */
export async function lookAtPlatform({ environment }: NamedPlatform): Promise<Snapshot> {
  const world = connect(environment, {
    version: version(),
    clock: realClock,
    mask,
    variables: process.env,
    ownPlace: ownPlace(process.env),
  });
  try {
    return await readPlatform(world, realClock);
  } finally {
    await world.close();
  }
}
