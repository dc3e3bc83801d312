import assert from "node:assert/strict";
import type { Fault } from "../../../runner/kinds/index.ts";
import type { PreflightContext } from "../../../runner/kinds/probe.ts";
import { quorumSum } from "../../../runner/planning/index.ts";
import { explain } from "../../../runner/platform/aws/sdk.ts";
import type { EtcdSelf } from "../../../runner/platform/etcd/data.ts";
import { EtcdFailure } from "../../../runner/platform/etcd/failure.ts";
import type { EtcdFleet } from "../../../runner/platform/etcd/client.ts";
import { clientOn } from "../../../runner/platform/kubernetes/client.ts";
import { QueryRefused } from "../../../runner/platform/network.ts";
import etcdHash from "../../../runner/probes/etcd/etcd-hash/etcd-hash.ts";
import { waitOutStaleTags } from "../../../runner/undoing/ownership-tags.ts";
import { sampleClusterApi } from "../probes/kubernetes/sample-cluster.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";
import http from "../../../runner/probes/services/http/http.ts";
import { awsWorld, bareWorld, drillOf, kinds, plainFaults, prepared, stopping, stopWith } from "./prepared.ts";

/** Prepares a drill on three members, of which this many answer each check; the last number repeats. */
async function prepareWith(...answering: readonly number[]) {
  const ids = ["a", "b", "c"];
  const listed = ids.map((id) => ({
    id,
    name: `peer-${id}`,
    learner: false,
    peerUrls: [],
    clientUrls: [`http://${id}:2379`],
  }));
  const self = (memberId: string) =>
    ({ memberId, clusterId: "c1", leader: "a", term: 1, raftIndex: 1, appliedIndex: 1 }) as unknown as EtcdSelf;
  let looks = 0;
  const fleet = {
    members: ids.map((id) => ({ host: id, port: 2379, members: async () => listed })),
    warm: async () => {},
    statuses: async () => {
      const answer = answering[Math.min(looks, answering.length - 1)]!;
      looks += 1;
      return ids.map((id, index) => (index < answer ? self(id) : new EtcdFailure("silent", "no answer within 800 ms")));
    },
  } as unknown as EtcdFleet;
  const etcd = { endpoints: ids.map((id) => `http://${id}:2379`), clusterId: "c1" };
  const { inventory, refusals } = await prepared(bareWorld({ etcd }, { etcd: async () => fleet }));
  return { looks, down: quorumSum([], inventory)!.down, refusals };
}

describe("the health check before a drill", () => {
  it("runs once when every member is healthy", async () => {
    assert.deepEqual(await prepareWith(3), { looks: 1, down: 0, refusals: [] });
  });

  it("is repeated when a member was only late", async () => {
    assert.deepEqual(await prepareWith(1, 2, 3), { looks: 3, down: 0, refusals: [] });
  });

  it("eventually accepts that a member is down", async () => {
    const { looks, down, refusals } = await prepareWith(1);
    assert.equal(looks, 3);
    assert.equal(down, 2);
    assert.match(
      refusals.join("\n"),
      /etcd would lose quorum: \d of 3 voters would be left \(2 are already unhealthy\)/,
    );
  });
});

describe("a drill that compares etcd's data", () => {
  it("is refused if its user may not read the hashes", async () => {
    const member = {
      host: "a",
      port: 2379,
      members: async () => [],
      hash: async () => Promise.reject(new EtcdFailure("refused", "etcdserver: permission denied")),
    };
    const etcd = { endpoints: ["http://a:2379"], clusterId: "c1", username: "drills", password: "p" };
    const fleet = { members: [member], warm: async () => {}, statuses: async () => [] };
    const { refusals } = await prepared(bareWorld({ etcd }, { etcd: async () => fleet }), {
      scenario: drillOf(stopping, { data: { kind: "etcd-hash" } }),
      kinds: { faults: plainFaults, probes: { "etcd-hash": etcdHash } },
    });
    assert.match(
      refusals.join("\n"),
      /^probe data: etcd gives the hash of its data \(HashKV\) only to users with the root role/m,
    );
  });
});

