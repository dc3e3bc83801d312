import assert from "node:assert/strict";
import { EtcdFailure, otherCluster } from "../../../../runner/platform/etcd/failure.ts";
import type { EtcdFleet } from "../../../../runner/platform/etcd/client.ts";
import { discoverEtcd } from "../../../../runner/platform/etcd/discovery.ts";
import type { World } from "../../../../runner/platform/world.ts";

/** An endpoint: its cluster or its failure, and the members that it lists. */
type Endpoint = readonly [cluster: string | EtcdFailure, lists?: string];

const beef = (lists: string): Endpoint => ["beef", lists];
const cafe = (lists: string): Endpoint => ["cafe", lists];

/** Each endpoint is the member with its letter, and they answer in this order. */
async function seen(endpoints: readonly Endpoint[], first: number): Promise<unknown> {
  const letter = (index: number): string => "abcdefghi"[index]!;
  const members = endpoints.map(([cluster, lists = ""], index) => ({
    host: letter(index),
    port: 1,
    async members() {
      if (typeof cluster !== "string") throw cluster;
      if (index !== first) await new Promise(setImmediate);
      return [...lists].map((id) => ({ id, name: id, learner: false, clientUrls: [`http://${id}:1`] }));
    },
  }));
  const statuses = endpoints.map(([cluster], index) =>
    typeof cluster === "string" ? { clusterId: cluster, memberId: letter(index), leader: letter(index) } : cluster,
  );
  const fleet = { members, warm: async () => {}, statuses: async () => statuses } as unknown as EtcdFleet;
  const world = { environment: { etcd: { clusterId: "beef" } }, etcd: async () => fleet } as unknown as World;
  const state = await discoverEtcd(world);
  return {
    cluster: state.clusterId,
    heard: state.members.map(({ id, status }) => (status ? id : `-${id}`)).join(" "),
    strangers: (state.strangers ?? []).map(({ endpoint, inPlaceOf }) => `${endpoint} for ${inPlaceOf}`).join(),
  };
}

describe("etcd's members, whichever answers first", () => {
  const down = new EtcdFailure("refused", "connection refused");
  const cases: readonly [what: string, endpoints: readonly Endpoint[], seen: object][] = [
    [
      "are all that answer for one cluster",
      [beef("abc"), beef("abc"), beef("abc")],
      { cluster: "beef", heard: "a b c", strangers: "" },
    ],
    [
      "are not who answers for another cluster than the environment names",
      [beef("abc"), [down], [otherCluster("cafe")]],
      { cluster: "beef", heard: "a -b -c", strangers: "c:1 for c" },
    ],
    [
      "are not the few that answer for another where none is named yet",
      [cafe("a"), beef("abc"), beef("abc")],
      { cluster: "beef", heard: "-a b c", strangers: "a:1 for a" },
    ],
    [
      "are not one that was forced to stand alone and kept the id of the cluster",
      [beef("a"), beef("abc"), [down]],
      { cluster: "beef", heard: "-a b -c", strangers: "a:1 for a" },
    ],
    [
      "are also those whose list is a little old",
      [beef("abc"), beef("abcd"), beef("abcd"), beef("abcd")],
      { cluster: "beef", heard: "a b c d", strangers: "" },
    ],
    [
      "are those that are listed, also by one that is only starting",
      [beef(""), beef("ab")],
      { cluster: "beef", heard: "a b", strangers: "" },
    ],
  ];
  for (const [what, endpoints, expected] of cases) {
    it(what, async () => {
      for (const first of endpoints.keys()) assert.deepEqual(await seen(endpoints, first), expected);
    });
  }

  it("are an error naming both clusters if the answers are tied", () =>
    assert.rejects(seen([cafe("a"), beef("b")], 0), {
      exitCode: 2,
      message:
        "the endpoints belong to different clusters: a:1 of etcd cluster cafe; b:1 of etcd cluster beef; list the endpoints of just one",
    }));
  it("are an error if no answer is from the environment's cluster", () =>
    assert.rejects(seen([[otherCluster("cafe")], [otherCluster("cafe")]], 0), {
      exitCode: 3,
      message:
        /^refused: the endpoints are those of etcd cluster cafe, but the environment file names beef; check etcd\.endpoints$/,
    }));
  it("are unknown if one is down and another belongs to a different cluster", () =>
    assert.rejects(seen([[down], [otherCluster("cafe")]], 0), {
      exitCode: 4,
      message: /^no etcd member answers at a:1, b:1 \(connection refused; answers for another etcd cluster, cafe\)/,
    }));
});
