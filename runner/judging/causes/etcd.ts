import type { Cause } from "../facts/slo.ts";
import type { Outage } from "../judged-run.ts";
import type { FaultHistory } from "../run-history.ts";
import { outagesIn } from "../slo/finding.ts";
import { eachHeldUp, isOfMachines, type FindCause, type Missed, type Trouble } from "./trouble.ts";

/** What etcd answers to writes while it has an alarm, which only a human ends. */
const alarms = [
  { alarm: "NOSPACE", message: "mvcc: database space exceeded" },
  { alarm: "CORRUPT", message: "corrupt cluster" },
] as const;

/**
 * The longest outage was etcd's own refusal. While a fault makes it refuse writes, that explains what was broken, and
 * is no surprise.
 */
export const alarmRaised = ({ probe, slo, history }: Pick<Trouble, "probe" | "slo" | "history">): Cause | undefined => {
  const part = slo.part ?? { fromMs: 0, toMs: history.endMs };
  const [outage] = probe.streams.flatMap((stream) => outagesIn(stream, part)).sort((a, b) => b.lengthMs - a.lengthMs);
  const raised = alarms.find(({ message }) => outage?.why.includes(message));
  if (!outage || !raised) return undefined;
  const meant =
    raised.alarm === "NOSPACE"
      ? history.faults.find((fault) => fault.kind === "etcd-space" && isWithin(outage, fault))
      : undefined;
  if (meant && slo.verdict === "held") return undefined;
  return { code: "etcd-alarm", ...raised, ...(meant && { fault: meant.id }) };
};

/** Whether an outage began and ended with a fault: by its bounds it may have. */
function isWithin({ start, end }: Outage, { injectedMs, intentMs, undone }: FaultHistory): boolean {
  return (
    injectedMs !== null &&
    start.max >= intentMs &&
    (undone?.verified !== true || (end !== null && end.min <= undone.atMs))
  );
}

/** A machine runs with its disk, and etcd on it doesn't. */
export const memberDown: FindCause = (trouble) => {
  if (isOfMachines(trouble.probe.kind)) return undefined;
  const found = eachHeldUp(trouble, ({ news }) => {
    const last = news.findLast(({ facet }) => facet === "member");
    if (last?.state === "starting") return { what: "no answer" };
    return last?.state === "down" ? { what: String(last.detail?.["why"] ?? "no answer") } : undefined;
  });
  return found && { code: "member-down", ...found.who, why: found.what, keepsCrashing: found.missed.every(endsAgain) };
};

/** Whether its process was seen to start several times. */
function endsAgain({ news }: Missed): boolean {
  return news.filter(({ facet, state }) => facet === "member" && state === "starting").length > 1;
}

/** A member gave an answer that can't be. */
export const memberLied: FindCause = ({ slo, consistency }) => {
  if (slo.form !== "consistent") return undefined;
  const findings = consistency.find(({ probe }) => probe === slo.probe)?.findings ?? [];
  const blamed = findings.find(({ verdict, counterexample }) => verdict === "broken" && counterexample?.blamed)
    ?.counterexample?.blamed;
  return blamed && { code: "wrong-member", ...blamed };
};
