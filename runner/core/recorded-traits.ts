import type { FaultTraits, KindTraits, ProbeTraits } from "./traits.ts";

/** A run's first entry, or its facts. */
interface Recorded {
  readonly kinds?: KindTraits | undefined;
}

/** The traits that a kind of probe had in a run; empty if it declared none. */
export function probeTraits(kind: string, { kinds }: Recorded = {}): ProbeTraits {
  return lookUp(kinds?.probes, kind) ?? lookUp(legacy.probes, kind) ?? {};
}

/** The traits that a kind of fault had in a run; empty if it declared none. */
export function faultTraits(kind: string, { kinds }: Recorded): FaultTraits {
  return lookUp(kinds?.faults, kind) ?? lookUp(legacy.faults, kind) ?? {};
}

/** Whether a probe sends requests, writes or events as users do, rather than reading a state. */
export function measuresRequests({ wording, sendsRequests, isSecurityCheck }: ProbeTraits): boolean {
  return sendsRequests ?? (wording?.fine !== undefined && !isSecurityCheck);
}

function lookUp<T>(table: Readonly<Record<string, T>> | undefined, kind: string): T | undefined {
  return table && Object.hasOwn(table, kind) ? table[kind] : undefined;
}

/** For journals that record no traits. Frozen: a change would alter their reports, and a new kind has no such journals. */
const legacy: KindTraits = {
  probes: {
    "asg-capacity": {
      wording: { failed: "groups were below capacity", still: "groups were still below capacity" },
      layer: "machines",
      recoverySteps: ["new instance running"],
    },
    "audit-trail": {
      wording: {
        failed: "changes were missing from the audit log",
        still: "changes were still missing from the audit log",
      },
    },
    cloudwatch: { provesEffect: true },
    "consumer-lag": {
      wording: { failed: "consumers were behind", still: "consumers were still behind" },
      provesEffect: true,
    },
    datadog: { provesEffect: true },
    endpoints: {
      wording: { failed: "Services were short of endpoints", still: "Services were still short of endpoints" },
    },
    "etcd-consistency": { layer: "etcd" },
    "etcd-durability": {
      wording: {
        failed: "acknowledged etcd writes were missing",
        still: "acknowledged etcd writes were still missing",
      },
      layer: "etcd",
      needsMajority: true,
      provesDurability: true,
    },
    "etcd-hash": {
      wording: { failed: "etcd's members held different data", still: "etcd's members still held different data" },
      layer: "etcd",
    },
    "etcd-members": {
      wording: { failed: "members were down", still: "not every etcd member had rejoined" },
      layer: "etcd",
      recoverySteps: ["member caught up"],
      countsMembers: true,
    },
    "etcd-quorum": {
      wording: { failed: "etcd was without a quorum", still: "etcd was still without a quorum" },
      layer: "etcd",
      needsMajority: true,
    },
    "etcd-reachable": {
      wording: { failed: "members were unreachable", still: "members were still unreachable" },
      layer: "etcd",
    },
    "etcd-write": {
      wording: {
        failed: "etcd writes failed",
        stalled: "etcd writes stalled",
        still: "etcd writes were still failing",
        fine: "no etcd write failed",
      },
      layer: "etcd",
      needsMajority: true,
      measuresEtcdWrites: true,
    },
    events: {
      wording: {
        failed: "events were held up",
        still: "events were still held up",
        stalled: "events were held up",
        fine: "events kept flowing",
      },
    },
    http: {
      wording: {
        failed: "requests failed",
        stalled: "requests stalled",
        still: "requests were still failing",
        fine: "no request failed",
      },
      countsRequests: true,
    },
    "instances-running": {
      wording: { failed: "machines were missing", still: "machines were still missing" },
      layer: "machines",
      recoverySteps: ["new instance running", "machine running again"],
    },
    "kube-api": {
      wording: {
        failed: "the API was down",
        still: "the API was still down",
        stalled: "the API stalled",
        fine: "the API stayed up",
      },
      layer: "api-server",
      needsMajority: true,
    },
    "nodes-ready": {
      wording: { failed: "nodes were missing", still: "nodes were still missing" },
      layer: "nodes",
      recoverySteps: ["node ready"],
    },
    "pods-gone": {
      wording: { failed: "pods were stuck terminating", still: "pods were still stuck terminating" },
      waitsForDeletion: true,
    },
    "pods-ready": {
      wording: { failed: "pods were not ready", still: "pods were still not ready" },
      recoverySteps: ["ready"],
    },
    "policy-unchanged": {
      wording: {
        failed: "access rules were different from before",
        still: "access rules were still different from before",
      },
      isSecurityCheck: true,
    },
    prometheus: { provesEffect: true },
    separated: {
      wording: {
        failed: "connections got through",
        still: "connections still got through",
        fine: "no forbidden connection got through",
      },
      isSecurityCheck: true,
      detectsBreaches: true,
    },
    "targets-healthy": {
      wording: {
        failed: "target groups were short of healthy targets",
        still: "target groups were still short of healthy targets",
      },
    },
    "turned-away": {
      wording: {
        failed: "the firewall handled requests wrongly",
        still: "the firewall still handled requests wrongly",
      },
    },
    "volumes-attached": {
      wording: { failed: "volumes were detached", still: "volumes were still detached" },
      layer: "volumes",
    },
    "workload-available": {
      wording: { failed: "replicas were unavailable", still: "replicas were still unavailable" },
      recoverySteps: ["ready"],
    },
  },
  faults: {
    "asg-launch-failure": { wording: { clause: "instance launches were blocked" } },
    "asg-suspend": { wording: { clause: "Auto Scaling processes were suspended" } },
    "chaos-mesh": { wording: { clause: "Chaos Mesh disrupted {targets}" } },
    "clock-skew": { wording: { clause: "{targets} had {its clock|their clocks} skewed" } },
    "container-signal": { wording: { clause: "a signal was sent to {targets}", lastingParticiple: "frozen" } },
    "cpu-pressure": { wording: { participle: "starved of CPU" } },
    "cpu-throttle": { wording: { clause: "{targets} had {its|their} CPU throttled" } },
    "daemon-kill": { wording: { participle: "killed" } },
    "daemon-stop": { wording: { participle: "frozen" } },
    "deployment-scale": { wording: { participle: "rescaled" } },
    "disk-fail": { wording: { clause: "{targets} got disk errors" } },
    "disk-fill": { wording: { clause: "{targets} had no disk space" } },
    "disk-slow": { wording: { clause: "{targets} had {its|their} disk I/O slowed down" } },
    "dns-failure": { wording: { clause: "DNS was disrupted on {targets}" } },
    "edge-rule": { wording: { clause: "a blocking rule was added to the firewall" } },
    "etcd-member-kill": { wording: { participle: "killed" } },
    "etcd-space": { wording: { clause: "etcd was out of space" }, raisesAlarm: "NOSPACE" },
    "event-poison": { wording: { clause: "consumers were sent events that they can't process" } },
    "fis-experiment": { wording: { clause: "AWS FIS disrupted {targets}" } },
    "instance-isolate": { wording: { participle: "closed to new connections" } },
    "instance-reboot": { wording: { participle: "rebooted" } },
    "instance-stop": { wording: { participle: "stopped" } },
    "instance-terminate": { wording: { participle: "terminated" } },
    "memory-pressure": { wording: { participle: "starved of memory" } },
    "mesh-latency": { wording: { clause: "{targets} delayed requests" } },
    "network-cut": { wording: { participle: "cut off" } },
    "network-deny": { wording: { participle: "cut off" } },
    "network-slow": { wording: { clause: "{targets} had {its|their} network degraded" } },
    "node-drain": { wording: { participle: "drained" } },
    "node-loss": { wording: { participle: "lost" } },
    "pod-evict": { wording: { participle: "evicted" } },
    "pod-kill": { wording: { participle: "killed" } },
    "process-kill": { wording: { participle: "killed" } },
    "process-pause": { wording: { participle: "paused" } },
    "rollout-restart": { wording: { participle: "restarted" } },
    "service-stop": { wording: { participle: "stopped" } },
    "volume-detach": { wording: { clause: "{targets} lost {its disk|their disks}" } },
    "zonal-shift": { wording: { clause: "traffic of {targets} was shifted away from a zone" } },
    "zone-partition": { wording: { participle: "cut off" } },
    "zone-power-loss": { wording: { clause: "{targets} lost power" } },
  },
};
