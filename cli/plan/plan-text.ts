// A plan as it is printed for people.
import { sentenceLines, tableLines } from "../../reports/terminal/columns.ts";
import { sparedByZone, zonesInWords } from "../../reports/words/spared.ts";
import { reachOf } from "../../reports/words/verdicts.ts";
import { faultTraits, listed, type Plan, type PlannedFault } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { ProbeTrial } from "../../runner/execution/index.ts";
import {
  linksInWords,
  describeSum,
  limitsInForce,
  toleranceInWords,
  type Prepared,
} from "../../runner/planning/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { addressLines, type ResolvedName } from "./addresses.ts";
import {
  abortLines,
  durationLine,
  earlyUndoLines,
  expectationLines,
  failoverLines,
  sloLines,
  undoLines,
  wallLines,
} from "./outline.ts";
import { warningsOf } from "./plan-json.ts";
import { trialLines } from "./probe-trials.ts";
import { visibleLines } from "../terminal/output.ts";

/** Limits that say nothing about a platform without etcd. */
const ofEtcd = new Set(["etcdMembersDown", "quorumLoss"]);

export function planText(
  scenario: Scenario,
  environment: Environment,
  {
    plan,
    refusals,
    expects = [],
    untried = [],
    observing = [],
    routes = [],
    writes = [],
    logins = [],
    damage = [],
    asks,
    addresses = [],
    probes = [],
    powers = [],
    lagMs,
    failovers,
    scenario: resolved = scenario,
    ...worth
  }: Pick<
    Prepared,
    | "plan"
    | "expects"
    | "untried"
    | "observing"
    | "routes"
    | "writes"
    | "logins"
    | "damage"
    | "warnings"
    | "unverified"
    | "lagMs"
    | "failovers"
  > & {
    /** Only whether there are any is shown. */
    readonly refusals: readonly unknown[];
    readonly addresses?: readonly ResolvedName[];
    readonly probes?: readonly ProbeTrial[];
    readonly scenario?: Scenario;
    readonly asks?: string | undefined;
    readonly powers?: readonly string[];
  },
  { seed, columns }: { readonly seed?: number | undefined; readonly columns: number | undefined },
): string {
  const { blastRadius: radius, quorum } = plan;
  const etcdDown = radius.etcdMembersDown > 0 ? [`etcd members down: ${radius.etcdMembersDown}`] : [];
  const limits = Object.entries(limitsInForce(scenario, environment))
    .filter(([key, limit]) => String(limit) !== "" && (environment.etcd !== undefined || !ofEtcd.has(key)))
    .map(([key, limit]) => `${key}: ${String(limit)}`);
  const facts = (all: Record<string, readonly string[]>): string[] =>
    Object.entries(all).flatMap(([what, texts]) =>
      texts.flatMap((says, index) => factLines(index === 0 ? what : "", says, columns)),
    );
  const lines = [
    ...sentenceLines(
      `${scenario.title} (${scenario.name}) in ${environment.name}${seed === undefined ? "" : `, seed ${seed}`}`,
      columns,
    ),
    "",
    ...(scenario.observe === undefined
      ? plan.faults.flatMap((fault) => faultLines(fault, columns))
      : [`no fault is injected: it measures what others do for ${formatDuration(scenario.observe)}`]),
    ...(plan.faults.filter(({ repeat }) => repeat).length > 1
      ? sentenceLines("the faults that repeat take turns, so only one of them is in force at a time", columns)
      : []),
    ...(plan.responses
      ? ["", "responses:", ...plan.responses.flatMap((response) => faultLines(response, columns))]
      : []),
    "",
    ...facts({
      "blast radius": [[reachOf(radius), ...zonesInWords(plan), ...etcdDown].join(" · ")],
      "may destroy": damage,
      "not hit": sparedByZone(plan, 12),
      "left out": (plan.skipped ?? []).map(({ id, why }) => `fault ${id}: ${why}`),
      quorum: quorum && etcdDown.length > 0 ? [quorumLine(quorum, plan)] : [],
      SLOs: [...sloLines(resolved), ...wallLines(environment)],
      failover: failoverLines(failovers),
      undo: undoLines(resolved, plan, environment),
      "early undo": earlyUndoLines(resolved, environment),
      abort: abortLines(resolved, plan),
      duration: [durationLine(resolved, plan, lagMs), ...plan.faults.flatMap((fault) => toleranceInWords(fault) ?? [])],
    }),
    "",
    ...facts({
      effect: linksInWords(plan),
      expected: expectationLines(expects),
      checks: asks === undefined ? [] : [asks],
      services: routes,
      addresses: addressLines(addresses, observing.length > 0),
      probes: trialLines(probes),
      writes,
      logins,
      observers: observing,
      limits: limits.length > 0 ? [limits.join(" · ")] : [],
      "not tried": untried,
    }),
    ...powers.flatMap((power) => factLines("rights", power, columns)),
    ...warningsOf(worth).flatMap((warning) => factLines("warning", warning, columns)),
    ...facts({ guard: refusals.length === 0 ? ["allows it, and will check again before each fault"] : [] }),
  ];
  return `${visibleLines(lines.join("\n"))}\n`;
}

