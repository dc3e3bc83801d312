import { callFailures, measuresRequests, statusOfFailure, type Remedy } from "../core/index.ts";
import { failuresOf, mostFailed } from "../platform/index.ts";
import type { CallersFacts } from "./facts/callers.ts";
import { injectionsOf } from "./fault-times.ts";
import type { SloFacts } from "./judged-run.ts";
import type { History } from "./run-history.ts";

/** What a broken run showed. */
interface Evidence {
  readonly symptom: Remedy["symptom"];
  /** How most of the failed requests failed; undefined if that wasn't recorded. */
  readonly failure?: string | undefined;
  /** The service was down, or a pod is known to be the cause: no retry setting explains that. */
  readonly isBeyondRetries?: boolean;
  /** The errors began when a new pod joined the Service, and not when an old one stopped. */
  readonly isOfNewPod?: boolean;
  /** Requests were still failing when the fault was undone. */
  readonly isUntilUndo?: boolean;
}

/** A proxy's retries take little more than a second. */
const beyondRetriesMs = 5_000;

/** The remedies of the injected faults that fit what broke. */
export function remediesOf(history: History, slos: readonly SloFacts[], callers?: CallersFacts): Remedy[] {
  const { plan, faults, notes } = history;
  const seen = slos.filter(({ verdict }) => verdict === "broken").flatMap((slo) => evidenceOf(slo, history) ?? []);
  if (notes.some(({ fact }) => fact.code === "no-proxy")) seen.push({ symptom: "no-proxy" });
  // A remedy for what a fault does is none for other failures, such as 403s under a delay.
  for (const { verdict, finding } of callers?.calls ?? [])
    if (verdict === "broken" && finding?.code === "over-limit")
      seen.push({ symptom: "failed-requests", failure: mostFailed(finding.failed) });
  const fitting = (plan?.faults ?? [])
    .filter(({ id }) => injectionsOf(id, faults).some(({ injectedMs }) => injectedMs !== null))
    .flatMap(({ remedies = [] }) => remedies)
    // With several faults, the timing of the failures may be that of another one.
    .filter(({ timing }) => timing === undefined || plan?.faults.length === 1)
    .filter((remedy) => seen.some((evidence) => fits(remedy, evidence)));
  return [...new Map(fitting.map((remedy) => [remedy.command ?? remedy.change, remedy])).values()];
}

function fits({ symptom, retries, timing }: Remedy, { failure, isBeyondRetries, ...seen }: Evidence): boolean {
  if (symptom !== seen.symptom || (retries && isBeyondRetries)) return false;
  if (timing === "brief" && (isBeyondRetries || seen.isOfNewPod)) return false;
  if (timing === "until-undo" && !seen.isUntilUndo) return false;
  if (symptom !== "failed-requests") return true;
  const { http = Infinity, httpClass } = statusOfFailure(failure);
  // A service that answers, but not as expected, is not missing.
  if (!retries) return http >= 500 && failure !== "wrong answer";
  // A caller in between may report a timeout as a server error.
  const isTimeout = failure === callFailures.timeout || failure === callFailures.noResponse;
  return httpClass === 5 || (retries === "slow" && isTimeout);
}

function evidenceOf({ form, probe: name, causedBy, untilUndo }: SloFacts, { probes }: History): Evidence | undefined {
  const probe = probes.find((one) => one.name === name);
  if (probe?.traits.recoverySteps !== undefined) return { symptom: "not-ready" };
  // An alert, a metric or a command says nothing about how requests fared.
  if (!probe || !(probe.traits.countsRequests || measuresRequests(probe.traits))) return undefined;
  if (form === "latency") return { symptom: "slow-requests" };
  const windows = probe.streams.flatMap(({ requests }) => requests?.windows ?? []).filter(({ endMs }) => endMs >= 0);
  const wasDown = probe.streams.some(({ outages }) =>
    outages.some(({ partial, start, lengthMs }) => !partial && start.max >= 0 && lengthMs >= beyondRetriesMs),
  );
  return {
    symptom: "failed-requests",
    failure: mostFailed(failuresOf(windows)),
    isOfNewPod: causedBy?.code === "new-pod-suspected",
    isUntilUndo: untilUndo !== undefined,
    isBeyondRetries: wasDown || ["pod-waits", "pod-not-created", "pod-fails"].includes(causedBy?.code ?? ""),
  };
}
