import type { Clock } from "../../../runner/core/clock.ts";
import type { FakeInstance } from "../../runner/faults/aws/fake-account.ts";
import type { FakeAws } from "../../runner/faults/aws/fake-aws.ts";
import type { Happenings } from "../happenings.ts";
import { note, type Span } from "../truth.ts";
import { workerRole } from "../workers.ts";
import { SimulatedDatabase, type DrawnDatabase, type Reach } from "./database.ts";
import { OldPods, type DrawnShutdown } from "./old-pods.ts";

/** What goes on after a platform looks recovered, and what delays a fault. */
export interface DrawnLateEffects {
  readonly shutdown?: DrawnShutdown;
  /** It runs on the workers. */
  readonly database?: DrawnDatabase;
  /** The workers are in a target group. How long one takes to serve there once it is up again; may be infinite. */
  readonly servesAfterMs?: number;
  /** How long each command or script takes to inject its fault, in turn. */
  readonly injectionsMs?: readonly number[];
}

/** The truth about a life's late effects. */
export interface LateTruth {
  /** What was still in motion when the run ended. */
  readonly pending: readonly string[];
  /** The rest is read once the platform is at rest. */
  readonly lostWrites: number;
  readonly failovers: number;
  /** When each worker was down or cut off. */
  readonly absences: ReadonlyMap<string, readonly Span[]>;
}

interface LateInput {
  readonly aws: FakeAws;
  readonly clock: Clock;
  readonly happenings: Happenings;
  /** Whether a machine has booted, runs its service, and takes connections. */
  isUp(id: string): boolean;
  tell(what: string): void;
}

const targetGroup = "arn:aws:elasticloadbalancing:eu-west-1:123456789012:targetgroup/workers/1";
const balancer = "arn:aws:elasticloadbalancing:eu-west-1:123456789012:loadbalancer/app/workers/1";

export class LateEffects {
  readonly drawn: DrawnLateEffects;
  readonly oldPods: OldPods | undefined;
  readonly database: SimulatedDatabase | undefined;
  /** When each worker was down or cut off, by its short name. */
  readonly absences = new Map<string, Span[]>();
  readonly #input: LateInput;

  constructor(drawn: DrawnLateEffects, input: LateInput) {
    this.drawn = drawn;
    this.#input = input;
    const names = this.#workers().map(nameOf);
    for (const name of names) this.absences.set(name, []);
    this.oldPods = drawn.shutdown && new OldPods(drawn.shutdown, { ...input, fake: input.aws.kubernetes });
    this.database =
      drawn.database &&
      new SimulatedDatabase(drawn.database, { ...input, names, reachOf: (name) => this.#reachOf(name) });
    if (drawn.servesAfterMs !== undefined) this.#addTargetGroup();
  }

  react(): void {
    for (const [name, spans] of this.absences)
      note(spans, this.#reachOf(name) !== "connected", this.#input.clock.now());
    this.database?.react();
  }

  /** What keeps the platform from being at rest, in words. */
  pending(): string[] {
    const targets = this.drawn.servesAfterMs === undefined ? [] : [...this.absences.keys()];
    return [
      ...(this.oldPods?.pending() ?? []),
      ...(this.database?.pending() ?? []),
      ...targets.filter((name) => !this.#serves(name)).map((name) => `${name} doesn't serve in its target group`),
    ];
  }

  workerAt(address: string): string | undefined {
    const worker = this.#workers().find((one) => one.address === address);
    return worker && nameOf(worker);
  }

  #workers(): FakeInstance[] {
    return [...this.#input.aws.instances.values()].filter(
      ({ state, tags }) => state !== "terminated" && tags["role"] === workerRole,
    );
  }

  #reachOf(name: string): Reach {
    const { aws } = this.#input;
    const id = this.#workers().find((one) => nameOf(one) === name)?.id;
    if (id === undefined || !this.#input.isUp(id) || aws.commands.off.has(id)) return "down";
    return aws.machines.isChanged(id) ? "cut off" : "connected";
  }

  #serves(name: string): boolean {
    const last = this.absences.get(name)!.at(-1);
    return !last || last.toMs + this.drawn.servesAfterMs! <= this.#input.clock.now();
  }

  #addTargetGroup(): void {
    const { aws } = this.#input;
    const zones = [...new Set(this.#workers().map(({ zone }) => zone))];
    const common = { name: "workers", attributes: {} };
    const targets = () =>
      this.#workers().map((one) => ({ id: one.id, state: this.#serves(nameOf(one)) ? "healthy" : "unhealthy" }));
    aws.balancers.push({ ...common, arn: balancer, dnsName: "workers.example.com", type: "application", zones });
    aws.targetGroups.push({
      ...common,
      arn: targetGroup,
      targetType: "instance",
      balancers: [balancer],
      get targets() {
        return targets();
      },
    });
    for (const group of aws.groups.values())
      if (group.tags["role"] === workerRole) Object.assign(group, { targetGroups: [targetGroup] });
  }
}

function nameOf({ name }: FakeInstance): string {
  return name.split(".")[0]!;
}
