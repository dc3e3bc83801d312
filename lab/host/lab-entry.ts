import type { ProcessRef } from "../procfs.ts";

/** What is on disk about a lab. */
export interface LabEntry {
  readonly name: string;
  readonly timing: string;
  readonly kubernetes: boolean;
  /** Its etcd requires a user and a password. */
  readonly etcdAuth?: boolean;
  /** The lab's first process: its namespaces are the world's. The lab ends with it. */
  readonly process: ProcessRef;
  readonly createdAt: string;
  /** The environment file that was written for it; undefined while it comes up. */
  readonly environmentFile?: string;
}
