import { ignoreError } from "../errors.ts";
import { allTexts, query, QueryError, regionalApi } from "../query.ts";
import {
  defineResource,
  isAlreadyExists,
  isNotFound,
  nodes,
  pods,
  startInformer,
  type Client,
} from "./client/index.ts";
import { kubeletFolder } from "./kubelet/context.ts";
import { pause } from "../time.ts";
import type { ClusterTiming } from "./names.ts";
import type { KubeObject, Node } from "./objects.ts";

interface Claim extends KubeObject {
  spec: { accessModes: string[]; resources: { requests: object }; storageClassName?: string; volumeName?: string };
}
const claims = defineResource<Claim>("v1", "PersistentVolumeClaim", "persistentvolumeclaims");
const volumes = defineResource<KubeObject & { spec: object }>("v1", "PersistentVolume", "persistentvolumes", false);

interface CloudController {
  readonly client: Client;
  readonly timing: Pick<ClusterTiming, "cloudPeriodMs" | "collectsPods">;
  readonly isGone: (instanceId: string) => Promise<boolean>;
  readonly log: (line: string) => void;
}

/**
 * Deletes unready nodes whose instances are gone, and creates a volume for each claim. All masters do this without an
 * election, as both are idempotent.
 */
export async function runCloudController(controller: CloudController): Promise<never> {
  const { client, timing, log } = controller;
  const known = {
    nodes: startInformer(client, nodes, { log }).store,
    claims: startInformer(client, claims, { log }).store,
  };
  const tell = (error: unknown): void => log(String(error));
  for (;;) {
    for (const node of [...known.nodes.values()]) await deleteIfGone(node, controller).catch(tell);
    for (const claim of [...known.claims.values()])
      if (claim.spec.volumeName === undefined) await provide(claim, client).catch(tell);
    await pause(timing.cloudPeriodMs);
  }
}

/**
 * The scheduler won't place a pod with an unbound claim. The volume exists only to satisfy it: kubelets keep a folder
 * for each claim.
 */
async function provide(
  { metadata: { name, namespace, uid }, spec: { accessModes, resources, storageClassName } }: Claim,
  client: Client,
): Promise<void> {
  const spec = {
    accessModes,
    storageClassName,
    capacity: resources.requests,
    claimRef: { name, namespace, uid },
    hostPath: { path: `${kubeletFolder}/claims/${namespace}/${name}` },
  };
  await ignoreError(isAlreadyExists, client.create(volumes, { metadata: { name: `pvc-${uid}` }, spec }));
}

export async function deleteIfGone(
  { metadata: { name, uid }, spec, status }: Node,
  { client, timing, isGone, log }: CloudController,
): Promise<void> {
  const isReady = status?.conditions?.some((each) => each.type === "Ready" && each.status === "True");
  // aws:///eu-west-1a/i-0123456789abcdef0
  const instanceId = spec.providerID?.split("/").at(-1);
  if (isReady || !instanceId || !(await isGone(instanceId))) return;
  // Listed while the node is there: a machine that gets the same address has the same name.
  const orphans = timing.collectsPods
    ? (await client.list(pods, { fieldSelector: `spec.nodeName=${name}` })).items
    : [];
  try {
    await client.delete(nodes, { name }, { preconditions: { uid } });
  } catch (error) {
    if (isNotFound(error)) return;
    throw error;
  }
  log(`deleted node ${name}, as ${instanceId} is gone`);
  for (const { metadata } of orphans) {
    await client
      .delete(pods, metadata, { gracePeriodSeconds: 0, preconditions: { uid: metadata.uid } })
      .catch((error: unknown) => log(String(error)));
  }
}

/** As in the AWS cloud provider: an instance is gone when it is terminated or no longer known. */
export function isGoneFromEc2(region: string): CloudController["isGone"] {
  const ec2 = regionalApi("ec2", region);
  return async (instanceId) => {
    try {
      const xml = await query(ec2, "DescribeInstances", { "InstanceId.1": instanceId });
      const state = /<instanceState>(.*?)<\/instanceState>/s.exec(xml)?.[1] ?? "";
      return allTexts(state, "name")[0] === "terminated";
    } catch (error) {
      if (error instanceof QueryError && error.code === "InvalidInstanceID.NotFound") return true;
      throw error;
    }
  };
}
