import { count, listed, time, truncated } from "../../runner/core/index.ts";
import type { ProbeTrial, TrialAnswer } from "../../runner/execution/index.ts";

/** A probe may have a stream for each of a thousand nodes. */
const maxStreams = 5;

/** By what the system, TLS or the server said, which is the same for every kind of probe. The first match counts. */
const remedies: readonly (readonly [RegExp, string])[] = [
  [/ECONNREFUSED|^refused|connection refused/, "check the port, and that the service is running"],
  [/ENOTFOUND|EAI_AGAIN|NXDOMAIN|^dns\b|no address/, "check the name, and that this machine can resolve it"],
  [
    /certificate required|bad certificate/i,
    "give a client certificate for this host under credentials in the environment file",
  ],
  [/self.signed|unable to (verify|get local issuer)/i, "give the server's CA in the environment file"],
  [/altnames/, "use a name that the server's certificate has"],
  [/^tls\b|wrong version number/, "check that the port speaks TLS, and that its certificate is valid"],
  [/(^|HTTP )40[13]\b|UNAUTHENTICATED/, "check this host's credentials in the environment file"],
  [
    /E(HOST|NET)UNREACH|ETIMEDOUT|^unreachable|no answer within/,
    "check that this machine can reach it, and how long it takes to answer",
  ],
];

function withRemedy(answer: TrialAnswer, timeoutMs: number): TrialAnswer & { readonly remedy?: string | undefined } {
  const { value, why = "", tookMs = 0 } = answer;
  if (value === "good")
    return tookMs > timeoutMs
      ? { ...answer, remedy: `if it is always this slow, raise its timeout of ${time(timeoutMs)}` }
      : answer;
  // A probe that knows the remedy gives it after a semicolon, following anything that it quotes.
  const own = /^(.*?); ([^”]+)$/s.exec(why);
  if (own) return { ...answer, why: own[1]!, remedy: own[2] };
  return { ...answer, remedy: remedies.find(([pattern]) => pattern.test(why))?.[1] };
}

/** The `probes` of `plan --json`. */
export function withRemedies(trials: readonly ProbeTrial[]): object[] {
  return trials.map(({ probe, kind, addresses, ...trial }) => ({
    probe,
    kind,
    address: addresses.length > 0 ? addresses.join(", ") : undefined,
    ...trial,
    answers: trial.answers.map((answer) => withRemedy(answer, trial.timeoutMs)),
  }));
}

export function trialLines(trials: readonly ProbeTrial[]): string[] {
  const hasFailed = trials.some(({ answers }) => answers.some(({ value }) => value !== "good"));
  return [
    ...trials.flatMap(linesOf),
    ...(hasFailed ? ["tried from this machine; a run injects no fault until every probe is good where it runs"] : []),
  ];
}

function linesOf({
  probe,
  addresses,
  timeoutMs,
  skipped,
  sideEffect = "creates test data, which it removes again",
  answers,
}: ProbeTrial): string[] {
  const at = addresses.length === 0 ? "" : ` (${listed(addresses, 1)})`;
  if (skipped) {
    const why = {
      writes: `it ${sideEffect}`,
      observers: "it runs in observers",
      refused: "the drill is refused",
      unapproved: "it logs in, and the plan is not approved yet",
    };
    return [`${probe}: not tried, as ${why[skipped]}`];
  }
  if (answers.length === 0) return [`${probe}${at}: nothing to check before the fault`];
  const worstFirst = answers.toSorted((a, b) => Number(a.value === "good") - Number(b.value === "good"));
  const rest = worstFirst.slice(maxStreams);
  const good = rest.filter(({ value }) => value === "good").length;
  return [
    ...worstFirst.slice(0, maxStreams).map((answer) => `${answer.stream}${at}: ${answerText(answer, timeoutMs)}`),
    ...(rest.length > 0 ? [`${probe}: ${count(rest.length, "more answer")}, ${good} good`] : []),
  ];
}

function answerText(answer: TrialAnswer, timeoutMs: number): string {
  const { value, why, detail = {}, tookMs = 0, dataAgeMs, lagMs, remedy } = withRemedy(answer, timeoutMs);
  const oneLine = (text: string): string => truncated(text.replace(/\s+/g, " ").trim(), 400);
  const details = Object.entries(detail).map(([key, one]) => oneLine(`${key}: ${String(one)}`));
  return [
    `${value === "good" ? `good in ${time(tookMs)}` : value.toUpperCase()}${why ? `: ${oneLine(why)}` : ""}${details.length > 0 ? ` (${details.join(", ")})` : ""}`,
    dataAgeMs !== undefined && `its data is ${time(dataAgeMs)} old`,
    lagMs !== undefined && `it lags by up to ${time(lagMs)}`,
    remedy && oneLine(remedy),
  ]
    .filter(Boolean)
    .join("; ");
}
