import type { EtcdAlarm } from "../../../../runner/core/inventory.ts";
import { EtcdFailure } from "../../../../runner/platform/etcd/failure.ts";
import type { EtcdStore } from "../../../../runner/platform/etcd/store.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../../../runner/platform/etcd/client.ts";
import { samplePlatform } from "../../sample-platform.ts";

/** A three-member etcd with alarms and keys. During an alarm it refuses writes but accepts deletions. */
export class FakeEtcd {
  /** The hex ids of members with a NOSPACE alarm. */
  readonly outOfSpace = new Set<string>();
  readonly keys = new Map<string, string>();
  readonly #change: (what: string, effect: () => void) => Promise<void>;

  constructor(change: (what: string, effect: () => void) => Promise<void>) {
    this.#change = change;
  }

  alarms(): EtcdAlarm[] {
    return [...this.outOfSpace].map((memberId) => ({ name: "NOSPACE", memberId }));
  }

  state(): unknown {
    return [[...this.outOfSpace], [...this.keys].map(([key, value]) => [key, JSON.parse(value) as unknown])];
  }

  fleet(): EtcdFleet {
    const members = [1, 2, 3].map(() => this.#member() as EtcdMemberClient);
    return { members, warm: async () => {}, statuses: async () => [], close: async () => {} };
  }

  #requireSpace(): void {
    if (this.outOfSpace.size > 0) throw new EtcdFailure("answered", "etcdserver: mvcc: database space exceeded");
  }

  #member(): Partial<EtcdMemberClient> {
    const below = (prefix: string): string[] => [...this.keys.keys()].filter((key) => key.startsWith(prefix));
    return {
      alarms: async () => this.alarms(),
      setNoSpace: (id, isRaised) =>
        this.#change(
          `/etcdserverpb.Maintenance/Alarm ${isRaised ? "ACTIVATE" : "DEACTIVATE"}`,
          () => void (isRaised ? this.outOfSpace.add(id) : this.outOfSpace.delete(id)),
        ),
      put: async (key, value) => {
        this.#requireSpace();
        await this.#change(`/etcdserverpb.KV/Put ${key}`, () => void this.keys.set(key, value));
      },
      deletePrefix: (prefix) =>
        this.#change(`/etcdserverpb.KV/DeleteRange ${prefix}`, () =>
          below(prefix).forEach((key) => this.keys.delete(key)),
        ),
      keys: async (prefix) => below(prefix),
      members: async () =>
        samplePlatform().etcd!.members.map(({ id, name, learner, clientUrls }) => ({ id, name, learner, clientUrls })),
      store: (prefix) => {
        const store: Partial<EtcdStore> = {
          range: async () => ({
            r: 1,
            rows: below(prefix).map((key) => [key.slice(prefix.length), this.keys.get(key)!, 1, 1, 1]),
          }),
          // No transaction sent here has a comparison that holds.
          txn: async () => {
            this.#requireSpace();
            return { r: 1, succeeded: false, responses: [] };
          },
        };
        return store as EtcdStore;
      },
    };
  }
}
