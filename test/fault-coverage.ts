type Coverage = { file: string; title: string; on: "real" | "emulator" } | { untested: string };

const real = (name: string, title: string): Coverage => ({ file: `test/${name}.test.ts`, title, on: "real" });
/** What carries out the fault is moto, a part that the lab emulates, or a stand-in mesh. */
const emulator = (name: string, title: string): Coverage => ({ ...real(name, title), on: "emulator" });

/**
 * For each kind of fault, the test that CI runs: it injects the fault, sees the effect without asking firedrill, and sees
 * the undo or the recovery. It has to pass by itself. `title` is part of exactly one full title in the file, with
 * `FIREDRILL_TEST_ALL=1`.
 */
export const faultCoverage: Record<string, Coverage> = {
  "clock-skew": real("e2e/clock-skew", "with the date command of GNU"),
  command: real("e2e/command-fault", "is undone by the watchdog, or by its replacement"),
  "cpu-pressure": real("e2e/pressure", "cpu-pressure takes its share"),
  "memory-pressure": real("e2e/pressure", "memory-pressure takes its share"),
  "disk-fail": real("e2e/disk-slow", "fails with the error that the drill names"),
  "disk-slow": real("e2e/disk-slow", "delays flushes, is observed"),
  "disk-fill": real("e2e/disk-fill", "leaves no block free"),
  "dns-failure": real("e2e/dns-failure", "keeps names from resolving with answers: none"),
  "network-cut": real("e2e/network-cut", "drops packets both ways"),
  "network-slow": real("e2e/network-slow", "limits bandwidth, and observes"),
  "process-kill": real("e2e/process-kill", "kills a supervised process"),
  "process-pause": real("e2e/process-by-port", "is paused together with another one"),
  "service-stop": real("e2e/service-stop", "stops a service with its triggers"),
  surge: real("e2e/surge", "triples the rate"),
  "etcd-space": real("e2e/etcd-space", "is restored by a sweep when the watchdog"),

  "dependency-failure": real("hosts/dependency-failure", "is refused on one port"),
  "etcd-defrag": real("hosts/etcd-chores", "defragments every member"),
  "etcd-member-add": real("hosts/etcd-chores", "adds a member and removes it again"),
  "etcd-member-replace": real("hosts/etcd-chores", "replaces a member, and then restores"),
  "etcd-restore": real("hosts/etcd-chores", "replaces a member, and then restores"),

  "container-signal": real("kubelets/containers", "freezes one container of a pod that shares"),
  "cpu-throttle": real("kubelets/containers", "throttles a native sidecar"),
  "daemon-kill": real("kubelets/containers", "freezes and kills ztunnel"),
  "daemon-stop": real("kubelets/containers", "freezes and kills ztunnel"),
  "pod-kill": real("kubelets/fault-effects", "pod-kill ends a container"),
  "pod-evict": real("kubelets/fault-effects", "pod-evict ends a container"),
  "rollout-restart": real("kubelets/fault-effects", "rollout-restart ends a container"),
  "deployment-scale": real("kubelets/fault-effects", "deployment-scale removes a pod"),
  "route-error": emulator("kubelets/fault-effects", "route-error fails a client"),
  "route-delay": emulator("kubelets/fault-effects", "route-error fails a client"),

  "instance-isolate": emulator("in-lab/fault-effects", "instance-isolate silences a member"),
  "volume-detach": emulator("in-lab/fault-effects", "volume-detach silences a member"),
  "instance-stop": emulator("in-lab/fault-effects", "instance-stop silences a member"),
  "asg-suspend": emulator("in-lab/fault-effects", "instance-stop silences a member"),
  "instance-reboot": emulator("in-lab/fault-effects", "instance-reboot ends a member"),
  "etcd-member-kill": emulator("in-lab/fault-effects", "etcd-member-kill ends a member"),

  "network-deny": emulator("in-cluster/fault-effects", "network-deny drops"),
  "mesh-latency": emulator("in-cluster/fault-effects", "mesh-latency delays requests"),
  "zonal-shift": emulator("in-cluster/fault-effects", "zonal-shift takes a zone"),
  "edge-rule": emulator("in-cluster/fault-effects", "edge-rule blocks"),
  "event-poison": real("in-cluster/fault-effects", "event-poison reaches a consumer"),
  "node-drain": emulator("in-cluster/fault-effects", "node-drain takes a node"),
  "node-loss": emulator("in-cluster/fault-effects", "node-loss takes a node"),

  "asg-launch-failure": emulator("moto/groups", "get their zone back after a SIGKILL"),
  // moto's services start no tasks, so only the simulation sees the replacement.
  "ecs-task-stop": emulator("moto/managed-services", "stops a task"),
  "rds-failover": emulator("moto/managed-services", "writer out of the zone"),
  "instance-terminate": emulator("moto/clients", "terminates the machine of one zone"),
  "zone-partition": emulator("moto/partition", "only if the drill asks for it"),
  "zone-power-loss": emulator("moto/power", "is undone from its tags alone"),

  "chaos-mesh": { untested: "it needs Chaos Mesh's controller and daemon, and the test cluster has no image registry" },
  "elasticache-failover": { untested: "moto has no TestFailover, and the lab has no ElastiCache" },
  "fis-experiment": { untested: "neither moto nor the lab has FIS; test/moto/fis.test.ts only scripts its answers" },
};
