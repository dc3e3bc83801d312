import { ExpectedError } from "../../../core/index.ts";
import { defaultQuotaBytes, EtcdFailure, type EtcdSelf } from "../../../platform/index.ts";

const mebibyte = 1024 ** 2;
/** The most that the workload keeps in etcd, however much is free: versions before 3.6 don't report their quota. */
export const mostKeptBytes = 16 * mebibyte;
const leastKeptBytes = mebibyte;

/**
 * How many bytes the workload may keep in etcd: a tenth of what the fullest member has left below its quota.
 *
 * @throws ExpectedError if that is too little to work with
 */
export function allowedBytes(statuses: readonly (EtcdSelf | EtcdFailure)[]): number {
  const free = statuses.flatMap((status) => {
    if (status instanceof EtcdFailure) return [];
    const { quotaBytes = defaultQuotaBytes, dbSizeBytes } = status;
    return quotaBytes < 0 ? [] : [quotaBytes - dbSizeBytes];
  });
  const allowed = Math.min(mostKeptBytes, Math.min(...free) / 10);
  if (allowed >= leastKeptBytes) return allowed;
  throw new ExpectedError(
    `the kubernetes workload needs ${(10 * leastKeptBytes) / mebibyte} MiB below the quota of every etcd member; compact and defragment etcd, or raise its quota`,
  );
}

/** What the workload knows about the revisions that etcd still has, and how many bytes of them are its own. */
export class Retention {
  #newest: number;
  #compacted: number;
  #lastDeletion = 0;
  /** The writes that no compaction has passed. */
  #writes: { readonly revision: number; readonly sizeBytes: number }[] = [];
  #keptBytes = 0;

  constructor(firstRevision: number) {
    this.#newest = firstRevision;
    this.#compacted = firstRevision;
  }

  /** The revision of the newest acknowledged write. */
  get newest(): number {
    return this.#newest;
  }

  /** The revision of the last known compaction; before that, the revision at which the history began. */
  get compacted(): number {
    return this.#compacted;
  }

  get lastDeletion(): number {
    return this.#lastDeletion;
  }

  get keptBytes(): number {
    return this.#keptBytes;
  }

  /** Counts a write that created this revision. */
  wrote(revision: number, sizeBytes: number): void {
    this.#writes.push({ revision, sizeBytes });
    this.#keptBytes += sizeBytes;
  }

  changed(revision: number, isDeletion: boolean): void {
    this.#newest = Math.max(this.#newest, revision);
    if (isDeletion) this.#lastDeletion = revision;
  }

  compactedTo(revision: number): void {
    if (revision <= this.#compacted) return;
    this.#compacted = revision;
    this.#writes = this.#writes.filter((write) => write.revision > revision);
    this.#keptBytes = this.#writes.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
  }
}