function quorumLine(quorum: NonNullable<Plan["quorum"]>, { faults }: Plan): string {
  if (faults.every(({ kind }) => faultTraits(kind, {}).raisesAlarm))
    return "kept, but no member will take writes, so the guard counts them all as down";
  return `${quorum.holds ? "kept" : "LOST"}: ${describeSum(quorum)}`;
}

export function factLines(what: string, says: string, columns: number | undefined): string[] {
  return tableLines({ rows: [[what.padEnd(13), says]] }, columns).flat();
}

function verification(by: string | undefined, unobservable: string | undefined): string[] {
  if (unobservable === undefined) return by === undefined ? [] : [`its effect will be verified by ${by}`];
  const first = by === undefined ? "its effect can't be verified, so" : `its effect may be seen by ${by}; if not,`;
  return [`${first} the run is inconclusive unless a probe notices it: ${unobservable}`];
}

function faultLines(
  { id, kind, when, says, targets, verifiedBy, unobservable, repeat, rolling }: PlannedFault,
  columns: number | undefined,
): string[] {
  const rows = targets.map(
    ({ kind, name, id, machine, port, zone, namespace, workload, node, etcdMember, external }) => {
      const identity = port === undefined ? id : `${machine}, port ${port}`;
      const what =
        kind === "instance" || kind === "process"
          ? identity
          : [namespace, workload].filter(Boolean).join(" ") || (external?.noun ?? kind);
      return [
        name,
        kind === "instance" && id === name ? "machine" : what,
        [zone, node].filter(Boolean).join(", "),
        etcdMember === undefined ? "" : `etcd member ${etcdMember}`,
      ];
    },
  );
  const others = repeat?.candidates.filter(({ kind }) => kind === targets[0]?.kind).map(({ name }) => name) ?? [];
  const remarks = [
    ...(others.length > 1 ? [`that is its first repeat; later ones pick among ${listed(others, 3)}`] : []),
    ...(repeat || rolling
      ? [`before each ${repeat ? "repeat" : "target"}, firedrill waits until the platform has recovered`]
      : []),
    ...verification(verifiedBy, unobservable),
  ];
  const below = [
    ...remarks.flatMap((one) => sentenceLines(one, columns && columns - 4)),
    ...tableLines(
      {
        rows,
        spare: [
          [3, ""],
          [2, "in"],
        ],
      },
      columns && columns - 4,
    ).flat(),
  ];
  return [
    ...tableLines({ rows: [[when, `${id} (${kind}): ${says}`]] }, columns).flat(),
    ...below.map((line) => `    ${line}`),
  ];
}
