/** From a platform to the cells of its survey, and from those to a suite. Only reads. */
import { suggest, suggestOne } from "../../../../scenarios/nearest.ts";
import { ExpectedError, forEachConcurrently, realClock, uniqueName, type Clock } from "../../../core/index.ts";
import type { World } from "../../../platform/index.ts";
import { withDependencies } from "../dependencies/plan.ts";
import type { FailureId, PlannedCell, SkipReason, SuiteEntry, SurveyOptions, SurveyPlan } from "../result.ts";
import { isZoneRun } from "../zone-cells.ts";
import { entryUrlsOf } from "./entry-urls.ts";
import { findEtcd, findGroups } from "./machines.ts";
import type { CellCheck } from "./obstacles.ts";
import { readSurveyed, type Platform } from "./read.ts";
import { idFrom, type Candidate, type DraftCell, type Row } from "./row.ts";
import { isExempt, parseOverrides, settingsOf } from "./settings.ts";
import { orphanedAutoscalersOf, withSurgeOnRequest } from "./surge.ts";
import { findWorkloads } from "./workloads.ts";
import { withOutageCell, withZoneOutage, type ZoneOptions } from "./zone-outage.ts";

const mildestFirst: readonly FailureId[] = [
  "evicted",
  "rollout",
  "pod-killed",
  "pod-frozen",
  "machine-lost",
  "member-lost",
  "leader-lost",
  "zone-lost",
  "zone-outage",
];

interface PlanOptions extends SurveyOptions, Pick<ZoneOptions, "isForSuite"> {
  readonly clock?: Clock;
  readonly signal?: AbortSignal | undefined;
  /** Without it, a run may still refuse a cell. */
  readonly check?: CellCheck | undefined;
}

const maxConcurrentChecks = 16;

/**
 * Finds the services, and decides for each failure whether it runs.
 *
 * @throws ExpectedError if the platform can't be read, or an option names something that isn't there
 */
export async function planSurvey(world: World, options: PlanOptions = {}): Promise<SurveyPlan> {
  const { namespaces, clock = realClock, signal } = options;
  const platform = await readSurveyed(world, [...new Set(namespaces)], clock, signal);
  return withZoneOutage(await planOn(world, platform, options), world, platform, { ...options, clock });
}

export async function planOn(world: World, platform: Platform, options: PlanOptions): Promise<SurveyPlan> {
  const candidates = byId([...findEtcd(platform), ...findWorkloads(platform), ...findGroups(platform)]);
  const ids = [...candidates.keys()].sort();
  const overrides = parseOverrides(options.set ?? {}, ids);
  const standard = await Promise.all(
    ids.map(async (id) => {
      const candidate = candidates.get(id)!;
      const { settings, problem } = settingsOf(id, candidate, overrides);
      return { ...withSurgeOnRequest(await candidate.plan(id, settings), options.only ?? [], ids), problem };
    }),
  );
  const found = options.dependencies ? await withDependencies(standard, world, platform, options) : undefined;
  const rows = (found?.rows ?? standard).map((row) => withOutageCell(row));
  const isSelected = selectionOf(options.only ?? [], rows);
  const shown = rows.filter((row) => row.cells.some((cell) => isSelected(row, cell)));
  const failures = [...mildestFirst, "surge" as const].filter((failure) =>
    shown.some((row) => row.cells.some((cell) => cell.failure === failure && isSelected(row, cell))),
  );
  const entryIds = new Set<string>();
  const entryUrls = entryUrlsOf(platform.environment);
  const common = { "entry-urls": entryUrls.map(({ name }) => name).join(",") || undefined };
  // Restarts come last, since the kubelet delays each further one.
  const ofDependencies = (["running", "starting"] as const).flatMap((when) => {
    const losing = shown.flatMap((row) => row.cells.filter(({ losesDependency }) => losesDependency?.when === when));
    return [...new Set(losing.map(({ failure }) => failure))].sort((a, b) => a.localeCompare(b));
  });
  // After a surge, pods go away for minutes, which another cell would take for its own doing.
  const inOrder = [...failures, ...ofDependencies].sort((a, b) => Number(a === "surge") - Number(b === "surge"));
  const drafts = inOrder.flatMap((failure) =>
    shown.flatMap((row) => row.cells.filter((draft) => draft.failure === failure).map((draft) => ({ row, draft }))),
  );
  const planned = drafts.map(({ row, draft }) => {
    const id = `${row.service.id}/${draft.failure}`;
    const skipped = isSelected(row, draft) ? whySkipped(draft, row, options) : ({ code: "not-selected" } as const);
    const obstacles = [draft.excluded, draft.obstacle].filter((one) => one !== undefined);
    const entry = skipped ? undefined : entryOf(id, { ...draft, set: { ...draft.set, ...common } }, entryIds);
    return { id, row, draft, skipped, entry, obstacles, warnings: draft.warning === undefined ? [] : [draft.warning] };
  });
  const { check, signal } = options;
  const toCheck = check ? planned.filter(({ entry, obstacles }) => entry && obstacles.every(canBeLifted)) : [];
  const errors = await forEachConcurrently(toCheck, maxConcurrentChecks, async (cell) => {
    signal?.throwIfAborted();
    const { obstacles, warnings } = await check!(cell.entry!, cell.obstacles);
    Object.assign(cell, { obstacles: [...cell.obstacles, ...obstacles], warnings: [...cell.warnings, ...warnings] });
  });
  if (errors.length > 0) throw errors[0];
  const cells = planned.map(
    ({ id, row, draft, skipped, entry, obstacles: [obstacle, ...more], warnings }): PlannedCell => {
      const { failure, losesDependency, forecast, estimatedMs } = draft;
      const { id: service, replicas } = row.service;
      const cell = {
        id,
        service,
        failure,
        ...(losesDependency && { losesDependency }),
        ...(replicas > 0 && row.ready >= replicas && forecast && { forecast }),
      };
      if (skipped) return { ...cell, skipped };
      if (!obstacle) return { ...cell, entry: entry!, estimatedMs, ...(warnings.length > 0 && { warnings }) };
      const moreObstacles = canBeLifted(obstacle) || obstacle.code === "refused" ? more : [];
      return {
        ...cell,
        skipped: forecast && !draft.excluded ? { code: "forecast-down", obstacle } : obstacle,
        ...(moreObstacles.length > 0 && { moreObstacles }),
      };
    },
  );
  return {
    environment: platform.environment.name,
    namespaces: platform.namespaces,
    services: shown.map(({ service }) => service),
    failures,
    cells,
    estimatedMs: cells.reduce((sum, { estimatedMs = 0 }) => sum + estimatedMs, 0),
    unread: platform.unread,
    ...orphanedAutoscalersOf(platform),
    ...(entryUrls.length > 0 && { entryUrls }),
    ...(platform.unreadRoutes && { unreadRoutes: platform.unreadRoutes }),
    ...(found && {
      dependencySearch: {
        ...found.search,
        candidates: found.search.candidates.filter((one) => shown.some(({ service }) => service.id === one.service)),
      },
    }),
  };
}

