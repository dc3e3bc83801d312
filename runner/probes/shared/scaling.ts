import { isDeepStrictEqual } from "node:util";
import { isAtRest, type Answer, type Moment, type Scaled, type ScalingReading } from "../../core/index.ts";
import type { ProbeContext } from "../../kinds/index.ts";

export interface ScalingRecorder {
  /** Writes a reading to the journal, unless it is the same as the last. */
  record(reading: ScalingReading, at: Pick<Moment, "notYetMs" | "seenMs">): void;
  /** An obstacle is no outage: whether it matters shows in the service's requests. */
  answer(): Answer;
}

export function scalingRecorder(
  { recordScaling }: Pick<ProbeContext, "recordScaling">,
  scaled: Scaled,
): ScalingRecorder {
  let last: ScalingReading | undefined;
  return {
    record(reading, at) {
      if (!isDeepStrictEqual(reading, last)) recordScaling?.(scaled, reading, at);
      last = reading;
    },
    answer() {
      if (!last) return { value: "unknown", why: `${scaled.autoscaler} has not been read yet` };
      if (isAtRest(last)) return { value: "good" };
      return { value: "good", inProgress: true, why: `${scaled.target}: ${whyBusy(last)}` };
    },
  };
}

function whyBusy({ ready, desired, terminating, metric }: ScalingReading): string {
  if (ready !== desired) return `${ready} ready, ${desired} desired`;
  return terminating ? `${terminating} terminating` : `${metric?.name ?? "its metric"} is above its target`;
}
