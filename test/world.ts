import { createMask, realClock } from "../runner/core/index.ts";
import { environmentSchema } from "../runner/environment/index.ts";
import { connect } from "../runner/platform/clients.ts";
import type { World } from "../runner/platform/world.ts";

/** The real clients of a run, for an environment file with these keys. The caller closes them. */
export function worldFor(keys: object, run = "run-1"): World {
  const environment = environmentSchema.parse({ name: "local", ...keys });
  return connect(environment, { run, version: "0", clock: realClock, mask: createMask() });
}