describe("a drill whose etcd user lacks a right", () => {
  const denied = async () => Promise.reject(new EtcdFailure("refused", "etcdserver: permission denied"));
  const member = { host: "a", port: 2379, members: async () => [], hash: denied, keys: denied };
  const etcd = { endpoints: ["http://a:2379"], clusterId: "c1", username: "drills", password: "p" };
  const fleet = { members: [member], warm: async () => {}, statuses: async () => [] };
  for (const [right, says] of [
    ["defragment", /^fault f: etcd gives the right to defragment only to users with the root role/m],
    ["keys", /^fault f: etcd denies access to the keys under /m],
  ] as const)
    it(`is refused if a fault needs it: ${right}`, async () => {
      const world = bareWorld({ etcd }, { etcd: async () => fleet });
      assert.match(
        (await prepared(world, { kinds: stopWith({ etcd: { rights: [right] } }) })).refusals.join("\n"),
        says,
      );
    });
});

describe("a drill on targets that an earlier run tagged", () => {
  /** AWS reports the tags for this long. */
  const refusalsWhen = async (toldForMs: number): Promise<readonly string[]> => {
    const clock = simulatedClock();
    const untilMs = clock.now() + toldForMs;
    const pick: Fault["pick"] = async (spec, context) => {
      const { marked } = await waitOutStaleTags(context, async () => ({
        marked: clock.now() < untilMs ? ["it carries the tags of run a"] : [],
      }));
      return { ...(await plainFaults["stop"]!.pick!(spec, context)), objections: marked };
    };
    const scenario = drillOf(["f", "g"].map((id) => ({ id, kind: "stop", at: 0 })));
    const { refusals } = await prepared(bareWorld(), { scenario, kinds: stopWith({ pick }) }, clock);
    assert.ok(clock.now() < untilMs || toldForMs < 30_000, "it does not wait for each fault");
    return refusals;
  };

  it("waits for AWS to report the tags gone", async () => {
    assert.deepEqual(await refusalsWhen(20_000), []);
  });

  it("is refused when they stay", async () => {
    assert.match((await refusalsWhen(50_000)).join(), /it carries the tags of run a/);
  });
});

describe("a drill whose planning is throttled", () => {
  const plannedAfter = async (failures: number): Promise<number> => {
    const throttled = Object.assign(new Error("Rate exceeded"), { name: "Throttling", $metadata: { attempts: 5 } });
    let looks = 0;
    const pick: Fault["pick"] = async (spec, context) => {
      looks += 1;
      if (looks <= failures) throw explain(throttled, "DescribeAutoScalingGroups", sampleEnvironment().aws!);
      return plainFaults["stop"]!.pick!(spec, context);
    };
    await prepared(bareWorld(), { kinds: stopWith({ pick }) });
    return looks;
  };

  it("is planned once the platform answers", async () => {
    assert.equal(await plannedAfter(2), 3);
  });

  it("gives up after a while, and names what throttles it", async () => {
    await assert.rejects(plannedAfter(Infinity), {
      exitCode: 4,
      message:
        "AWS is throttling DescribeAutoScalingGroups (Throttling) and refused it 5 times; try again when this account makes fewer calls",
    });
  });
});

describe("a drill and the hours in which it may run", () => {
  /** It is 03:04:05 UTC, and the drill may take 65 seconds. */
  const refusalsWithin = async (from: string, to: string) =>
    (await prepared(bareWorld({ timeZone: "Europe/Berlin", windows: [{ from, to }] }))).refusals;

  it("is allowed if it fits, including its full recovery timeout", async () => {
    assert.deepEqual(await refusalsWithin("04:04", "04:06"), []);
  });

  it("is refused when its recovery could last longer", async () => {
    assert.match(
      (await refusalsWithin("04:04", "04:05")).join(),
      /^this may take until fri 2026-01-02 04:05 in Europe\/Berlin, but the hours .* end fri 2026-01-02 04:05/,
    );
  });

  it("is refused before they begin", async () => {
    assert.match(
      (await refusalsWithin("04:05", "05:00")).join(),
      /^it is fri 2026-01-02 04:04 in Europe\/Berlin, but drills may only run every day 04:05-05:00/,
    );
  });
});

