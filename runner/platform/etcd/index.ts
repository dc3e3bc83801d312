/** etcd: a client for each member, and what can be discovered about the cluster. */
import type * as certificates from "./certificates.ts";

export {
  hostsOf,
  isSameAddress,
  isShared,
  machineHostsOf,
  ownAddresses,
  parseAddresses,
  usesPorts,
} from "./addresses.ts";
export type { EtcdFleet, EtcdHash, EtcdListed, EtcdMemberClient } from "./client.ts";
export { compactionDamage, corruptionDamage } from "./damage.ts";
export type { Compare, EtcdSelf, Kv, Relation, Row, Step, StepAnswer, Target, WatchEvent } from "./data.ts";
export { defaultQuotaBytes, revisionOf } from "./data.ts";
export { askMembership, discoverEtcd, etcdRefusals, isEndpointOf, unlistedMember } from "./discovery.ts";
export { EtcdFailure, noRoute } from "./failure.ts";
export { releaseWarnings, type EtcdReleases, type Trigger as BugTrigger } from "./known-bugs.ts";
export {
  alarmsOf,
  alarmTexts,
  anyMember,
  inPod,
  isAmong,
  isOwnAlarm,
  membersByPod,
  noAlarmId,
  oneMember,
  ownAlarmId,
  type PodMember,
} from "./members.ts";
export { etcdObjectStore } from "./object-store.ts";
export type { EtcdStore } from "./store.ts";
export type { WatchResponse, WatchStream } from "./watch.ts";

// Loaded on first use: most commands need none of it.
export const etcdCertificates: typeof certificates.etcdCertificates = async (...args) =>
  (await import("./certificates.ts")).etcdCertificates(...args);
