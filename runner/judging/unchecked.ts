/** What a run hit and nothing asked, so that its verdict says nothing about it. */
import { hasOwnHealthCheck, type Requirement } from "../journal/index.ts";
import { clientsOf, routeOf } from "../kinds/index.ts";
import type { CallersFacts } from "./facts/callers.ts";
import type { TargetFacts, Unchecked } from "./facts/targets.ts";
import type { SloFacts, VerdictFacts } from "./judged-run.ts";
import type { Unreached } from "./reach.ts";
import { isMeasured, type History } from "./run-history.ts";
import { planOf } from "./fault-times.ts";

export function uncheckedOf(
  history: History,
  slos: readonly SloFacts[],
  records: readonly TargetFacts[],
  callers: CallersFacts | undefined,
  unreached: Unreached | undefined,
): Pick<VerdictFacts, "notAsked" | "unchecked"> {
  const notAsked = notAskedOf(history, slos, records);
  // Older runs didn't record what was asked of a target.
  const back = records.filter(({ state, before }) => state === "back" && before.length > 0);
  const named = (is: (record: TargetFacts) => boolean): string[] => back.filter(is).map(({ name }) => name);
  const injected = history.faults.filter(({ injectedMs }) => injectedMs !== null);
  const planned = injected.flatMap((fault) => planOf(fault, history) ?? []);
  const knowsRoles = history.milestones.some(({ facet }) => facet === "holder");
  const untested = history.notes.flatMap(({ fact }) => (fact.code === "ways-untested" ? [fact] : []));
  // Several probes may have found the same.
  const ways = [...Map.groupBy(untested, ({ service, why }) => `${service} ${why}`).values()].map(
    (same): Unchecked => ({ ...same[0]!, code: "ways", names: [...new Set(same.flatMap(({ names }) => names))] }),
  );
  const all: Unchecked[] = [
    { code: "health", key: "healthChecks", names: named(lacksHealthCheck) },
    { code: "pods", key: "healthChecks", names: notAsked.pods },
    { code: "targets", key: "healthChecks", names: notAsked.targets },
    ...(["replicas", "controllers"] as const).map((code) => ({
      code,
      names: named(({ before }) => before.some((one) => one.code === "in-sync" && one.unchecked === code)),
    })),
    {
      code: "role",
      key: "roleLookups",
      names: named((one) => history.writes.size > 0 && !knowsRoles && has(one, "undo", "peers") && !has(one, "role")),
    },
    ...ways,
    ...history.notes.flatMap(({ fact }): Unchecked[] =>
      fact.code === "leaders-unchecked"
        ? [
            {
              code: "leader",
              names: fact.names,
              ...(fact.why === undefined ? { right: "list leases" } : { why: fact.why }),
            },
          ]
        : [],
    ),
    {
      code: "service",
      key: "probes",
      names: [
        ...named(({ kind }) => kind === "database" || kind === "cache" || kind === "task"),
        ...planned.flatMap(({ alsoHit = [] }) => alsoHit),
      ],
    },
    {
      code: "command",
      key: "hits",
      names: planned.flatMap(({ targets, undo }) =>
        targets.length === 0 && typeof undo?.["command"] === "string" ? [undo["command"]] : [],
      ),
    },
    { code: "reach", names: unreached?.isOpaque ? unreached.targets : [] },
    { code: "slos", names: unreached?.slos ?? [] },
  ];
  const unchecked = all.map((one) => ({ ...one, names: [...new Set(one.names)] }));
  return {
    notAsked,
    unchecked: [
      ...unchecked.filter(({ names }) => names.length > 0),
      ...untestedWays(history),
      ...(callers ? uncheckedCallers(callers) : []),
    ],
  };
}

/** The ways into a Service that no probe of the drill has asked. */
function untestedWays({ started }: History): Unchecked[] {
  const routes = Object.values(started.scenario.probes).flatMap((spec) => routeOf(spec) ?? []);
  return [...Map.groupBy(routes, ({ service }) => service)].flatMap(([service, all]) => {
    const asked = new Set(
      all.flatMap(({ ways }) => [
        ...(ways?.asked ?? []).map(({ name }) => name),
        ...(ways?.fromNodes ?? []).map(clientsOf),
      ]),
    );
    const untested = all.flatMap(({ ways }) => ways?.untested ?? []).filter(({ name }) => !asked.has(name));
    const distinct = [...Map.groupBy(untested, ({ name }) => name).values()].map(([first]) => first!);
    return [...Map.groupBy(distinct, ({ why }) => why)].map(([why, some]): Unchecked => ({
      code: "ways",
      names: some.map(({ name }) => name),
      service,
      why,
    }));
  });
}

function uncheckedCallers({ unread, calls }: CallersFacts): Unchecked[] {
  const failing = calls.flatMap(({ pod, verdict, finding }) => (verdict === "held" && finding ? pod : []));
  return [
    ...unread.map(({ reason, names, detail }) =>
      reason === "other-namespaces"
        ? { names: ["*"], right: detail }
        : { names, ...(reason === "forbidden" && { right: detail }) },
    ),
    ...(failing.length > 0 ? [{ names: [...new Set(failing)] }] : []),
  ].map((one) => ({ code: "callers", ...one }));
}

function has({ before }: TargetFacts, ...codes: Requirement["code"][]): boolean {
  return before.some(({ code }) => codes.includes(code));
}

/** An etcd member or a node speaks for its machine, unless that is known to run a database too. */
function lacksHealthCheck(record: TargetFacts): boolean {
  if (
    (record.kind !== "instance" && record.kind !== "process") ||
    hasOwnHealthCheck(record.before) ||
    has(record, "target-group")
  )
    return false;
  const isNode = has(record, "node", "workload") || record.before.some((one) => "nodes" in one && one.nodes);
  return !isNode && (has(record, "role") || !has(record, "member"));
}

/** Target groups have no namespace. */
function notAskedOf(
  { asked, faults }: History,
  slos: readonly SloFacts[],
  records: readonly TargetFacts[],
): VerdictFacts["notAsked"] {
  const all = slos.flatMap(({ probe }) =>
    (asked.get(probe) ?? []).filter(({ way, unchecked }) => way === undefined || unchecked !== undefined),
  );
  const named = (areTargets: boolean): string[] => [
    ...new Set(all.flatMap(({ namespace, workload }) => ((namespace === "") === areTargets ? [workload] : []))),
  ];
  // Of the many pods that go with a node, only those that an SLO is about are worth naming.
  const onPods = new Set(
    faults.flatMap((fault) =>
      !isMeasured(fault) && fault.targets.every(({ namespace }) => namespace) ? [fault.id] : [],
    ),
  );
  const reported = records
    .filter(({ fault, evidence }) => evidence === "reported" && onPods.has(fault))
    .flatMap(({ before }) => before.flatMap((one) => (one.code === "workload" && one.serving > 0 ? [one.name] : [])));
  const checked = records
    .filter((one) => has(one, "health-check") || hasOwnHealthCheck(one.before))
    .flatMap(({ before }) => before.flatMap((one) => (one.code === "workload" ? [one.name] : [])));
  const pods = [...new Set([...named(false), ...reported])].filter((name) => !checked.includes(name));
  return { pods, targets: named(true) };
}
