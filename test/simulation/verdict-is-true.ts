// Reads a verdict's text as a person would, and compares each claim with what the simulated platform knows.
import type { JudgedRun, VerdictFields } from "../../runner/judging/index.ts";
import { parseDuration } from "../../scenarios/duration.ts";
import type { Damage } from "./damage.ts";
import type { Lived } from "./live.ts";
import type { Span } from "./truth.ts";

/** Returns what was really the case, if that contradicts the line. */
type Check = (said: RegExpExecArray, lived: Lived) => string | false;

const duration = String.raw`\d[\d.]* (?:ms|s|min|h)\b(?: \d+ (?:s|min)\b)?`;
const pattern = (text: string): RegExp => new RegExp(text.replaceAll("<time>", duration));

export const claims: Record<string, readonly [field: keyof VerdictFields, says: RegExp, check: Check]> = {
  targets: ["fault", /^(?!.*was attempted).* UTC/, wereHit],
  start: ["fault", /^(?!.*was attempted).* UTC/, beganThen],
  duration: ["fault", pattern("for (at least )?(<time>), starting"), lastedThatLong],
  "early end": ["fault", pattern("(?:ended that|by itself|was undone) within (<time>)"), hadEndedByThen],
  "no undo": [
    "fault",
    /has not been undone/,
    (said, lived) => !damagesIn(said, lived).some(outlasts(lived)) && "none is in force",
  ],
  "failed requests": [
    "impact",
    /^(?:(\d+) of (\d+) requests|no request) failed(?: \((\d+) succeeded)?/,
    failedThatOften,
  ],
  recovered: [
    "recovery",
    pattern(
      "^(?:everything|(apart from .*, everything(?: else)?|everything else)) had recovered (?:at most )?(<time>) after",
    ),
    hadRecovered,
  ],
  "not recovered": ["recovery", /^not recovered/, hadNotRecovered],
  "served again": ["recovery", pattern("^users were served again for the last (<time>)"), wereServedThatLong],
  "until the undo": ["recovery", / when firedrill undid/, lastedUntilUndo],
  failover: [
    "recovery",
    pattern("^(\\S+) became the primary after (at most |at least )?(?:about )?(<time>)(?: to (<time>))?"),
    tookOver,
  ],
  "no failover": [
    "recovery",
    /^nobody else was seen to take over/,
    (_, { promotions, tookMs }) => promotions.some(({ atMs }) => atMs < tookMs - lagMs) && "one did",
  ],
  timeouts: ["cause", /^(\d+) requests? timed out/, happenedThatOften(/^$|timeout|no answer/)],
  refusals: ["cause", /^(\d+) connections? \w+ refused/, happenedThatOften(/refused/)],
  resets: ["cause", /^(\d+) requests? lost \w+ connection/, happenedThatOften(/reset|closed/)],
  statuses: ["cause", /answered HTTP \w+ to (\d+) request/, happenedThatOften(/^\d\w\w\b/)],
  alarm: [
    "cause",
    /NOSPACE/,
    (_, { damages }) => !damages.some(({ how }) => how === "out of space") && "etcd had space",
  ],
  "no replacement": ["cause", /no replacement (.*)/, wasSoAtEnd(/not replaced/)],
  "refused launch": ["cause", /could not launch a machine/, refusedLaunch],
  "no volume": ["cause", /volumes? of (.*) not attached/, wasSoAtEnd(/out of service/)],
  "kept pod": ["cause", /pods? (.*) (?:couldn't be deleted|had not ended)/, wasSoAtEnd(/shutting down/)],
  "stalled recovery": ["cause", /^the recovery of .* (?:never reached|stalled)/, hadNotRecovered],
  budget: [
    "cause",
    /(?:refused the eviction|eviction of .* refused)/,
    (_, { life }) => life.platform.cluster?.mayBeDown === undefined && "there is no budget",
  ],
};

export function verdictIsTrue(lived: Lived, run: JudgedRun | undefined): string[] {
  if (!run) return [];
  const { fields = {} } = run.verdict;
  const untrue = Object.entries(claims).flatMap(([name, [field, says, check]]) =>
    (fields[field] ?? []).flatMap((line) => {
      const said = says.exec(line);
      const truth = said && check(said, lived);
      return truth ? `${name}: it says “${line}”, and ${truth}` : [];
    }),
  );
  return [...untrue, ...leftOut(fields.fault ?? [], lived), ...passedOver(fields.recovery ?? [], lived)];
}

/** A verdict has two digits, and its times are cut to the second. */
const roundingOf = (ms: number): number => Math.max(2_000, ms / 10);
/** How long a platform takes to report a change, and a probe to see it. */
const lagMs = 5_000;
const dayMs = 86_400_000;

const msOf = (text: string): number => parseDuration(text.replace("min", "m").replaceAll(" ", ""))!;
const seconds = (ms: number): string => `${(ms / 1_000).toFixed(1)} s`;
const lengthOf = ({ fromMs, toMs }: Span): number => toMs - fromMs;
const outlasts =
  ({ tookMs }: Lived) =>
  ({ toMs }: Span): boolean =>
    toMs > tookMs;

/** Without those of the checks before the run, and of the recoveries after it. */
function damagesOf({ damages, tookMs }: Lived): Damage[] {
  return damages.filter(({ fromMs }) => fromMs >= 0 && fromMs <= tookMs);
}

const firstHitMs = (lived: Lived): number => Math.min(...damagesOf(lived).map(({ fromMs }) => fromMs));

/** The names of the simulated machines, nodes and pods end in a number. */
function namesIn(line: string): string[] {
  // A zone, or the node that a pod runs on, only says where a target is.
  const plain = line.replaceAll(/“.*?”|\(.*?\)|eu-west-\w+|(?<=pod \S+) on node \S+/g, "");
  return [...plain.matchAll(/\b[a-z][\w-]*-\w*\d\b|(?<=workload )[^\s,]+/g)].map(([name]) => name);
}

/** As in `4 of 9 etcd members`; 0 for a line that has names. */
function countIn(line: string): number {
  return Number(
    /(?<![(\w-])(\d+)(?: of \d+)? (?:etcd member|machine|node|pod|process|unit)/.exec(
      line.replaceAll(/\(.*?\)/g, ""),
    )?.[1] ?? 0,
  );
}

/** When a line's fault began at the earliest and at the latest, on the run's clock. */
function startIn(line: string, { beganAtMs }: Lived): Span {
  const [fromMs = 0, toMs = fromMs] = [...line.matchAll(/\d\d:\d\d:\d\d/g)].map(
    ([time]) => Date.parse(`1970-01-01T${time}Z`) - (beganAtMs % dayMs),
  );
  return { fromMs, toMs: toMs + roundingOf(0) + 1_000 };
}

/** What happened to a line's targets, or to the machines' groups, since its fault began; to any, if it names none. */
function damagesIn({ input: line }: RegExpExecArray, lived: Lived): Damage[] {
  const names = namesIn(line);
  const sinceMs = startIn(line, lived).fromMs - 1;
  return damagesOf(lived).filter(
    (one) => one.toMs >= sinceMs && (names.length === 0 || names.some((name) => isOf(one, name))),
  );
}

const isOf = ({ names }: Damage, name: string): boolean => names.includes(name) || names.includes(`group ${name}`);

function wereHit(said: RegExpExecArray, lived: Lived): string | false {
  const hit = damagesIn(said, lived);
  const missed = namesIn(said.input).filter((name) => !hit.some(({ names }) => names.includes(name)));
  if (missed.length > 0) return `${missed.join(", ")} was not hit`;
  const many = new Set(hit.map(({ names }) => names[0])).size;
  return many < countIn(said.input) && `only ${many} were hit`;
}

/** A line about a node or a workload stands for its pods too. */
function leftOut(lines: readonly string[], lived: Lived): string[] {
  const hit = damagesOf(lived);
  if (hit.length > 0 && lines.includes("no fault was injected"))
    return [`targets: it says that no fault was injected, and something was ${hit[0]!.how}`];
  const named = lines.flatMap(namesIn);
  const hasPods = !hit.some(({ of }) => of === "node" || of === "workload");
  const unnamed = new Set(
    hit
      .filter(
        ({ of, names }) => of !== "other" && (of !== "pod" || hasPods) && !names.some((name) => named.includes(name)),
      )
      .map(({ names }) => names.at(-1)),
  );
  return unnamed.size > lines.reduce((sum, line) => sum + countIn(line), 0)
    ? [`targets: it says “${lines.join("; ")}”, and leaves out ${[...unnamed].join(", ")}`]
    : [];
}

function passedOver(lines: readonly string[], lived: Lived): string[] {
  if (isDisturbed(lived) || lines.some((line) => /still be in force|^not restored/.test(line))) return [];
  return damagesOf(lived)
    .filter(outlasts(lived))
    .map(({ names, how }) => `left in force: ${names.join("/")} is ${how}, and it says “${lines.join("; ")}”`);
}

function beganThen({ input: line }: RegExpExecArray, lived: Lived): string | false {
  const { fromMs, toMs } = startIn(line, lived);
  const nextMs = Math.min(...damagesOf(lived).flatMap((one) => (one.fromMs >= fromMs - 1 ? one.fromMs : [])));
  return nextMs > toMs && `nothing was hit for another ${seconds(nextMs - toMs)}`;
}

function lastedThatLong(said: RegExpExecArray, lived: Lived): string | false {
  const [, isLeast, text] = said;
  const [saidMs, damages] = [msOf(text!), damagesIn(said, lived)];
  // A machine that is terminated while it is off or out of reach stays so.
  const staysOff = ({ how, names, toMs }: Damage): boolean =>
    /^(stopped|powered off|cut off|closed)$/.test(how) &&
    lived.ailments.some((one) => one.how === "not replaced" && one.names[0] === names[0] && one.fromMs === toMs);
  const fits = (one: Damage): boolean =>
    (lengthOf(one) >= saidMs - roundingOf(saidMs) || staysOff(one)) &&
    (isLeast !== undefined || lengthOf(one) <= saidMs + roundingOf(saidMs));
  const each = namesIn(said.input).map((name) => damages.filter((one) => isOf(one, name)));
  const wrong = [damages, ...each].find((some) => some.length > 0 && !some.some(fits));
  return (
    wrong !== undefined &&
    `it lasted ${[...new Set(wrong.map((one) => `${seconds(lengthOf(one))} (${one.how})`))].join(" or ")}`
  );
}

function hadEndedByThen(said: RegExpExecArray, lived: Lived): string | false {
  const shortestMs = Math.min(...damagesIn(said, lived).map(lengthOf));
  return shortestMs > msOf(said[1]!) && `it lasted ${seconds(shortestMs)}`;
}

/** A request that had no answer when the harness stalled or died is neither good nor bad. */
function failedThatOften([, failed = "0", all, good]: RegExpExecArray, lived: Lived): string | false {
  const { requests, life, ending, tookMs, scenario } = lived;
  // Only then all requests are the probe's.
  if (
    Object.values(scenario.probes).filter(({ kind }) => kind === "http" || kind === "turned-away").length !== 1 ||
    requests.length === 0
  )
    return false;
  const bad = requests.filter(({ outcome }) => outcome !== "ok");
  const isWatched =
    ending.how === "ended" && life.accidents.every(({ what }) => !["stalled", "asleep", "disk full"].includes(what));
  const sinceMs = firstHitMs(lived);
  const surely = bad.filter(({ fromMs, toMs }) => isWatched && fromMs > sinceMs && toMs < tookMs - lagMs).length;
  if (Number(failed) < surely || Number(failed) > bad.length) return `${surely} to ${bad.length} failed`;
  const succeeded = Number(good ?? Number(all ?? 0) - Number(failed));
  return succeeded > requests.length - bad.length && `only ${requests.length - bad.length} succeeded`;
}

function happenedThatOften(failure: RegExp): Check {
  return ([, times], { requests }) => {
    const real = requests.filter(({ outcome = "" }) => failure.test(outcome)).length;
    return requests.length > 0 && Number(times) > real && `that happened ${real} times`;
  };
}

/** Others cause these at any time, and a verdict is about what the faults did. */
const isDisturbed = ({ life }: Lived): boolean =>
  life.accidents.some(({ what }) => ["machine lost", "pod lost", "edited"].includes(what));

function hadRecovered([, isPartial, text]: RegExpExecArray, lived: Lived): string | false {
  const [sinceMs, { ailments, pauses, truths, tookMs }] = [firstHitMs(lived), lived];
  // A process that others suspend meanwhile stays suspended.
  const damages = damagesOf(lived).filter(({ how }) => !isPartial && !(how === "suspended" && isDisturbed(lived)));
  const effects = [
    ...(isPartial ? [] : ailments.filter(({ of }) => of !== "pod")),
    ...pauses.map((span) => ({ ...span, names: ["etcd"], how: "refusing writes" })),
    ...[...truths].flatMap(([name, { fails }]) =>
      isPartial ? [] : fails.map((span) => ({ ...span, names: [name], how: "failing" })),
    ),
  ];
  const left = [...damages, ...(isDisturbed(lived) ? [] : effects)].find(
    ({ fromMs, toMs }) => fromMs >= sinceMs && fromMs < tookMs && toMs > sinceMs + msOf(text!) + 1,
  );
  return (
    left !== undefined &&
    `${left.names.join("/")} was ${left.how} from ${seconds(left.fromMs - sinceMs)} to ${seconds(left.toMs - sinceMs)}`
  );
}

function troublesOf({ ailments, pauses, lags, truths, events }: Lived): Span[] {
  const underWay = [...events.values()].map(({ sentMs, storedMs }) => ({
    fromMs: sentMs,
    toMs: Math.max(...[...storedMs.values()].flat()),
  }));
  const heldUp = underWay.filter((span) => lengthOf(span) > lagMs);
  return [...heldUp, ...ailments, ...pauses, ...lags, ...[...truths.values()].flatMap(({ mayFail }) => mayFail)];
}

/** From when on a platform's state may be what the run saw last. */
function lastLookMs({ tookMs, life }: Lived): number {
  return tookMs - lagMs - (life.platform.late?.ms ?? 0);
}

function hadNotRecovered({ input: line }: RegExpExecArray, lived: Lived): string | false {
  const { tookMs, late, scenario, ailments } = lived;
  // A replacement has its predecessor's name, but a machine that was meant to survive is lost all the same.
  const [, lost] = /machine (\S+) is terminated/.exec(line) ?? [];
  if (ailments.some(({ names, how }) => how === "not replaced" && names[0] === lost)) return false;
  const lastMs = Math.max(
    ...[...damagesOf(lived), ...troublesOf(lived)].flatMap(({ fromMs, toMs }) => (fromMs <= tookMs ? toMs : [])),
  );
  const isWell = lastMs < lastLookMs(lived) - scenario.recovery.stableFor && !late?.pending.length;
  return (
    isWell && (lastMs === -Infinity ? "nothing was ever wrong" : `all had been well for ${seconds(tookMs - lastMs)}`)
  );
}

function wasSoAtEnd(how: RegExp): Check {
  return ([, who], lived) => {
    const isSo = (name: string): boolean =>
      lived.ailments.some((one) => one.names.includes(name) && how.test(one.how) && one.toMs >= lastLookMs(lived));
    const others = namesIn(who!).filter((name) => !isSo(name));
    return others.length > 0 && `that is not so for ${others.join(", ")}`;
  };
}

function refusedLaunch(_said: RegExpExecArray, lived: Lived): string | false {
  const isBlocked = damagesOf(lived).some(({ how }) => how === "unable to launch");
  return !isBlocked && !lived.life.platform.sabotage?.includes("no-replacement") && "nothing hindered launches";
}

function wereServedThatLong([, text]: RegExpExecArray, { requests }: Lived): string | false {
  const lastMs = Math.max(...requests.map(({ fromMs }) => fromMs));
  // The last requests may have been sent after the last result that was recorded.
  const failed = requests.find(
    ({ outcome, fromMs }) =>
      outcome !== "ok" && fromMs > lastMs - msOf(text!) + roundingOf(0) && fromMs < lastMs - lagMs,
  );
  return failed !== undefined && `a request failed ${seconds(lastMs - failed.fromMs)} before the last one`;
}

function lastedUntilUndo(_said: RegExpExecArray, lived: Lived): string | false {
  const failed = lived.requests.filter(({ outcome }) => outcome !== "ok");
  const outages = [...troublesOf(lived), ...failed, ...(lived.late ? damagesOf(lived) : [])];
  const isCovered = ({ toMs: undoneMs }: Damage): boolean =>
    outages.some(({ fromMs, toMs }) => fromMs <= undoneMs && toMs >= Math.min(undoneMs, lived.tookMs) - roundingOf(0));
  return (
    !damagesOf(lived).some((one) => !/killed|terminated|rebooted|restarted/.test(one.how) && isCovered(one)) &&
    "it had ended before any undo"
  );
}

function tookOver([, name, bound, from, to = from]: RegExpExecArray, lived: Lived): string | false {
  const promotion = lived.promotions.find((one) => one.name === name);
  if (!promotion) return "it never did";
  const afterMs = promotion.atMs - firstHitMs(lived);
  const [leastMs, mostMs] = [bound === "at most " ? 0 : msOf(from!), bound === "at least " ? Infinity : msOf(to!)];
  return (
    (afterMs < leastMs - roundingOf(leastMs) || afterMs > mostMs + roundingOf(mostMs)) &&
    `that was after ${seconds(afterMs)}`
  );
}
