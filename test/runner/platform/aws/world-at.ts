import { realClock } from "../../../../runner/core/clock.ts";
import { createMask } from "../../../../runner/core/mask.ts";
import { environmentSchema } from "../../../../runner/environment/environment.ts";
import { connect } from "../../../../runner/platform/clients.ts";
import type { World } from "../../../../runner/platform/world.ts";

/** The real clients, with all of AWS at that address. */
export function worldAt(endpoint: string): World {
  const credentials = { accessKeyId: "id", secretAccessKey: "secret" };
  const aws = { region: "eu-west-1", accountId: "123456789012", endpoint, credentials };
  return connect(environmentSchema.parse({ name: "x", aws }), {
    run: "run-1",
    version: "1.2.3",
    clock: realClock,
    mask: createMask(),
  });
}
