/** What an autoscaler did, and what stopped it. */
import type { ScalingObstacle } from "../../runner/core/index.ts";
import { aside } from "./sentences.ts";

/** A clause that can follow `because`. */
export function obstacleText({ code, detail }: ScalingObstacle, { max }: { readonly max: number }): string {
  const texts: Readonly<Record<ScalingObstacle["code"], string>> = {
    "no-resource-request": "a container has no resource request",
    "no-metric": "the autoscaler gets no metric",
    quota: "a quota allows no more",
    "no-node-fits": "no node fits the new pods",
    "kept-connections": "the new pods stay idle, as when clients keep their connections to the old ones",
    "at-maximum": `the autoscaler is at its maximum of ${max}`,
  };
  return texts[code] + aside(detail);
}
