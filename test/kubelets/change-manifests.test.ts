import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { createInterface } from "node:readline";
import type {
  V1DaemonSet,
  V1EndpointSlice,
  V1PodDisruptionBudget,
  V1Pod,
  V1PodList,
  V1StatefulSet,
} from "@kubernetes/client-node";
import { forecastChange } from "../../runner/forecast/change/forecast-change.ts";
import { overlayManifests } from "../../runner/forecast/change/manifests/index.ts";
import { lostSafeguards } from "../../runner/forecast/change/manifests/safeguards.ts";
import { forecast, snapshotSchema, type Snapshot } from "../../runner/forecast/index.ts";
import { afterTest } from "../scratch.ts";
import { objectsOf, yamlOf, type Release } from "./change/releases.ts";
import { harmful, harmless, type Row } from "./change/rows.ts";
import { kubectlCommand } from "./cluster/api.ts";
import { api, clusterAdmin, createNamespace, kubectl, newUser, nodes, until, useCluster } from "./cluster/index.ts";
import { manifestsIn } from "../runner/forecast/change/sample.ts";

const rows = Object.entries({ ...harmless, ...harmful });
type Stage = "old" | "new";

function releaseOf({ from = {}, to }: Row, stage: Stage): Release | null {
  return stage === "old" ? from : to && { ...from, ...to };
}

/** The rows whose controllers still have something to do, according to the API server. */
async function unsettled(namespace: string, stage: Stage): Promise<string[]> {
  const list = async <T>(base: string, resource: string) =>
    (await api<{ items: T[] }>(`${base}/namespaces/${namespace}/${resource}`)).items;
  const kinds = ["deployments", "statefulsets", "daemonsets"];
  const workloads = (
    await Promise.all(kinds.map((kind) => list<V1StatefulSet & V1DaemonSet>("/apis/apps/v1", kind)))
  ).flat();
  const pods = await list<V1Pod>("/api/v1", "pods");
  const budgets = await list<V1PodDisruptionBudget>("/apis/policy/v1", "poddisruptionbudgets");
  const slices = await list<V1EndpointSlice>("/apis/discovery.k8s.io/v1", "endpointslices");
  const isSettled = (name: string, row: Row): boolean => {
    const release = releaseOf(row, stage);
    const own = pods.filter(({ metadata }) => metadata!.labels!["app"] === name);
    if (!release) return own.length === 0;
    const { metadata, spec, status } = workloads.find((one) => one.metadata!.name === name)!;
    const wants = release.autoscaler?.[0] ?? spec!.replicas ?? nodes.length;
    const { ready, pending, updated } = (stage === "new" && row.endsWith) || {
      ready: wants,
      pending: 0,
      updated: wants,
    };
    const budget = budgets.find((one) => one.metadata!.name === name);
    const addresses = slices
      .filter((slice) => slice.metadata!.labels!["kubernetes.io/service-name"] === name)
      .flatMap(({ endpoints }) => endpoints ?? []);
    return (
      status?.observedGeneration === metadata!.generation &&
      (status?.updatedReplicas ?? status?.updatedNumberScheduled ?? 0) === updated &&
      own.length === ready + pending &&
      own.filter((pod) => pod.status?.conditions?.some(({ reason }) => reason === "Unschedulable")).length ===
        pending &&
      addresses.filter(({ conditions }) => conditions?.ready).length === ready &&
      (!budget ||
        (budget.status?.observedGeneration === budget.metadata!.generation && budget.status?.currentHealthy === ready))
    );
  };
  return rows.filter(([name, row]) => !isSettled(name, row)).map(([name]) => name);
}

/** Collects the Services that kubectl sees lose their last ready address, until the returned function is called. */
async function watchGaps(namespace: string): Promise<() => ReadonlySet<string>> {
  const [program, ...args] = kubectlCommand(
    "get",
    `--raw=/apis/discovery.k8s.io/v1/namespaces/${namespace}/endpointslices?watch=1&resourceVersion=0`,
  );
  const child = spawn(program, args, { stdio: ["ignore", "pipe", "inherit"] });
  afterTest(() => child.kill());
  const serving = new Map<string, string>();
  const gaps = new Set<string>();
  const lines = createInterface(child.stdout).on("line", (line) => {
    const { type, object } = JSON.parse(line) as { type: string; object: V1EndpointSlice };
    assert.notEqual(type, "ERROR", line);
    const [slice, service] = [object.metadata!.name!, object.metadata!.labels!["kubernetes.io/service-name"]!];
    if (type !== "DELETED" && object.endpoints?.some(({ conditions }) => conditions?.ready))
      serving.set(slice, service);
    else if (serving.delete(slice) && ![...serving.values()].includes(service)) gaps.add(service);
  });
  await until("the watch", () => serving.size > 0);
  return () => {
    assert.equal(child.exitCode, null, "the watch has ended early");
    lines.close();
    child.kill();
    return gaps;
  };
}

