import { createMask, realClock } from "../../../runner/core/index.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { connect, type ConnectOptions } from "../../../runner/platform/clients.ts";
import type { World } from "../../../runner/platform/world.ts";
import { sampleAws } from "../sample-platform.ts";

/** The real clients, for an environment file with these sections. */
export function worldOf(sections: object, options: Partial<ConnectOptions> = {}): World {
  const usual = { run: "run-1", version: "1.2.3", clock: realClock, mask: createMask() };
  return connect(environmentSchema.parse({ name: "x", ...sections }), { ...usual, ...options });
}

/** The same with all of AWS at that address. */
export function worldAt(endpoint: string, options?: Partial<ConnectOptions>): World {
  const credentials = { accessKeyId: "id", secretAccessKey: "a-secret-key" };
  return worldOf({ aws: { ...sampleAws, endpoint, credentials } }, options);
}
