/** `keys`: those under the environment's prefix. */
export type EtcdFaultRight = "alarms" | "defragment" | "keys";

/** `hash`: that of the data. Without an `optional-hash` a probe runs, but can't prove consistency. */
export type EtcdProbeRight = "keys" | "hash" | "optional-hash";

export interface EtcdFaultCapability<Settings> extends EtcdCapability<EtcdFaultRight> {
  /** What it needs in addition with these settings. */
  rightsFor?(settings: Settings): readonly EtcdFaultRight[];
}

export interface EtcdCapability<Right> {
  /** What etcd must allow it. */
  readonly rights: readonly Right[];
}