describe("a probe that can't work as configured", () => {
  const realProbes = { ...kinds, faults: plainFaults };

  it("is refused before anything is touched, just as in a run", async () => {
    const scenario = drillOf(stopping, {
      p: { kind: "http", url: "http://payments/", via: "direct", rate: 2, every: 100, badAbove: 0 },
    });
    await assert.rejects(prepared(bareWorld(), { scenario, kinds: realProbes }), {
      exitCode: 2,
      message: /^probe p: every is 100ms, and 2\/s is less than one request per window/,
    });
  });

  /** On nine etcd machines and a three-node cluster with Deployment and Service web. */
  const preparing = async (
    probe: Record<string, unknown>,
    more: Record<string, unknown> = {},
  ): Promise<readonly string[]> => {
    const { clock, api } = sampleClusterApi();
    for (const name of ["kube-system", "shop"])
      api.put("namespaces", { metadata: { name }, status: { phase: "Active" } });
    const environment = sampleEnvironment({
      kubernetes: { kubeconfig: "/k", context: "c", namespaces: ["shop"] },
      ...more,
    });
    const prometheus = {
      query: async (query: string) =>
        query === "up" ? { samples: [] } : Promise.reject(new QueryRefused(`parse error in ${query}`)),
    };
    const world = awsWorld({
      environment,
      kubernetes: async () => clientOn(api as never),
      prometheus: async () => prometheus,
    });
    const { select, ...own } = probe;
    const spec = { ...kinds.probes[own["kind"] as string]!.schema.loose().parse(own), ...(select ? { select } : {}) };
    const scenario = drillOf(stopping, { p: spec as never });
    const { refusals } = await prepared(world, { scenario, kinds: realProbes }, clock);
    return refusals.filter((line) => /environment file/.test(line));
  };

  const misfits: [probe: Record<string, unknown>, mistyped: Record<string, unknown>, why: RegExp][] = [
    [
      { kind: "pods-ready", select: { labels: { app: "web" } } },
      { select: { labels: { app: "wbe" } } },
      /matches no pod, and no workload that would create one/,
    ],
    [
      { kind: "pods-gone", select: { namespace: "shop" } },
      { select: { namespace: "shpo" } },
      /there is no namespace shpo; there are kube-system, shop/,
    ],
    [
      { kind: "workload-available", select: { owner: "deployment/web" } },
      { select: { owner: "deployment/wbe" } },
      /matches no workload/,
    ],
    [
      { kind: "endpoints", select: { names: ["web"] } },
      { select: { names: ["wbe"] } },
      /there is no EndpointSlice for wbe/,
    ],
    [{ kind: "nodes-ready", select: { zone: "eu-west-1a" } }, { select: { zone: "eu-west-1z" } }, /there is no zone/],
    [{ kind: "kube-api" }, { namespace: "shpo" }, /there is no namespace shpo/],
    [
      { kind: "instances-running", select: { role: "etcd" } },
      { select: { role: "etdc" } },
      /matches no running instance/,
    ],
    [
      { kind: "asg-capacity", select: { names: ["peer-1"] } },
      { select: { names: ["pere-1"] } },
      /matches none of the existing Auto Scaling Groups: peer-1, peer-2/,
    ],
    [
      { kind: "volumes-attached", select: { names: ["peer-1"] } },
      { select: { names: ["pere-1"] } },
      /matches no running instance with a data volume/,
    ],
    [{ kind: "prometheus", query: "up", is: "== 1" }, { query: "up(" }, /parse error in up\(/],
  ];
  for (const [probe, mistyped, why] of misfits) {
    it(`is refused for a typo in ${String(probe["kind"])}`, async () => {
      const prometheus = { prometheus: { url: "http://prometheus.test" } };
      assert.deepEqual(await preparing(probe, prometheus), []);
      await assert.rejects(preparing({ ...probe, ...mistyped }, prometheus), { exitCode: 2, message: why });
    });
  }

  it("is refused if the environment doesn't name its target", async () => {
    for (const [section, probe] of Object.entries({
      etcd: { kind: "etcd-write" },
      prometheus: { kind: "prometheus", query: "up", is: "== 1" },
      kubernetes: { kind: "pods-ready" },
      aws: { kind: "asg-capacity" },
    }))
      assert.deepEqual(await preparing(probe, { [section]: undefined }), [
        `the environment file has no section ${section}, which this needs: add it there`,
      ]);
  });

  it("is refused if too many nodes share its rate", () => {
    const nodes = ["a", "b", "c"].map((name) => ({ uid: name, name, zone: "z", instanceId: undefined, labels: {} }));
    const context = { name: "p", inventory: { kubernetes: { nodes } } } as unknown as PreflightContext;
    const spec = http.schema.parse({ url: "http://payments/", via: "node-local", rate: "20/s" }) as never;
    assert.throws(
      () => http.preflight!(spec, context),
      /for each of 3 nodes is less than one request per window; set every to 150ms or more/,
    );
    assert.throws(
      () => http.preflight!({ ...(spec as object), select: { names: ["d"] } } as never, context),
      /matches no node/,
    );
  });
});
