import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { connect, type World } from "../../runner/platform/index.ts";
import { mask } from "../terminal/output.ts";
import { version } from "../version.js";
import { ownPlace } from "./environment-file.ts";

/**
 * Connects for as long as `work` takes.
 * @param run for the platform's audit logs
 */
export async function withWorld<T>(
  environment: Environment,
  work: (world: World) => Promise<T>,
  run?: string,
): Promise<T> {
  const variables = process.env;
  const world = connect(environment, {
    run,
    version: version(),
    clock: realClock,
    mask,
    variables,
    ownPlace: ownPlace(variables),
  });
  try {
    return await work(world);
  } finally {
    await world.close();
  }
}
