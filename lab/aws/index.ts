import type { IncomingMessage, ServerResponse } from "node:http";
import type { BalancerFleet } from "./load-balancing/node/settings.ts";
import type { Hypervisor, Timing } from "../hypervisor.ts";
import { newAccess } from "./access.ts";
import { followInstance } from "./autoscaling/members.ts";
import { createCallLog, type Call } from "./calls.ts";
import type { Cloud } from "./cloud.ts";
import { createTrail } from "./cloudtrail/trail.ts";
import { machineExited } from "./ec2/lifecycle.ts";
import { beginAttach } from "./ec2/attachments.ts";
import { networkFollows } from "./ec2/enforcement.ts";
import type { PolicyDocument } from "./iam/policy.ts";
import { createNetwork, type PeerVpc } from "./ec2/vpc.ts";
import { addressesOf, followBalancers, noFleet } from "./load-balancing/follow.ts";
import { noBalancing } from "./load-balancing/state.ts";
import {
  createPlatformBalancer,
  createPlatformGroup,
  createPlatformSecurityGroup,
  createPlatformVolume,
  type PlatformBalancer,
  type PlatformGroup,
  type PlatformSecurityGroup,
  type PlatformVolume,
} from "./platform.ts";
import { normalForm, snapshot, type Json } from "./snapshot.ts";
import { createReplica, type Lag } from "./replica.ts";
import { missing, restore, takeBaseline, type Baseline } from "./reset.ts";
import type { SabotageSwitches } from "./sabotage.ts";
import { createHandler } from "./server.ts";
import type { Instance, InstanceState } from "./state.ts";
import { statusOf, type AwsStatus } from "./status.ts";
import { createTimers } from "./timers.ts";
import { slowLaunchExtraMs } from "./timing.ts";
import { noWaf } from "./waf/state.ts";

export { sabotageAmounts, type Sabotage } from "./sabotage.ts";
export { lags, profiles, shutdownMs } from "./timing.ts";
export type { PolicyDocument } from "./iam/policy.ts";
export type { AwsStatus, Call, Json, PlatformBalancer, PlatformGroup, PlatformSecurityGroup, PlatformVolume };

export interface InstanceChange {
  readonly instanceId: string;
  readonly name: string | undefined;
  readonly address: string;
  readonly zone: string;
  readonly state: InstanceState;
  readonly tags: Readonly<Record<string, string>>;
}

export interface AwsOptions {
  readonly hypervisor: Hypervisor;
  /** Runs the nodes of load balancers; without it, they only exist in the API. */
  readonly balancers?: BalancerFleet;
  readonly timing: Timing;
  readonly region: string;
  readonly accountId: string;
  readonly sabotage: SabotageSwitches;
  readonly policies?: ReadonlyMap<string, readonly PolicyDocument[]>;
  readonly roles?: ReadonlyMap<string, string>;
  /** Called at each change of state, including `pending`; the DNS follows this. */
  readonly onInstanceChange?: (change: InstanceChange) => void;
  readonly onTrouble?: (what: string, error: unknown) => void;
  /** What `slow-replacement` adds to a group's launch; 30 s when not given. */
  readonly slowLaunchExtraMs?: number;
  /** Gets a CloudTrail record for each call that changed something. */
  readonly trailFile?: string;
  /** Whether the VPC has IPv6, and an IPv6-only subnet. It carries no packets: it only exists in the API. */
  readonly ipv6?: boolean;
  readonly peers?: readonly PeerVpc[];
  /** The time allowed for an orderly shutdown; without it, the power is cut. */
  readonly shutdownMs?: number;
  /** Skips all launch, boot and attach delays until the platform is ready: nobody looks before then. */
  readonly isBuiltAtOnce?: boolean;
  /** How long changes stay invisible once the platform is ready; no lag by default. */
  readonly lag?: Lag;
}

