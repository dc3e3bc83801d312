import { shortName, withDeadline, type Group } from "../../../core/index.ts";
import type { ProbeContext } from "../../../kinds/index.ts";
import { isDenied, isNotServed, membersThere, type PlatformView, type PlatformWatch } from "../../../platform/index.ts";
import { followsPods, isRetired } from "../../../targets/index.ts";

type Context = Pick<ProbeContext, "world" | "clock" | "note">;

interface Reading {
  readonly askedMs: number;
  /** By instance id. */
  readonly states: ReadonlyMap<string, string>;
}

/** A member that doesn't serve, or with `isStale` didn't when its target group was last read. */
export interface Unhealthy {
  readonly id: string;
  readonly targetGroup: string;
  readonly askedMs: number;
  readonly isStale: boolean;
}

const readWithinMs = 10_000;
/** How often a target group is read once its new members are healthy. */
const recheckMs = 10_000;

const shared = new WeakMap<PlatformWatch, MemberHealth>();

/**
 * Which new or restarted members of Auto Scaling Groups aren't healthy in their target groups. A group with EC2 health
 * checks doesn't notice. All probes of a run share one call per poll, as load balancers allow few.
 */
export class MemberHealth {
  readonly #context: Context;
  /** By group, then by target group: how many members weren't healthy at the start, as standbys aren't. */
  readonly #standbys = new Map<string, Map<string, number>>();
  /** The members that have been in service since the start. */
  readonly #veterans = new Set<string>();
  readonly #readings = new Map<string, Reading>();
  readonly #updates = new WeakMap<PlatformView, Promise<void>>();

  private constructor(context: Context) {
    this.#context = context;
  }

  /** @throws if a target group can't be read, unless that isn't allowed, which is noted */
  static async of(groups: readonly Group[], platform: PlatformWatch, context: Context): Promise<MemberHealth> {
    const health = shared.get(platform) ?? new MemberHealth(context);
    shared.set(platform, health);
    for (const group of groups) await health.#add(group, platform.latest()!);
    return health;
  }

  /** Reads the target group that is most overdue. @throws what AWS answers */
  update(view: PlatformView): Promise<void> {
    const update = this.#updates.get(view) ?? this.#update(view);
    this.#updates.set(view, update);
    return update;
  }

  unhealthy(group: Group, view: PlatformView): Unhealthy[] {
    return this.#targetGroupsOf(group).flatMap((arn) => this.#unhealthyIn(arn, group, view));
  }

  async #add(group: Group, view: PlatformView): Promise<void> {
    if (!group.targetGroups || this.#standbys.has(group.name)) return;
    const standbys = new Map<string, number>();
    this.#standbys.set(group.name, standbys);
    const ids = idsOf(group, view);
    for (const id of ids) this.#veterans.add(id);
    try {
      for (const arn of group.targetGroups) {
        const { states } = await this.#read(arn);
        const own = ids.map((id) => states.get(id));
        if (own.includes("healthy")) standbys.set(arn, own.filter((state) => state === "unhealthy").length);
      }
    } catch (error) {
      if (!isDenied(error) && !isNotServed(error)) throw error;
      this.#context.note(
        `new members of ${shortName(group.name)} count once they are InService, as elasticloadbalancing:DescribeTargetHealth is not allowed`,
      );
    }
  }

  async #update(view: PlatformView): Promise<void> {
    const groups = view.groups.filter(({ name }) => this.#standbys.has(name));
    const there = new Set(groups.flatMap((group) => idsOf(group, view)));
    for (const id of this.#veterans) if (!there.has(id)) this.#veterans.delete(id);
    const askedMs = (arn: string): number => this.#readings.get(arn)!.askedMs;
    // A restarted member's earlier health says nothing.
    for (const [arn, { states }] of this.#readings)
      this.#readings.set(arn, { askedMs: askedMs(arn), states: new Map([...states].filter(([id]) => there.has(id))) });
    const [due] = groups
      .filter((group) => idsOf(group, view).some((id) => !this.#veterans.has(id)))
      .flatMap((group) =>
        this.#targetGroupsOf(group).filter(
          (arn) => askedMs(arn) + recheckMs < view.seenMs || this.#unhealthyIn(arn, group, view).length > 0,
        ),
      )
      .sort((a, b) => askedMs(a) - askedMs(b));
    if (due !== undefined) await this.#read(due);
  }

  async #read(arn: string): Promise<Reading> {
    const { world, clock } = this.#context;
    const askedMs = clock.now();
    const client = await world.loadBalancing();
    const targets = await withDeadline(clock, readWithinMs, "a target group", (signal) => client.targets(arn, signal));
    const states = targets.map(
      (one) => [one.id, followsPods(one) || isRetired(targets) ? "healthy" : one.state] as const,
    );
    const reading = { askedMs, states: new Map(states) };
    if (askedMs >= (this.#readings.get(arn)?.askedMs ?? -Infinity)) this.#readings.set(arn, reading);
    return reading;
  }

  #targetGroupsOf({ name, targetGroups = [] }: Group): string[] {
    return targetGroups.filter((arn) => this.#standbys.get(name)?.has(arn));
  }

  #unhealthyIn(arn: string, group: Group, view: PlatformView): Unhealthy[] {
    const { states, askedMs } = this.#readings.get(arn)!;
    const failing = idsOf(group, view).filter((id) => states.get(id) !== "healthy");
    return failing
      .filter((id) => !this.#veterans.has(id))
      .slice(0, Math.max(0, failing.length - this.#standbys.get(group.name)!.get(arn)!))
      .map((id) => ({ id, targetGroup: arn.split("/")[1] ?? arn, askedMs, isStale: askedMs < view.askedMs }));
  }
}

function idsOf(group: Group, view: PlatformView): string[] {
  return membersThere(group, view).map(({ instanceId }) => instanceId);
}
