import type { Group, Instance, Volume } from "../core/index.ts";
import type { Activity } from "./aws/auto-scaling.ts";

/** Instances and groups as they were at some moment between the two times, on `Clock.now`. */
export interface PlatformView {
  readonly instances: readonly Instance[];
  readonly groups: readonly Group[];
  readonly askedMs: number;
  readonly seenMs: number;
}

/**
 * The single poller of the platform's APIs: probes share its results, so that the APIs aren't queried for each of them.
 */
export interface PlatformWatch {
  /** The newest view; undefined before the first. */
  latest(): PlatformView | undefined;
  /**
   * A view requested after this call, so that it is no older than now.
   *
   * @throws what the API's client threw; the signal's reason
   */
  next(signal: AbortSignal): Promise<PlatformView>;
  /** The volumes likewise. */
  nextVolumes(signal: AbortSignal): Promise<readonly Volume[]>;
  /** The latest activities that Auto Scaling has reported; they arrive a few seconds late. */
  activities(): readonly Activity[];
  close(): Promise<void>;
}