/** Why a cell isn't even tried, whatever its obstacles. */
function whySkipped(
  { failure, excluded, forecast, warning }: DraftCell,
  { service: { settings, replicas }, ready, problem }: Row,
  { includeOutages }: SurveyOptions,
): SkipReason | undefined {
  if (isExempt(settings, failure)) return { code: "exempt" };
  if (problem !== undefined) return { code: "refused", detail: problem };
  if (replicas === 0) return { code: "scaled-to-zero" };
  if (ready < replicas) return { code: "unhealthy", ready, desired: replicas };
  if (includeOutages) return undefined;
  if (forecast) return excluded ?? { code: "forecast-down" };
  if (warning === undefined) return undefined;
  return excluded ?? { code: "not-applicable", detail: `${warning}; add --include-outages to try it` };
}

/** With any other obstacle, the cell's drill couldn't even be planned. */
const canBeLifted = ({ code }: SkipReason): boolean => code === "not-opted-in" || code === "over-limits";

/** Each gets its shortest name that means nothing else, not even a failure. */
function byId(candidates: readonly Candidate[]): Map<string, Candidate> {
  const uses = Map.groupBy([...mildestFirst, ...candidates.flatMap(({ names }) => names)], (name) => name);
  const taken = new Set<string>();
  return new Map(
    candidates.map((one) => [
      uniqueName(one.names.find((name) => uses.get(name)!.length === 1) ?? one.names.at(-1)!, taken),
      one,
    ]),
  );
}

function entryOf(cell: string, { drill, set, undoEarly }: DraftCell, taken: Set<string>): SuiteEntry {
  return {
    id: uniqueName(idFrom(cell), taken),
    drill,
    set: Object.fromEntries(Object.entries(set).filter(([, value]) => value !== undefined)) as SuiteEntry["set"],
    ...(undoEarly === false && { undoEarly }),
  };
}

function selectionOf(only: readonly string[], rows: readonly Row[]): (row: Row, cell: DraftCell) => boolean {
  const namesOf = ({ service: { id } }: Row, { failure, losesDependency }: DraftCell): string[] => [
    id,
    ...[failure, ...(losesDependency ? ["dependencies"] : [])].flatMap((one) => [one, `${id}/${one}`]),
  ];
  const unknown = only.find((word) => !rows.some((row) => row.cells.some((cell) => namesOf(row, cell).includes(word))));
  if (unknown === undefined)
    return (row, cell) => only.length === 0 || namesOf(row, cell).some((name) => only.includes(name));
  const [first = "", second = ""] = unknown.split("/");
  if ((second || first) === "dependencies")
    throw new ExpectedError(
      `--only is "${unknown}", but no dependency was found; add --dependencies, and name any that it misses with --set SERVICE.dependencies=NAME`,
    );
  const failuresIn = ({ cells }: Row): string[] => cells.map(({ failure }) => failure);
  const row = rows.find(({ service }) => service.id === first);
  const known = [...rows.map(({ service }) => service.id), ...new Set(rows.flatMap(failuresIn))];
  const hint = row ? suggestOne(second, failuresIn(row)) : suggest(first, known, "services and failures");
  throw new ExpectedError(`--only is "${unknown}", which matches no cell; ${hint}`);
}

/** The cells that run, as the content of a suite's file. */
export function suiteOfSurvey({ environment, cells }: SurveyPlan) {
  return {
    name: "survey",
    title: `What the services of ${environment} survive`,
    drills: cells.filter((cell) => !isZoneRun(cell)).flatMap(({ entry }) => entry ?? []),
  };
}
