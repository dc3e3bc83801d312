import { isDeepStrictEqual } from "node:util";
import { isAtRest, type Answer, type Moment, type Scaled, type ScalingReading } from "../../../core/index.ts";
import type { OpenProbe, ProbeContext } from "../../../kinds/index.ts";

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

/** Once the faults are over, the probe stays in progress until it wants no more than at the end of the baseline. */
export async function awaitingScaleBack(
  context: ProbeContext,
  open: (context: ProbeContext) => Promise<OpenProbe>,
): Promise<OpenProbe> {
  const desired = new Map<string, number>();
  let before = desired;
  const probe = await open({
    ...context,
    recordScaling(scaled, reading, at) {
      desired.set(scaled.target, reading.desired);
      context.recordScaling?.(scaled, reading, at);
    },
  });
  const amended = (answer: Answer): Answer => {
    const [target, was] = [...before].find(([name, count]) => desired.get(name)! > count) ?? [];
    if (target === undefined || answer.value !== "good" || !context.areFaultsOver?.()) return answer;
    return {
      ...answer,
      inProgress: true,
      why: `${target} has not scaled back from ${desired.get(target)!} to ${was!}`,
    };
  };
  return {
    ...probe,
    streams: probe.streams.map((stream) => ({ ...stream, check: (...args) => stream.check(...args).then(amended) })),
    endBaseline() {
      before = new Map(desired);
      probe.endBaseline?.();
    },
  };
}
