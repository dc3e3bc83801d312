import { realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { discover, requireVerifiedTls } from "../../runner/planning/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { withWorld } from "./connect.ts";

/** Connects for as long as `work` takes. @throws Refused if the environment is protected and TLS isn't verified */
export function withVerifiedWorld<T>(environment: Environment, work: (world: World) => Promise<T>): Promise<T> {
  return withWorld(environment, async (world) => {
    await requireVerifiedTls(world, process.env);
    return work(world);
  });
}

/** Discovers the whole platform, including every namespace that the credentials may read. */
export function discoverAll(world: World, stop?: AbortSignal): ReturnType<typeof discover> {
  const kubernetes = world.environment.kubernetes !== undefined;
  return discover(world, realClock, { kubernetes, namespaces: "readable" }, stop);
}
