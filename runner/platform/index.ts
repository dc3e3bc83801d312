/**
 * How the platform is reached: a client for each API, what can be discovered through them, and whose platform it is.
 * Clients are loaded when somebody first asks the `World` for one. No other room imports an SDK.
 */
export { anyMember, oneMember } from "./any-member.ts";
export { actFor, done, type Act, type Change, type ChangedService } from "./changes.ts";
export { isIpv6, ruleText, type AclRule } from "./clients/acl-rule.ts";
export type { Activity, AutoScalingClient } from "./clients/auto-scaling.ts";
export { codeOf, DryRunIgnored, isDenied, isLook, isNotServed, missingRight } from "./clients/aws-codes.ts";
export {
  chaosKinds,
  chaosResource,
  chaosVersion,
  isAllInjected,
  isForced,
  phaseOf,
  readChaos,
  stillOpen,
  type ChaosKind,
  type ChaosObject,
} from "./clients/chaos-mesh.ts";
export type { CommandMark, CommandsClient } from "./clients/commands.ts";
export { connect, connectInCluster } from "./clients/connect.ts";
export { turnOf, type Launch } from "./clients/ec2-dry-run-questions.ts";
export type { DryRun } from "./clients/ec2-dry-run.ts";
export type { Protection } from "./clients/ec2-machines.ts";
export type { NetworkAcl, NetworkInterface, Subnet } from "./clients/ec2-network.ts";
export type { Ec2Client, Ec2Instance } from "./clients/ec2.ts";
export { hostsOf, isAmong } from "./clients/etcd-address.ts";
export type {
  Compare,
  EtcdSelf,
  Kv,
  Relation,
  Row,
  Step,
  StepAnswer,
  Target,
  WatchEvent,
} from "./clients/etcd-data.ts";
export { etcdCertificates } from "./clients/etcd-certificates.ts";
export { EtcdFailure, noRoute } from "./clients/etcd-failure.ts";
export type { EtcdStore } from "./clients/etcd-store.ts";
export type { EtcdFleet, EtcdHash, EtcdListed, EtcdMemberClient } from "./clients/etcd.ts";
export type { Broker, EventLog, KeptTopic, KeptTopics, PublishedEvent } from "./clients/event-log.ts";
export type { Chosen, FisClient, FisExperiment, FisTemplate } from "./clients/fis.ts";
export { hostsOfRequest, type RequestSpec } from "./clients/http-request.ts";
export type { MachineRole, SimulatedCalls, SimulatedRight } from "./clients/iam.ts";
export { configuredRegion } from "./clients/aws-endpoints.ts";
export { filesOf, readKubeconfig } from "./clients/kubeconfig.ts";
export { loginProgram, sentTokenFile } from "./clients/kubernetes-login-program.ts";
export type { KubernetesObject, ObjectRef } from "./clients/kubernetes-changes.ts";
export type { KubernetesConnection, KubernetesRequest } from "./clients/kubernetes-connection.ts";
export {
  hasTwoBudgets,
  inFewWords,
  isConflict,
  isGone,
  isNotStarted,
  isPassing,
  KubernetesFailure,
  pauseAfter,
} from "./clients/kubernetes-failure.ts";
export { linesOf } from "./clients/kubernetes-lines.ts";
export { groupOf, listAll, resources, type Resource, type Scope } from "./clients/kubernetes-list.ts";
export { ownerOf } from "./clients/kubernetes-objects.ts";
export type { CpuAmounts, PodRef } from "./clients/kubernetes-pods.ts";
export type { AskablePod, PodsClient, PodSays } from "./clients/pods.ts";
export { amountOf } from "./clients/kubernetes-quantity.ts";
export { readOnlyInWebAcl, type WafClient, type WebAcl } from "./clients/waf.ts";
export type { LoadBalancer, LoadBalancingClient, RegisteredTarget, TargetGroup } from "./clients/load-balancing.ts";
export { mayWe, whereToList } from "./clients/kubernetes-review.ts";
export type { NewZonalShift, ZonalShift, ZonalShiftClient } from "./clients/zonal-shift.ts";
export { watchCluster } from "./clients/kubernetes-watches.ts";
export type {
  KubernetesClient,
  V1Container,
  V1DaemonSet,
  V1Deployment,
  V1EndpointSlice,
  V1Job,
  V1NetworkPolicy,
  V1Node,
  V1NodeSelector,
  V1PersistentVolume,
  V1PersistentVolumeClaim,
  V1Pod,
  V1PodDisruptionBudget,
  V1PodSpec,
  V1ReplicaSet,
  V1Service,
  V1StatefulSet,
} from "./clients/kubernetes.ts";
export type { WrittenCredential } from "./clients/written-credentials.ts";
export { QueryRefused } from "./clients/query-refused.ts";
export type { Alarm, CloudWatchClient } from "./clients/cloudwatch.ts";
export type { DatadogClient } from "./clients/datadog.ts";
export type { Point, Sample, TimeRange } from "./clients/monitoring.ts";
export {
  asRoot,
  restoredBefore,
  restoresItselfAfterMs,
  restoringCommand,
  tellsFolder,
  type MachineChange,
} from "./clients/machine-changes.ts";
export { MachineUnreachable } from "./clients/machine-shell.ts";
export type { MachineRef } from "./clients/machine-way.ts";
export { wayLabels } from "./clients/machine-kubernetes.ts";
export { onMachineByHand, type MachinesClient } from "./clients/machines.ts";
export {
  mostHeard,
  type Compared,
  type Difference,
  type FailureCounts,
  type GoodEdges,
  type HeardAnswer,
  type Hole,
  type Outcome,
  type RequestWindow,
  type Sender,
} from "./clients/request-outcome.ts";
export type { BucketAccess } from "./clients/s3.ts";
export type { SeenCertificate } from "./clients/seen-certificate.ts";
export { failedIn, failuresOf, mostFailed, spacingOf, valueOfWindow } from "./clients/request-windows.ts";
export {
  allMachines,
  listedMachines,
  reachedAmong,
  reachedMachines,
  takeInventory,
  withInstances,
  withRoles,
  type Needs,
} from "./discovery.ts";
export { askMembership, isEndpointOf, type Asked, type Membership } from "./etcd-discovery.ts";
export { alarmsOf, alarmTexts, isOwnAlarm, noAlarmId, ownAlarmId } from "./etcd-alarms.ts";
export { inPod, membersByPod, type PodMember } from "./etcd-pods.ts";
export { membersThere, unitsOf } from "./group-members.ts";
export {
  askAws,
  awsRefusals,
  etcdRefusals,
  kubernetesRefusals,
  otherPlatform,
  withGroups,
  type Identity,
} from "./identity.ts";
export type { OwnPlace } from "./own-place.ts";
export type { PlatformView, PlatformWatch } from "./platform-view.ts";
export { unverifiedLinks, type UnverifiedLink } from "./unverified-tls.ts";
export { platformIds, whichPlatform } from "./which-platform.ts";
export { askWhoWeAre, deniedBy, type KnownAs } from "./who-we-are.ts";
export type { World } from "./world.ts";
