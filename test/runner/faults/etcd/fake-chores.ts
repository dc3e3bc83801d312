import type { EtcdFleet, EtcdMemberClient } from "../../../../runner/platform/etcd/client.ts";
import { EtcdFailure } from "../../../../runner/platform/etcd/failure.ts";
import type { CommandsClient } from "../../../../runner/platform/machines/commands.ts";
import type { World } from "../../../../runner/platform/world.ts";
import { fakeEtcd } from "../../../contracts/fake-etcd.ts";
import { sampleEnvironment } from "../../sample-platform.ts";
import type { FakeAccount } from "../aws/fake-account.ts";

export const choreCommands = {
  replace: { use: "etcd-member-replace", run: ["/ops/etcd.sh", "replace", "$ids"] },
  add: { use: "etcd-member-add", run: ["/ops/etcd.sh", "add"], undo: ["/ops/etcd.sh", "remove"] },
  snapshot: { use: "etcd-snapshot", run: ["/ops/etcd.sh", "snapshot"] },
  restore: { use: "etcd-restore", run: ["/ops/etcd.sh", "restore"] },
};
const spareId = "5ba4e";

/** A user's script for etcd's chores, and what it does to the fake cluster. */
export class FakeChores {
  /** What becomes of a new member. */
  newcomer: "votes" | "stays a learner" | "never starts" | "never catches up" = "votes";
  /** These exit with 0, and do nothing. */
  readonly ignored = new Set<string>();
  readonly ran: string[] = [];
  clusterId = "cafe";
  hasSpare = false;
  readonly #newIds = new Map<string, string>();
  readonly #defragmented = new Set<string>();
  #snapshot: [string, string][] = [];
  readonly #aws: FakeAccount;

  constructor(aws: FakeAccount) {
    this.#aws = aws;
  }

  addTo(world: World): World {
    const [etcd, client] = [this.#fleet(), this.#commands()];
    const environment = { ...world.environment, commands: sampleEnvironment({ commands: choreCommands }).commands };
    return { ...world, environment, etcd: async () => etcd, commands: async () => client };
  }

  #do(action: string, id = ""): void {
    const { keys } = this.#aws.etcd;
    this.ran.push(`${action} ${id}`.trim());
    if (this.ignored.has(action)) return;
    if (action === "defrag") this.#defragmented.add(id);
    if (action === "replace") this.#newIds.set(id, `a${id}`);
    if (action === "add" || action === "remove") this.hasSpare = action === "add";
    if (action === "snapshot") this.#snapshot = [...keys];
    if (action !== "restore") return;
    keys.clear();
    for (const [key, value] of this.#snapshot) keys.set(key, value);
  }

  #commands(): CommandsClient {
    return {
      ...this.#aws.commands.client(),
      run: async ({ words: [, action, id] }, { mark } = {}) => {
        if (mark) this.#aws.commands.marked.set(mark.key, mark);
        this.#do(action!, id);
        return { exitCode: 0, said: "" };
      },
    };
  }

  #fleet(): EtcdFleet {
    const base = fakeEtcd(this.#aws);
    const idOf = (id: string): string => this.#newIds.get(id) ?? id;
    const is = (id: string, fate: FakeChores["newcomer"]): boolean =>
      this.newcomer === fate && [spareId, ...this.#newIds.values()].includes(id);
    const clientOf = (member: EtcdMemberClient, ownId?: string): EtcdMemberClient => {
      const status: EtcdMemberClient["status"] = async (ms) => {
        const self = await member.status(ms);
        const memberId = ownId ?? idOf(self.memberId);
        if (is(memberId, "never starts")) throw new EtcdFailure("refused", "connection refused");
        const dbSizeBytes = this.#defragmented.has(member.name) ? 1e6 : 9e6;
        return {
          ...self,
          memberId,
          leader: self.leader && idOf(self.leader),
          clusterId: this.clusterId,
          dbSizeBytes,
          dbSizeInUseBytes: 1e6,
        };
      };
      return {
        ...member,
        status,
        defragment: async () => this.#do("defrag", member.name),
        async keys(prefix, ms) {
          if (is((await status(ms)).memberId, "never catches up")) throw new EtcdFailure("silent", "no answer");
          return member.keys(prefix, ms);
        },
        members: async (ms) =>
          [...(await member.members(ms)), ...(this.hasSpare ? [{ id: spareId, name: "spare", clientUrls: [] }] : [])]
            .map((one) => ({ ...one, id: idOf(one.id) }))
            .map((one) => ({
              ...one,
              name: is(one.id, "never starts") ? "" : one.name,
              learner: is(one.id, "stays a learner"),
            })),
      };
    };
    const members = base.members.map((member) => clientOf(member));
    return {
      ...base,
      members,
      statuses: (ms) => Promise.all(members.map((one) => one.status(ms).catch((error: EtcdFailure) => error))),
      joined: ({ id }) => (id === spareId ? clientOf(base.members[0]!, id) : undefined),
    };
  }
}
