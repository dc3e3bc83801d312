import type { JudgedSlo } from "../../../runner/judging/judged-run.ts";
import type { ProbeSpec } from "../../../scenarios/schema.ts";
import type { EventFate } from "./fates.ts";

/** An event, with when it was there to be read, for the first time and again; all in milliseconds of the judge. */
interface Event {
  readonly key: number;
  readonly sentMs: number;
  readonly ackedMs: number;
  readonly cameMs: readonly number[];
}

/** An event is read so much later at most. */
const slackMs = 50;

/**
 * Whether the verdict on a probe's events agrees with what has become of them.
 *
 * @param startMs the judge's time when the run began, from which the fates count
 */
export function contradictionOfEvents(
  { slo, part, verdict, measured, name, probe }: JudgedSlo,
  spec: ProbeSpec,
  fates: ReadonlyMap<string, EventFate>,
  startMs: number,
): string[] {
  const { fromMs, toMs } = part!;
  const topic = String(spec["readFrom"] ?? spec["topic"]);
  const events = [...fates].flatMap(([id, { sentMs, ackedMs, storedMs }]): Event[] => {
    const [, of, n] = id.split(".");
    const cameMs = (storedMs.get(topic) ?? []).map((atMs) => atMs + startMs);
    return of === probe
      ? [{ key: Number(n) % Number(spec["keys"]), sentMs: sentMs + startMs, ackedMs: ackedMs + startMs, cameMs }]
      : [];
  });
  const says = (truth: string): string[] => [
    `“${name}”: ${truth}, and the verdict on that is ${verdict} (${measured})`,
  ];
  if (slo.lossless) {
    const acked = events.filter(({ ackedMs }) => ackedMs < toMs);
    const gone = acked.filter(({ cameMs }) => cameMs.length === 0);
    if (verdict === "held" && gone.length > 0) return says(`${gone.length} acknowledged events never arrived`);
    const isLate = ({ ackedMs, cameMs }: Event): boolean =>
      (cameMs[0] ?? Infinity) > ackedMs + Number(spec["lostAfter"]) - slackMs;
    if (verdict === "broken" && !events.some((event) => event.ackedMs < Infinity && isLate(event)))
      return says("every acknowledged event arrived in time");
  }
  if (slo.duplicates !== undefined) {
    const again = (earliestMs: number, latestMs: number): number =>
      events.reduce(
        (sum, { cameMs }) => sum + cameMs.slice(1).filter((atMs) => atMs > earliestMs && atMs < latestMs).length,
        0,
      );
    const [least, most] = [again(fromMs, toMs - slackMs), again(fromMs - slackMs, Infinity)];
    if ((verdict === "held" && least > slo.duplicates) || (verdict === "broken" && most <= slo.duplicates))
      return says(`${least} to ${most} events came again`);
  }
  if (slo.ordered) {
    const overtaken = events.filter((event) => isOvertaken(event, events));
    if (verdict === "broken" && overtaken.length === 0) return says("no event has overtaken another of its key");
    if (
      verdict === "held" &&
      overtaken.some(
        ({ sentMs, cameMs }) => sentMs < toMs && cameMs[0]! > fromMs + slackMs && cameMs[0]! < toMs - slackMs,
      )
    )
      return says(`${overtaken.length} events were overtaken`);
  }
  return [];
}

/** Whether an event of the same key came before it, though that was sent after this one was stored. */
function isOvertaken({ key, ackedMs, cameMs: [cameMs] }: Event, events: readonly Event[]): boolean {
  return (
    cameMs !== undefined &&
    events.some((later) => later.key === key && later.sentMs > ackedMs && (later.cameMs[0] ?? Infinity) < cameMs)
  );
}
