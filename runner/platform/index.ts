/**
 * How the platform is reached: a client for each API, what can be discovered through them, and whose platform it is.
 * Clients are loaded when somebody first asks the `World` for one. No other room imports an SDK.
 */
export { anyMember, oneMember } from "./etcd/any-member.ts";
export { actFor, done, type Act, type Change, type ChangedService } from "./changes.ts";
export { isIpv6, ruleText, type AclRule } from "./aws/acl-rule.ts";
export type { Activity, AutoScalingClient } from "./aws/auto-scaling.ts";
export { codeOf, DryRunIgnored, isDenied, isLook, isNotServed, missingRight } from "./aws/codes.ts";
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
} from "./kubernetes/chaos-mesh.ts";
export type { CommandMark, CommandsClient } from "./machines/commands.ts";
export { connect, connectInCluster } from "./clients.ts";
export { turnOf, type Launch } from "./aws/ec2-dry-run-questions.ts";
export type { DryRun } from "./aws/ec2-dry-run.ts";
export type { Protection } from "./aws/ec2-machines.ts";
export type { NetworkAcl, NetworkInterface, Subnet } from "./aws/ec2-network.ts";
export type { Ec2Client, Ec2Instance } from "./aws/ec2.ts";
export { hostsOf, isAmong } from "./etcd/address.ts";
export type { Compare, EtcdSelf, Kv, Relation, Row, Step, StepAnswer, Target, WatchEvent } from "./etcd/data.ts";
export { etcdCertificates } from "./etcd/certificates.ts";
export { EtcdFailure, noRoute } from "./etcd/failure.ts";
export type { EtcdStore } from "./etcd/store.ts";
export type { EtcdFleet, EtcdHash, EtcdListed, EtcdMemberClient } from "./etcd/client.ts";
export type { Broker, EventLog, KeptTopic, KeptTopics, PublishedEvent } from "./events/event-log.ts";
export type { Chosen, FisClient, FisExperiment, FisTemplate } from "./aws/fis.ts";
export { hostsOfRequest, type RequestSpec } from "./http/request.ts";
export type { MachineRole, SimulatedCalls, SimulatedRight } from "./aws/iam.ts";
export { configuredRegion } from "./aws/endpoints.ts";
export { filesOf, readKubeconfig } from "./kubernetes/kubeconfig.ts";
export { loginProgram, sentTokenFile } from "./kubernetes/login-program.ts";
export type { KubernetesObject, ObjectRef } from "./kubernetes/changes.ts";
export type { KubernetesConnection, KubernetesRequest } from "./kubernetes/connection.ts";
export {
  hasTwoBudgets,
  inFewWords,
  isConflict,
  isGone,
  isNotStarted,
  isPassing,
  KubernetesFailure,
  pauseAfter,
} from "./kubernetes/failure.ts";
export { linesOf } from "./kubernetes/lines.ts";
export { groupOf, listAll, resources, type Resource, type Scope } from "./kubernetes/list.ts";
export { ownerOf } from "./kubernetes/objects.ts";
export type { CpuAmounts, PodRef } from "./kubernetes/pods.ts";
export type { AskablePod, PodsClient, PodSays } from "./kubernetes/pod-probing.ts";
export { amountOf } from "./kubernetes/quantity.ts";
export { readOnlyInWebAcl, type WafClient, type WebAcl } from "./aws/waf.ts";
export type { LoadBalancer, LoadBalancingClient, RegisteredTarget, TargetGroup } from "./aws/load-balancing.ts";
export { mayWe, whereToList } from "./kubernetes/review.ts";
export type { NewZonalShift, ZonalShift, ZonalShiftClient } from "./aws/zonal-shift.ts";
export { watchCluster } from "./kubernetes/watches.ts";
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
} from "./kubernetes/client.ts";
export type { WrittenCredential } from "./written-credentials.ts";
export { QueryRefused } from "./monitoring/query-refused.ts";
export type { Alarm, CloudWatchClient } from "./aws/cloudwatch.ts";
export type { DatadogClient } from "./monitoring/datadog.ts";
export type { Point, Sample, TimeRange } from "./monitoring/query.ts";
export {
  asRoot,
  restoredBefore,
  restoresItselfAfterMs,
  restoringCommand,
  tellsFolder,
  type MachineChange,
} from "./machines/changes.ts";
export { MachineUnreachable } from "./machines/shell.ts";
export type { MachineRef } from "./machines/way.ts";
export { wayLabels } from "./machines/kubernetes.ts";
export { onMachineByHand, type MachinesClient } from "./machines/client.ts";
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
} from "./http/outcome.ts";
export type { BucketAccess } from "./aws/s3.ts";
export type { SeenCertificate } from "./seen-certificate.ts";
export { failedIn, failuresOf, mostFailed, spacingOf, valueOfWindow } from "./http/windows.ts";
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
export { connectDescribed } from "./described.ts";
export { askMembership, isEndpointOf, type Asked, type Membership } from "./etcd-discovery.ts";
export { alarmsOf, alarmTexts, isOwnAlarm, noAlarmId, ownAlarmId } from "./etcd/alarms.ts";
export { inPod, membersByPod, type PodMember } from "./etcd/pods.ts";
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
