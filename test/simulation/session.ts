import type { StsClient } from "../../runner/platform/aws/sts.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";
import type { Weather } from "./life.ts";

/** Credentials that tell when they end, where they do. */
export function withSession(
  client: StsClient,
  { tellsExpiry = false, expiresAtMs }: Weather,
  clock: SimulatedClock,
): StsClient {
  return {
    ...client,
    async endsBefore(untilMs) {
      const endsMs = clock.wall() + expiresAtMs - clock.now();
      return tellsExpiry && clock.now() < expiresAtMs && endsMs < untilMs ? endsMs : undefined;
    },
  };
}
