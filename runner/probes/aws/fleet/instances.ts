import type { Select } from "../../../../scenarios/select.ts";
import {
  ExpectedError,
  NothingSelected,
  shortName,
  type Answer,
  type Group,
  type Instance,
  type Target,
} from "../../../core/index.ts";
import {
  describeSelect,
  matchGroups,
  matchInstances,
  type HitTarget,
  type ProbeContext,
} from "../../../kinds/index.ts";
import { launchesFail, type Activity, type PlatformWatch } from "../../../platform/index.ts";
import { namesOf } from "../../counts.ts";

/**
 * The answer without what the faults have killed. While a kill call is in flight, its target may be healthy or gone, so
 * an answer that depends on it is unknown.
 *
 * @param judge the answer without these targets; fewer targets never make it worse
 */
export function withoutKilled(hit: readonly HitTarget[], judge: (killed: readonly Target[]) => Answer): Answer {
  const killed = hit.filter(({ survives }) => !survives);
  const answer = judge(killed);
  const sure = killed.filter(({ isUnsure }) => !isUnsure);
  if (answer.value !== "bad" || sure.length === killed.length) return answer;
  return judge(sure).value === "bad" ? answer : { value: "unknown", why: "a fault is being injected" };
}

export function requirePlatform({ name, platform, world }: ProbeContext): PlatformWatch {
  if (platform) return platform;
  throw ExpectedError.ofProbe(name, `environment ${world.environment.name} has no aws section, which this probe needs`);
}

export function requireGroups(groups: readonly Group[], select: Select, probe: string): void {
  if (matchGroups(groups, select).length > 0) return;
  const all = groups.map((group) => shortName(group.name));
  const reason = `select ${describeSelect(select)} matches none of the existing Auto Scaling Groups: ${namesOf(all) || "(none)"}`;
  throw NothingSelected.ofProbe(probe, reason);
}

/** The machines that match a selection. A pending one counts: it already has its rules, and may be reachable. */
export function machinesOf(instances: readonly Instance[], select: Select): Instance[] {
  const started = instances.map((one) => (one.state === "pending" ? { ...one, state: "running" } : one));
  return matchInstances({ instances: started }, select);
}

/** AWS reports who changed a size a few seconds later, if at all. */
const namedWithinMs = 10_000;

interface Size {
  /** Before the faults. */
  readonly first: number;
  wanted: number;
  /** The last size before a fault took something down. */
  beforeLoss: number;
  /** The size that a command of the drill set. */
  ours?: number | undefined;
  /** Its latest launch failed. */
  isFailing?: boolean;
  /** A change by someone else that has not been noted in the journal yet. */
  untold?: { readonly from: number; readonly sinceMs: number } | undefined;
}

/**
 * The expected sizes of Auto Scaling Groups: as before the faults, or as an autoscaler or a person has set them since,
 * which is noted in the journal. Changes made by a command of the drill don't count, and neither does a lower size
 * while the group's launches fail: that is an autoscaler giving up.
 */
export class GroupSizes {
  readonly #context: Pick<ProbeContext, "clock" | "note" | "inForce" | "hit">;
  readonly #sizes = new Map<string, Size>();

  constructor(context: Pick<ProbeContext, "clock" | "note" | "inForce" | "hit">) {
    this.#context = context;
  }

  saw(groups: readonly Group[], activities: readonly Activity[]): void {
    const { clock, inForce, hit } = this.#context;
    const hasLoss = hit().some(({ survives, silenced }) => !survives || silenced);
    const isOurs = inForce("command")?.some(({ toMs }) => toMs === Infinity) ?? false;
    for (const { name, desired } of groups) {
      const size = this.#sizes.get(name);
      if (!size) this.#sizes.set(name, { first: desired, wanted: desired, beforeLoss: desired });
      else if (desired === size.wanted) size.ours = undefined;
      else if (isOurs) size.ours = desired;
      else if (desired !== size.ours) {
        size.untold = { from: size.untold?.from ?? size.wanted, sinceMs: clock.now() };
        size.wanted = desired;
      }
      if (size && !hasLoss) size.beforeLoss = size.wanted;
      // In a large account, each poll lists the activities of one group.
      if (size && activities.some(({ group }) => group === name)) size.isFailing = launchesFail(name, activities);
      if (size?.untold) this.#tell(name, size, size.untold, activities);
    }
  }

  /** Notes the changes whose cause AWS has yet to report. */
  async close(): Promise<void> {
    for (const [name, size] of this.#sizes)
      if (size.untold) this.#tell(name, size, { ...size.untold, sinceMs: -Infinity }, []);
  }

  wanted({ name, desired }: Pick<Group, "name" | "desired">): number {
    const size = this.#sizes.get(name);
    return size ? wantedOf(size) : desired;
  }

  /** Without a scale-out that followed a loss: a group that is still growing has recovered, unless it can't launch. */
  required(group: Group): number {
    const size = this.#sizes.get(group.name);
    const isStuck = size?.isFailing || group.suspended.includes("Launch");
    return !size || isStuck ? this.wanted(group) : Math.min(size.beforeLoss, size.wanted);
  }

  /** By how much someone else has scaled the group down since before the faults. */
  fewer(group: string): number {
    const size = this.#sizes.get(group);
    return size ? Math.max(0, size.first - wantedOf(size)) : 0;
  }

  #tell(
    name: string,
    size: Size,
    { from, sinceMs }: NonNullable<Size["untold"]>,
    activities: readonly Activity[],
  ): void {
    const who = whoSet(
      size.wanted,
      activities.filter(({ group }) => group === name),
    );
    if (who === undefined && this.#context.clock.now() < sinceMs + namedWithinMs) return;
    size.untold = undefined;
    if (from === size.wanted) return;
    this.#context.note(
      `the desired capacity of ${shortName(name)} went from ${from} to ${size.wanted} (cause: ${who ?? "not reported by AWS"}); ${consequenceOf(size)}`,
    );
  }
}

function wantedOf({ first, wanted, isFailing }: Size): number {
  return isFailing ? Math.max(first, wanted) : wanted;
}

function consequenceOf(size: Size): string {
  if (wantedOf(size) !== size.wanted) return "that is no recovery, as its launches fail";
  return size.wanted > size.beforeLoss && !size.isFailing
    ? `it has refilled once it has ${size.beforeLoss} again`
    : "using the new value from now on";
}

/** In AWS's own words: `a monitor alarm … in state ALARM triggered policy …`. */
function whoSet(desired: number, activities: readonly Activity[]): string | undefined {
  const newestFirst = activities.toSorted((a, b) => b.startedAtMs - a.startedAtMs);
  const sentences = newestFirst.flatMap(({ cause }) => cause.split(/(?=\bAt \d{4}-)/).reverse());
  return sentences.flatMap((one) => {
    const [, who, to] = /^At \S+ (.+?) chang(?:ing|ed) the desired capacity from \d+ to (\d+)/.exec(one) ?? [];
    return who !== undefined && Number(to) === desired ? [who] : [];
  })[0];
}
