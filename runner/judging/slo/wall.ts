import type { Measure, SloBasis } from "../facts/slo.ts";
import { eachInWindow, endsUnknown, notMeasured, undecided, type Finding, type SloInput } from "./finding.ts";

/**
 * A wall of the environment: one connection that gets through breaks it. A drill may well have taken the machines from
 * which it is tested: a gap in the checks is only reported, provided that the wall was checked after the fault and up
 * to the end.
 */
export function judgeWall({ probe, window }: SloInput): Finding {
  const [stream] = probe.streams;
  let [attempts, through, unknown] = [0, 0, 0];
  let doubt = "";
  let first: SloBasis | undefined;
  if (stream) {
    eachInWindow(stream, window, (_start, end, value, why) => {
      if (value === "unknown") {
        unknown += 1;
        doubt = why;
        return;
      }
      attempts += 1;
      if (value !== "bad") return;
      through += 1;
      first ??= { code: "got-through", atMs: end, why };
    });
  }
  if (!stream || attempts === 0) return notMeasured({ code: "wall-untested", atEnd: false, why: doubt });
  const measure: Measure = { code: "attempts", wall: probe.wall!, through, of: attempts };
  if (first) return { verdict: "broken", measure, basis: first, used: 1 + through / attempts };
  if (endsUnknown(stream, probe, window)) return undecided(measure, { code: "wall-untested", atEnd: true, why: doubt });
  return { verdict: "held", measure, basis: { code: "wall-closed", unknown, why: doubt }, used: 0 };
}