describe("the forecast of manifests, against applying them on real kubelets", function () {
  this.timeout("12m");
  useCluster();
  let namespace: string;
  let gaps: ReadonlySet<string>;
  const snapshots = {} as Record<Stage, Snapshot>;

  const objectsAt = (stage: Stage, some = rows): object[] =>
    some.flatMap(([name, row]) => {
      const release = releaseOf(row, stage);
      return release ? objectsOf(name, namespace, release) : [];
    });
  const constant = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "settings" } };
  const yamlAt = (stage: Stage, some = rows) => yamlOf([constant, ...objectsAt(stage, some)]);

  before("apply all the old manifests, then all the new ones", async () => {
    const shop = await createNamespace("change");
    namespace = shop.name;
    const user = newUser();
    const pruned = ["apps/v1/Deployment", "core/v1/Service", "policy/v1/PodDisruptionBudget"].map(
      (kind) => `--prune-allowlist=${kind}`,
    );
    let stopWatching: (() => ReadonlySet<string>) | undefined;
    for (const stage of ["old", "new"] as const) {
      if (stage === "new") stopWatching = await watchGaps(namespace);
      await shop.kubectl("apply", "--prune", "--all", ...pruned, "-f", user.write("all.yaml", yamlAt(stage)));
      let waiting: string[] = [];
      await until(
        "the rollouts",
        async () => (waiting = await unsettled(namespace, stage)).length === 0,
        300_000,
      ).catch((cause: unknown) => {
        throw new Error(`these ${stage} manifests have not settled: ${waiting.join(", ")}`, { cause });
      });
      await user.expectExit(0, "forecast", "--kubeconfig", clusterAdmin, "--out", "none", "--save", "snapshot.json");
      snapshots[stage] = snapshotSchema.parse(JSON.parse(readFileSync(join(user.folder, "snapshot.json"), "utf8")));
    }
    gaps = stopWatching!();
  });

  after("remove the pods, which would slow down the tests that follow", async () => {
    await kubectl(
      "delete",
      "validatingwebhookconfiguration,namespace",
      namespace,
      "--ignore-not-found",
      "--wait=false",
    );
    await until(
      "the end of the pods",
      async () => (await api<V1PodList>(`/api/v1/namespaces/${namespace}/pods`)).items.length === 0,
    );
  });

  /** What a forecast says about one row, without the names of the nodes that the scheduler happened to pick. */
  function outcomeOf(name: string, snapshot: Snapshot): object {
    const { services, risks } = forecast(snapshot);
    const isAbout = ({ id }: { id: string }): boolean => id.includes(`${namespace}/`) && id.endsWith(`/${name}`);
    const isOwn = (one: { namespace: string; name: string }): boolean =>
      one.namespace === namespace && one.name === name;
    return {
      services: services.filter(isAbout).map(({ wants, works, worst, zones }) => ({
        wants,
        works,
        worst: worst?.state,
        down: zones.filter(({ state }) => state === "down").length,
        left: zones.map(({ left }) => left).sort((a, b) => a - b),
      })),
      risks: [...risks, ...lostSafeguards(snapshots.old, snapshot)]
        .filter(isAbout)
        .map(({ id, severity }) => `${severity} ${id}`),
      budgets: snapshot.budgets.filter(isOwn),
      endpoints: snapshot.services.filter(isOwn).map(({ ready, workloads, only }) => ({ ready, workloads, only })),
    };
  }

  for (const [name, row] of rows) {
    it(`agrees that ${name} is ${name in harmless ? "harmless" : "harmful"}`, () => {
      const overlay = overlayManifests(snapshots.old, manifestsIn(yamlAt("new", [[name, row]])), {
        previous: manifestsIn(yamlAt("old", [[name, row]])),
        namespace,
      });
      assert.deepEqual(overlay.unknowns, []);
      assert.deepEqual(outcomeOf(name, overlay.after), outcomeOf(name, snapshots.new));

      const { worse, during } = forecastChange(snapshots.old, overlay, "down").change;
      assert.deepEqual(worse.map(({ kind }) => kind).sort(), row.worse ?? []);
      assert.equal(gaps.has(name), row.gap === true, "what kubectl saw");
      assert.equal(
        during.length > 0 || worse.some(({ kind }) => kind === "removed"),
        gaps.has(name),
        "the forecast of a gap",
      );
    });
  }

  it("finds no change in manifests that are applied already, without the old ones", () => {
    for (const stage of ["old", "new"] as const) {
      const { after: _, ...found } = overlayManifests(snapshots[stage], manifestsIn(yamlOf(objectsAt(stage))), {
        namespace,
      });
      assert.deepEqual(found, { edits: [], disruptions: [], unknowns: [], risks: [] });
    }
  });

  it("saves no value of an environment variable", () => {
    assert.doesNotMatch(JSON.stringify(snapshots.new), /hunter2/);
  });
});
