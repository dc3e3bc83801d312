// Real Karpenter with its kwok provider.
import { settlesAt } from "../eventually.ts";
import { givenFolder } from "../given.ts";
import { instanceTypeName, zoneKey, type Reconcile } from "../kwok/cloud.ts";
import { deployment, startKwokCluster } from "../kwok/cluster.ts";
import { optIn, zones } from "../moto/account.ts";
import type { Moto } from "../moto/moto.ts";
import type { Raw } from "../raw.ts";
import { put } from "../scratch.ts";

export const poolPath = "/apis/karpenter.sh/v1/nodepools/default";
export const bootMs = 5_000;
export const zoneIdKey = "topology.k8s.aws/zone-id";
const zoneIds = zones.map((_, index) => `euw1-az${index + 1}`);
export const claimsPath = "/apis/karpenter.sh/v1/nodeclaims";

/** As on AWS, each offering has its zone's name and id. The first zone is the cheapest. */
const instanceType = {
  name: instanceTypeName,
  architecture: "amd64",
  operatingSystems: ["linux"],
  resources: { cpu: "2", memory: "8Gi" },
  offerings: zones.map((zone, index) => ({
    Price: 1 + index,
    Requirements: Object.entries({
      "karpenter.sh/capacity-type": "on-demand",
      [zoneKey]: zone,
      [zoneIdKey]: zoneIds[index],
    }).map(([key, value]) => ({ key, operator: "In", values: [value] })),
  })),
};

const nodeClass = {
  apiVersion: "karpenter.kwok.sh/v1alpha1",
  kind: "KWOKNodeClass",
  metadata: { name: "default" },
  spec: { nodeRegistrationDelay: `${bootMs / 1_000}s` },
};
const nodePool = {
  apiVersion: "karpenter.sh/v1",
  kind: "NodePool",
  metadata: { name: "default", labels: optIn },
  spec: {
    disruption: { consolidateAfter: "Never", budgets: [{ nodes: "100%" }] },
    template: {
      spec: {
        nodeClassRef: { group: "karpenter.kwok.sh", kind: nodeClass.kind, name: "default" },
        requirements: [{ key: "kubernetes.io/os", operator: "In", values: ["linux"] }],
      },
    },
  },
};

/** As Karpenter's AWS provider does. */
const deleteLostClaims: Reconcile = async (api, { lost }) => {
  if (lost.length === 0) return;
  const claims: Raw = await api.call("GET", claimsPath);
  for (const { metadata, status } of claims.items)
    if (!metadata.deletionTimestamp && lost.includes(status?.providerID?.split("/").at(-1)))
      await api.call("DELETE", `${claimsPath}/${metadata.name}`);
};

/** A cluster for one test, whose Deployment `web` is ready on nodes of the pool `default`. */
export async function startCluster(moto: Moto, replicas: number, spread?: Record<string, string>) {
  const given = givenFolder(
    "FIREDRILL_KARPENTER",
    ["karpenter", "crds", "kwok", "stage-fast.yaml"],
    "test/kwok/README.md",
  );
  const cluster = await startKwokCluster(moto, given, deleteLostClaims);
  const { api, home, kubectl, create, readyPods } = cluster;
  await kubectl("create", "--validate=false", "-f", `${given("crds")}/`);
  await kubectl("wait", "--for=condition=Established", "crd", "--all");
  const constraint = { maxSkew: 1, labelSelector: { matchLabels: { app: "web" } }, ...spread };
  await create(nodeClass, nodePool, deployment("web", replicas, spread && { topologySpreadConstraints: [constraint] }));
  if (spread?.["topologyKey"] === zoneIdKey) {
    // Unlike those of AWS, kwok's instance types don't list their zones' ids, so the pool has to.
    const requirements = [{ key: zoneIdKey, operator: "In", values: zoneIds }];
    await api.call("PATCH", poolPath, { spec: { template: { spec: { requirements } } } });
  }
  const types = put(home, "types.json", JSON.stringify([instanceType]));
  await cluster.startAutoscaler(given("karpenter"), "--disable-leader-election", `--instance-types-file-path=${types}`);
  await settlesAt(replicas, readyPods, 120_000);
  return { ...cluster, user: moto.newUser(cluster.environment) };
}

export type Cluster = Awaited<ReturnType<typeof startCluster>>;
