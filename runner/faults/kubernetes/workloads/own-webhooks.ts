/** The admission webhooks that go down with a Deployment. */
import type { Labels } from "../../../core/index.ts";
import { serviceSelects } from "../../../kubernetes-model/index.ts";
import {
  intercepts,
  resources,
  webhookResources,
  webhookSelects,
  type AdmissionWebhook,
  type KubernetesClient,
  type KubernetesObject,
  type V1Deployment,
  type V1Service,
} from "../../../platform/index.ts";

type Configuration = KubernetesObject & { readonly webhooks?: readonly AdmissionWebhook[] };

/** Those whose Service selects its pods. */
export async function webhooksServedBy(
  { metadata: { namespace } = {}, spec }: V1Deployment,
  client: KubernetesClient,
  signal: AbortSignal | undefined,
): Promise<AdmissionWebhook[]> {
  const lists = await Promise.all(
    Object.values(webhookResources).map((resource) =>
      client.all(resource, {}, ({ webhooks }: Configuration) => webhooks, { signal }),
    ),
  );
  const near = lists.flat(2).filter(({ clientConfig }) => clientConfig.service?.namespace === namespace);
  if (near.length === 0) return [];
  const labels = spec?.template.metadata?.labels ?? {};
  const nameIfOwn = ({ metadata, spec }: V1Service) => (serviceSelects(spec, labels) ? metadata?.name : undefined);
  const services = await client.all(resources.services, { namespace }, nameIfOwn, { signal });
  return near.filter(({ clientConfig }) => services.includes(clientConfig.service!.name));
}

/** Why a Deployment couldn't come back from zero replicas: one of its own webhooks would have to admit that. */
export function whyStuckAtZero(
  { metadata, spec }: V1Deployment,
  webhooks: readonly AdmissionWebhook[],
  namespaceLabels: Labels | undefined,
): string[] {
  const podLabels = spec?.template.metadata?.labels;
  const steps = [
    ["CREATE", resources.pods, podLabels, "its own new pods"],
    ["UPDATE", resources.replicasets, podLabels, "the change to its ReplicaSet"],
    ["UPDATE", resources.deployments, metadata?.labels, "that change"],
  ] as const;
  const blocked = steps.flatMap(([operation, resource, labels, what]) =>
    webhooks
      .filter((one) => one.failurePolicy !== "Ignore" && intercepts(one, operation, resource))
      .filter((one) => webhookSelects(one, labels, namespaceLabels))
      .map(
        ({ name }) =>
          `deployment/${metadata?.name} could not be scaled up again: it serves the webhook ${name}, which has failurePolicy Fail and has to admit ${what}; exclude namespace ${metadata?.namespace} in the webhook's namespaceSelector`,
      ),
  );
  return blocked.slice(0, 1);
}
