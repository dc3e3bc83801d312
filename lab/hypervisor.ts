/**
 * `lab/aws/` decides when an instance starts or dies; a hypervisor makes that happen with real namespaces and
 * processes. Ids are AWS ids.
 */
export interface MachineSpec {
  readonly instanceId: string;
  readonly zone: string;
  readonly subnetId: string;
  /** The private IPv4 address chosen by EC2 from the subnet. */
  readonly address: string;
  readonly instanceType: string;
  readonly name: string | undefined;
  readonly tags: Readonly<Record<string, string>>;
  /** The decoded user data: a shell script, run as the machine's first process. */
  readonly userData: string;
}

export interface MachineExit {
  readonly instanceId: string;
  readonly reason: string;
}

export interface PacketRule {
  /** An IANA protocol number, such as 6 for TCP; undefined is any protocol. */
  readonly protocol: number | undefined;
  /** The other end: CIDRs and addresses of which one has to match. Empty matches nobody. */
  readonly peers: readonly string[];
  /** Destination ports; undefined is any. */
  readonly ports: { readonly from: number; readonly to: number } | undefined;
  /** ICMP's type and code; undefined is any. */
  readonly icmp: { readonly type: number | undefined; readonly code: number | undefined } | undefined;
}

/** The border of one subnet: the first rule that matches a packet decides, and what none matches is dropped. */
export interface SubnetBorder {
  readonly zone: string;
  readonly cidr: string;
  readonly ingress: readonly (PacketRule & { readonly allow: boolean })[];
  readonly egress: readonly (PacketRule & { readonly allow: boolean })[];
}

/** What may begin a connection to and from these addresses. Rules only allow; an address may be in several groups. */
export interface AddressGroup {
  readonly id: string;
  readonly addresses: readonly string[];
  readonly ingress: readonly PacketRule[];
  readonly egress: readonly PacketRule[];
}

export interface NetworkRules {
  /** Network ACLs, stateless: each packet is judged by itself, even on established connections. */
  readonly borders: readonly SubnetBorder[];
  /** Security groups, stateful: only a connection's beginning is judged. */
  readonly groups: readonly AddressGroup[];
  /** The addresses that are subject to security groups: what no group of theirs allows is dropped. */
  readonly guarded: readonly string[];
}

export interface Hypervisor {
  /** Plugs the machine in and starts its user data. Resolves when the first process runs; rejects when it can't. */
  start(machine: MachineSpec): Promise<void>;
  /**
   * Asks the machine's operating system to shut down: SIGTERM to everything that runs in it. Resolves when all of it
   * has ended, or on timeout; what is left then is for {@link Hypervisor.kill}.
   */
  shutDown(instanceId: string, withinMs: number): Promise<void>;
  /**
   * SIGKILL to everything that runs in the machine, its network gone. Resolves when nothing of it is left. Idempotent.
   */
  kill(instanceId: string): Promise<void>;
  onExit(listener: (exit: MachineExit) => void): void;
  createVolume(volumeId: string): Promise<void>;
  deleteVolume(volumeId: string): Promise<void>;
  /** The volume appears as `device` (`/dev/xvdf`) in the machine; mounting it is the machine's own business. */
  attachVolume(volumeId: string, instanceId: string, device: string): Promise<void>;
  /**
   * Removes the device and its mounts, and kills any process with open files on it, as a bus error would. Idempotent,
   * and works on a dead machine.
   */
  detachVolume(volumeId: string, instanceId: string): Promise<void>;
  /** Whether the machine has mounted the volume: its kernel then holds on to it unless it is pulled out by force. */
  isVolumeMounted(volumeId: string, instanceId: string): Promise<boolean>;
  /** Erases the volume. No running machine may have it. */
  eraseVolume(volumeId: string): Promise<void>;
  /** Restores the volume from its saved copy, if there is one. It must not be attached. */
  restoreVolume(volumeId: string): Promise<void>;
  /** Replaces the machine's secondary addresses, which are lost with it. Does nothing if it isn't running. */
  routeAddresses(instanceId: string, addresses: readonly string[]): Promise<void>;
  /** Replaces all rules atomically. When many updates come together, the last one wins. */
  applyNetwork(rules: NetworkRules): Promise<void>;
  /** Runs a script like an agent that fetches it from AWS; undefined if the machine couldn't reach AWS in time. */
  run(
    instanceId: string,
    script: string,
    withinMs: number,
  ): Promise<{ readonly exitCode: number; readonly output: string } | undefined>;
}

export interface Timing {
  readonly name: "fast" | "aws";
  /** From TerminateInstances to `terminated`: the processes are dead at once, the state follows. */
  readonly terminateMs: number;
  readonly groupPeriodMs: number;
  /** From a launch activity's start to `running`. */
  readonly launchMs: number;
  /** From `running` to the first line of user data. */
  readonly bootMs: number;
  readonly attachMs: number;
  readonly detachMs: number;
}
