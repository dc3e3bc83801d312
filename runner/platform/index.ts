/**
 * How the platform is reached: a client for each API, what can be discovered through them, and whose platform it is.
 * clients.ts lists the clients, and loads each on first use. No other room imports an SDK.
 */
import type * as described from "./described.ts";
import type * as proxy from "./proxy.ts";

export * from "./aws/index.ts";
export * from "./credentials/index.ts";
export * from "./etcd/index.ts";
export type * from "./events/index.ts";
export * from "./http/index.ts";
export * from "./kubernetes/index.ts";
export * from "./linkerd/index.ts";
export * from "./machines/index.ts";
export type * from "./monitoring/index.ts";
export * from "./observers/index.ts";
export { aimedAt } from "./aimed-world.ts";
export * from "./programs/index.ts";
export { kubernetesRefusals, provenOther, type IdentifiedPart } from "./still-same.ts";
export { askOnce, listingPodsOnce, snapshotWorld } from "./snapshot.ts";
export * from "./store.ts";
export { swapFile, unless } from "./swap-file.ts";
export {
  includingManaged,
  listWithManaged,
  needsFocus,
  readFleet,
  readGroups,
  readVolumes,
  withRoles,
  type Focus,
} from "./aws-discovery.ts";
export { brokerPods, runsOn, withAddresses, type ClusterMember } from "./brokers.ts";
export { actFor, countChanges, done, type Change, type ChangedService } from "./changes.ts";
export { connect, connectInCluster, type OwnPlace } from "./clients.ts";
export { printsNetworkId, type OwnHost } from "./own-host.ts";
export {
  allMachines,
  launchesFail,
  listedMachines,
  membersThere,
  reachedAmong,
  reachedMachines,
  takeInventory,
  unitsOf,
  visibleNamespaces,
  withInstances,
  type Needs,
  type PlatformView,
  type PlatformWatch,
} from "./discovery.ts";
export {
  askAws,
  askWhoWeAre,
  awsRefusals,
  deniedBy,
  otherPlatform,
  platformIds,
  whichPlatform,
  withGroups,
  type Identity,
  type KnownAs,
} from "./identity.ts";
export { plainEtcdLoginRefusals } from "./default-tls.ts";
export { listManaged, managedReadActions } from "./managed.ts";
export { hostOf, knock, linesOf, portOf, QueryRefused, workingFamilies, type AddressFilter } from "./network.ts";
export * from "./postgres/index.ts";
export type { Variables } from "./proxy.ts";
export type { TcpResult } from "./tcp.ts";
export type { SeenCertificate } from "./tls.ts";
export { unverifiedLinks, type UnverifiedLink } from "./identity.ts";
export type { World } from "./world.ts";

export type { SkippedCheck } from "./described.ts";
/** Loaded on first use: only `plan` needs it. */
export const connectDescribed: typeof described.connectDescribed = async (...args) =>
  (await import("./described.ts")).connectDescribed(...args);

/** Loads Node's HTTP modules, which most commands don't need. */
export const agentFor = async (...args: Parameters<typeof proxy.agentFor>) =>
  (await import("./proxy.ts")).agentFor(...args);
export type { AskCandidate, Candidate, RoleAnswer } from "./roles.ts";
export { awsCommand, byHandText, deletePodsByHand, etcdctl, kubectl, kubectlAsAdministrator } from "./commands.ts";
