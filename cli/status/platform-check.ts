// A record says what was true when it was written. These checks ask the platform what is true now.
import { hostname } from "node:os";
import { statusWords } from "../../reports/words/status.ts";
import type { Broken } from "../../runner/campaigns/index.ts";
import { advice, messageOf, realClock, startTimeOf, withDeadline, type UndoRecord } from "../../runner/core/index.ts";
import { platformDifference, type Environment } from "../../runner/environment/index.ts";
import { checkRecordedFault, loadKinds } from "../../runner/kinds/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { findCopy, findMarks, type LeftRun, type MarkedFault } from "../../runner/recovery/index.ts";
import { leftObservers, nameOf } from "../../runner/undoing/index.ts";
import { steppedInto } from "../inside.ts";
import { withWorld } from "../platform/connect.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { recordedEnvironment } from "../recover/recorded-environment.ts";
import { journalNotOurs } from "../recover/recover.ts";
import { wasStartedHere } from "../recover/vet-journal.ts";
import { requireMayRun } from "../trust/may-run.ts";

const checkTimeoutMs = 30_000;

export interface PlatformSearch {
  /** Omitted if no platform was searched. */
  readonly environment?: Environment;
  /** Under any environment's name. */
  readonly marked: readonly MarkedFault[];
  /** With `mark`, it is the mark of a fault. */
  readonly broken: readonly (Broken & { readonly mark?: MarkedFault })[];
  /** The parts that could not be searched. */
  readonly unknown: readonly string[];
  /** The parts that the search leaves out on purpose. */
  readonly notChecked: readonly string[];
}

/**
 * What `firedrill recover --sweep` would find.
 * @param underWay live runs and campaigns, whose tags are not leftovers
 * @param holders the runs behind the lock, whose tags count under any environment's name
 */
export function searchPlatform(
  environment: Environment,
  underWay: readonly string[],
  holders: readonly string[] = [],
): Promise<PlatformSearch> {
  return withWorld(environment, async (world) => {
    const { faults, elsewhere, unseen, only, skipped = [], forbidden } = await findMarks(world);
    const ours = [...faults, ...elsewhere.filter(({ run }) => holders.includes(run))];
    const observers = await leftObservers(world);
    const isLeft = ({ run }: { readonly run: string }): boolean => !underWay.includes(run);
    return {
      environment,
      marked: [...faults, ...elsewhere],
      broken: [
        ...ours.filter(isLeft).map((mark) => ({ what: statusWords.tagsLeft(mark, mark.things.map(nameOf)), mark })),
        ...observers.left.filter(isLeft).map((one) => ({ what: statusWords.observersLeft(one) })),
      ].map((found) => ({ ...found, todo: advice("recover --sweep") })),
      unknown: [...unseen, ...observers.unseen].map(statusWords.notSearched),
      notChecked: [
        ...(only ? [statusWords.otherNamespaces(only)] : []),
        ...(forbidden ? [statusWords.forbidden(forbidden)] : []),
        ...skipped.map(statusWords.skipped),
      ],
    };
  });
}

/** Whether the run was in a lab on this machine that has ended since. Nothing is left of a lab's faults then. */
export function hasEndedLab({ started: { environment, by } }: LeftRun): boolean {
  const { enter } = environment;
  return !!enter && by?.host === hostname() && !steppedInto() && startTimeOf(enter.pid) !== enter.startTime;
}

/** One sentence for each fault that the run's journal has as not undone: what the platform says, or why it wasn't asked. */
export async function checkOpenFaults(run: LeftRun, search: PlatformSearch): Promise<string[]> {
  const { started, open, folder } = run;
  const isSearched =
    search.environment !== undefined && platformDifference(search.environment, started.environment) === undefined;
  // A check is given what the journal says, and anybody's journal may have come with a checkout.
  const isOwn = journalNotOurs(folder) === undefined && (await wasStartedHere(run));
  const { faults } = await loadKinds();
  const check = async ({ id, kind, record }: LeftRun["open"][number]): Promise<string> => {
    const fault = Object.hasOwn(faults, kind) ? faults[kind] : undefined;
    if (!fault) return statusWords.unchecked(id, "plugin");
    if (!fault.isUntagged) {
      if (!isSearched) return statusWords.unchecked(id, "platform");
      if (search.marked.some((one) => one.run === started.run && one.fault === id)) return statusWords.stillMarked(id);
      return search.unknown.length > 0 ? statusWords.unchecked(id, "partly") : statusWords.unmarked(id);
    }
    if (!isOwn) return statusWords.unchecked(id, "foreign");
    const names = { id: started.run, drill: started.scenario.name };
    const observe = (world: World, undo: UndoRecord) =>
      withDeadline(realClock, fault.timeouts?.checkMs ?? checkTimeoutMs, "its check", (signal) =>
        checkRecordedFault(fault, undo, { world, clock: realClock, run: names, signal }),
      );
    try {
      const environment = (await ownEnvironment(folder)) ?? (isSearched ? search.environment : undefined);
      if (!environment) return statusWords.unchecked(id, "platform");
      const checks = await withWorld(environment, (world) => observe(world, record));
      if (checks.length === 0) return statusWords.unchecked(id, "no-check");
      const inForce = checks.find(({ took, inForce = took }) => inForce);
      return statusWords.checked(id, inForce !== undefined, (inForce ?? checks[0]!).says);
    } catch (error) {
      return statusWords.checkFailed(id, messageOf(error));
    }
  };
  return Promise.all(open.map(check));
}

/** The environment that a run began with: a check that was edited since may look at something else. */
async function ownEnvironment(folder: string): Promise<Environment | undefined> {
  const source = steppedInto() === undefined ? recordedEnvironment(folder) : undefined;
  const chosen = source && (await chooseEnvironment(source, "undo"));
  if (!chosen || chosen.environment.enter) return undefined;
  await requireMayRun({ ...chosen, record: findCopy(folder, process.env)?.folder ?? folder });
  return chosen.environment;
}
