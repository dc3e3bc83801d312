/** `keys`: those under the environment's prefix. */
export type EtcdFaultRight = "alarms" | "compact" | "defragment" | "keys";

/** `hash`: that of the data. Without an `optional-hash` a probe runs, but can't prove consistency. */
export type EtcdProbeRight = "compact" | "keys" | "hash" | "optional-hash";

export interface EtcdCapability<Right, Settings> {
  /** What etcd must allow it. */
  readonly rights: readonly Right[];
  /** What it needs in addition with these settings. */
  rightsFor?(settings: Settings): readonly Right[];
}
