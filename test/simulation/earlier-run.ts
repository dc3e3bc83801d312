import { annotationOf, annotationsFor } from "../../runner/undoing/ownership-annotations.ts";
import { ownershipTagKeys, type TagContext } from "../../runner/undoing/ownership-tags.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";

export const earlierRun = "run-0";

/** The marks on a Deployment that it had scaled. */
export function marksOfEarlierRun(clock: SimulatedClock): Readonly<Record<string, string>> {
  const context = {
    run: { id: earlierRun, drill: "earlier" },
    clock,
    kind: "deployment-scale",
    world: { environment: sampleEnvironment() },
  } as unknown as TagContext;
  return annotationsFor("scale", 0, { to: 1, original: 6, label: "earlier" }, context);
}

export function isOfEarlierRun({
  annotations = {},
}: {
  readonly annotations?: Readonly<Record<string, string>>;
}): boolean {
  return annotations[annotationOf(ownershipTagKeys.run)] === earlierRun;
}