export interface Aws {
  handle(request: IncomingMessage, response: ServerResponse): void;
  /** Resolves with the volume's id once it is available. */
  createVolume(volume: PlatformVolume): Promise<string>;
  attachVolume(volumeId: string, instanceId: string, device: string): void;
  /** Resolves with the group's id. */
  createSecurityGroup(group: PlatformSecurityGroup): Promise<string>;
  createGroup(group: PlatformGroup): void;
  /** Resolves with the ARN of its target group, which is still empty. */
  createBalancer(balancer: PlatformBalancer): Promise<string>;
  /** By its DNS name or its own name; undefined if there is no such load balancer. */
  balancerAddresses(name: string): string[] | undefined;
  /** Saves the current state as the healthy baseline; call it when everything is set up. */
  markWhole(): void;
  /**
   * Restores network rules, sizes, tags, launch templates and suspended processes to {@link markWhole}, drops history,
   * and leaves the rest to the groups. Does nothing before `markWhole`.
   */
  reset(): void;
  catchUp(): void;
  missing(): string[];
  status(): AwsStatus;
  snapshot(): Json;
  /** The snapshot without what changes when an instance is replaced. */
  normalForm(): Json;
  calls(): Call[];
  callCounts(): Record<string, number>;
  /** Cancels all pending work. Running machines are not touched. */
  close(): void;
}

export function createAws(options: AwsOptions): Aws {
  const { hypervisor, region } = options;
  let sequence = 0;
  let whole: Baseline | undefined;
  const atOnce = { ...options.timing, launchMs: 0, bootMs: 0, attachMs: 0 };
  const cloud: Cloud = {
    region,
    accountId: options.accountId,
    get timing() {
      return options.isBuiltAtOnce && !whole ? atOnce : options.timing;
    },
    slowLaunchExtraMs: options.slowLaunchExtraMs ?? slowLaunchExtraMs,
    shutdownMs: options.shutdownMs ?? 0,
    hypervisor,
    balancers: options.balancers ?? noFleet,
    sabotage: options.sabotage,
    policies: options.policies ?? new Map(),
    roles: options.roles ?? new Map(),
    state: {
      ...createNetwork(region, options.ipv6 ?? false, options.peers),
      instances: new Map(),
      interfaces: new Map(),
      volumes: new Map(),
      launchTemplates: new Map(),
      groups: new Map(),
      balancing: noBalancing(),
      waf: noWaf(),
      access: newAccess(),
    },
    held: { borders: new Map(), groups: new Map() },
    timers: createTimers((error) => cloud.trouble("a transition failed", error)),
    nextSequence: () => ++sequence,
    instanceChanged(instance) {
      followInstance(cloud, instance);
      try {
        options.onInstanceChange?.(changeOf(instance));
      } catch (error) {
        cloud.trouble(`a listener failed on ${instance.id} becoming ${instance.state}`, error);
      }
    },
    trouble: options.onTrouble ?? ((what, error) => process.emitWarning(`${what}: ${String(error)}`)),
  };
  hypervisor.onExit((exit) => machineExited(cloud, exit.instanceId));
  networkFollows(cloud);
  followBalancers(cloud);
  const calls = createCallLog();
  const replica = createReplica(cloud, options.lag);

  return {
    handle: createHandler(cloud, calls, createTrail(cloud, options.trailFile), replica),
    createVolume: (volume) => createPlatformVolume(cloud, volume),
    attachVolume: (volumeId, instanceId, device) =>
      void beginAttach(cloud, cloud.state.volumes.get(volumeId)!, cloud.state.instances.get(instanceId)!, device),
    createSecurityGroup: (group) => createPlatformSecurityGroup(cloud, group),
    createGroup: (group) => createPlatformGroup(cloud, group),
    createBalancer: (balancer) => createPlatformBalancer(cloud, balancer),
    balancerAddresses(name) {
      const found = [...cloud.state.balancing.balancers.values()].find(
        (one) => one.name === name || one.dnsName.toLowerCase() === name,
      );
      return found && addressesOf(cloud, found);
    },
    markWhole() {
      whole = takeBaseline(cloud);
      replica.begin();
    },
    reset() {
      if (whole) restore(cloud, whole);
      replica.catchUp();
    },
    catchUp: () => replica.catchUp(),
    missing: () => (whole ? missing(cloud, whole) : []),
    status: () => statusOf(cloud),
    snapshot: () => snapshot(cloud),
    normalForm: () => normalForm(cloud),
    calls: () => calls.list(),
    callCounts: () => calls.counts(),
    close: () => cloud.timers.close(),
  };
}

function changeOf(instance: Instance): InstanceChange {
  const { id: instanceId, address, zone, state, tags } = instance;
  return { instanceId, name: tags.get("Name"), address, zone, state, tags: Object.fromEntries(tags) };
}
