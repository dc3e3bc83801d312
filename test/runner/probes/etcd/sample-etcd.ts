import { EtcdFailure } from "../../../../runner/platform/etcd/failure.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../../../runner/platform/etcd/client.ts";
import { Revisions } from "../../revisions.ts";
import type { SimulatedClock } from "../../simulated-clock.ts";

/** How one member answers, and what it gets wrong. */
interface SampleMood {
  /** `silent` applies writes but never answers; `deaf` ignores them. */
  answers: "well" | "silent" | "deaf" | "refused";
  tookMs: number;
  /** Reads are this many revisions stale. */
  behind: number;
  /** Watches skip every n-th revision. */
  skips: number;
  hash: string;
}

const unused = () => Promise.reject(new Error("no probe should ask this"));

/** An in-memory etcd that is correct unless a test says otherwise. */
export class SampleEtcd {
  readonly moods: SampleMood[];
  readonly fleet: EtcdFleet;
  readonly deleted: string[] = [];
  readonly data: Revisions;
  readonly #clock: SimulatedClock;

  constructor(size: number, clock: SimulatedClock) {
    this.#clock = clock;
    this.data = new Revisions(clock);
    this.moods = Array.from({ length: size }, () => ({ answers: "well", tookMs: 4, behind: 0, skips: 0, hash: "h" }));
    const members = this.moods.map((mood, index) => this.#member(mood, index));
    this.fleet = { members, warm: async () => {}, statuses: async () => [], close: async () => {} };
  }

  #member(mood: SampleMood, index: number): EtcdMemberClient {
    const asked = async <T>(timeoutMs: number, make: () => T): Promise<T> => {
      if (mood.answers === "refused") throw new EtcdFailure("refused", "connection refused", { unsent: true });
      await this.#clock.sleep(mood.tookMs / 2);
      if (mood.answers !== "deaf") {
        const answer = make();
        await this.#clock.sleep(mood.tookMs / 2);
        if (mood.answers === "well") return answer;
      }
      await this.#clock.sleep(timeoutMs);
      throw new EtcdFailure("silent", "no answer");
    };
    const isLeftOut = (revision: number): boolean =>
      mood.answers !== "well" || (mood.skips > 0 && revision % mood.skips === 0);
    return {
      host: `peer-${index}.test`,
      port: 2379,
      takesConnections: async () => true,
      defragment: async () => {},
      metrics: async () => new Map(),
      compact: (revision, timeoutMs) => asked(timeoutMs, () => this.data.compact(revision)),
      name: `peer-${index}`,
      status: unused,
      members: unused,
      keys: unused,
      put: unused,
      hash: (revision, timeoutMs) =>
        asked(timeoutMs, () => ({
          hash: `${mood.hash}-${revision}`,
          compactRevision: String(this.data.compactedAt || -1),
        })),
      deletePrefix: (prefix, timeoutMs) => asked(timeoutMs, () => void this.deleted.push(prefix)),
      alarms: unused,
      setNoSpace: unused,
      store: (prefix) =>
        this.data.below(prefix, {
          alone: asked,
          agreed: asked,
          written: asked,
          behind: () => mood.behind,
          tells: (revision) => (isLeftOut(revision) ? "left out" : "told"),
        }),
    };
  }
}
