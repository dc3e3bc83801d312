import type { BalancerFleet } from "./load-balancing/node/settings.ts";
import type { Hypervisor, Timing } from "../hypervisor.ts";
import type { PolicyDocument } from "./iam/policy.ts";
import type { SabotageSwitches } from "./sabotage.ts";
import type { AclEntry, Instance, State } from "./state.ts";
import type { Timers } from "./timers.ts";

export interface Cloud {
  readonly region: string;
  readonly accountId: string;
  readonly timing: Timing;
  readonly slowLaunchExtraMs: number;
  /** How long an operating system may take to shut down before its power is cut; 0 when it is never asked. */
  readonly shutdownMs: number;
  readonly hypervisor: Hypervisor;
  readonly balancers: BalancerFleet;
  readonly sabotage: SabotageSwitches;
  /** By access key. One that has none may do everything. */
  readonly policies: ReadonlyMap<string, readonly PolicyDocument[]>;
  /**
   * By access key: the path and name of the role whose session it is, such as `teams/drills`. A key that isn't here is
   * a user's.
   */
  readonly roles: ReadonlyMap<string, string>;
  readonly state: State;
  readonly timers: Timers;
  /**
   * After sabotage, the rules that packets follow instead of the state: subnets' rules and instances' groups, by their
   * ids.
   */
  readonly held: {
    readonly borders: Map<string, readonly AclEntry[]>;
    readonly groups: Map<string, readonly string[]>;
  };
  /** Gives lists a stable order for pagination. */
  nextSequence(): number;
  instanceChanged(instance: Instance): void;
  trouble(what: string, error: unknown): void;
}

/** Who signed a call. The access key is the user's name. */
export interface Caller {
  readonly arn: string;
  readonly userId: string;
}

/** Work that no caller waits for; its failure is reported, never left unhandled. */
export function background(cloud: Cloud, what: string, work: () => Promise<void>): void {
  work().catch((error: unknown) => cloud.trouble(`${what} failed`, error));
}
