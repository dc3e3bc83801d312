import { parseWorkloadId, type Labels } from "../../core/index.ts";
import { schemas } from "../../kubernetes-model/index.ts";
import {
  intercepts,
  resources as known,
  unlessForbidden,
  unlessGone,
  webhookResources,
  webhookSelects,
  type AdmissionWebhook,
  type Resource,
  type V1Namespace,
  type V1ValidatingWebhookConfiguration,
} from "../../platform/index.ts";
import type { Admission, SeenWebhook } from "../snapshot.ts";
import { digestsOf } from "./digests.ts";
import { validitiesIn } from "./validity.ts";

type Configuration = Admission["configurations"][number];

/** @param list lists a resource in the whole cluster */
export async function readAdmission(
  list: <Raw, T>(resource: Resource, keep: (raw: Raw) => T | undefined) => Promise<readonly T[]>,
): Promise<Admission> {
  const lists = Object.entries(webhookResources).map(([kind, resource]) =>
    list(resource, (raw: V1ValidatingWebhookConfiguration) => configurationOf(kind, raw)),
  );
  const configurations = (await Promise.all(lists.map(unlessGone))).flatMap((found) => found ?? []);
  const listing = list(
    known.namespaces,
    ({ metadata }: V1Namespace) => [metadata?.name ?? "", metadata?.labels ?? {}] as const,
  );
  // Without webhooks for pods, only a change that adds one needs the labels.
  const areNeeded = configurations.some(({ webhooks }) => webhooks.length > 0);
  const namespaces = await (areNeeded ? listing : unlessGone(unlessForbidden(listing)));
  return { configurations, ...(namespaces && { namespaces: Object.fromEntries(namespaces) }) };
}

function admitsPods(webhook: AdmissionWebhook): boolean {
  return intercepts(webhook, "CREATE", known.pods);
}

export function configurationOf(
  kind: string,
  { metadata, webhooks = [] }: V1ValidatingWebhookConfiguration,
): Configuration {
  const configuration = `${kind} ${metadata?.name}`;
  return {
    name: configuration,
    digests: digestsOf("", { webhooks: webhooks.filter((webhook) => !admitsPods(webhook)) }),
    webhooks: webhooks.filter(admitsPods).map((webhook) => {
      const { name, failurePolicy, objectSelector = {}, namespaceSelector = {}, ...others } = webhook;
      const { clientConfig, matchConditions = [] } = others;
      const { service, caBundle = "" } = clientConfig;
      const authority = validitiesIn(Buffer.from(caBundle, "base64").toString()).at(-1);
      return {
        name,
        configuration,
        failurePolicy: failurePolicy === "Ignore" ? "Ignore" : "Fail",
        // A webhook that is called by a URL has no Service, and is assumed to stay up.
        ...(service && { service: `${service.namespace}/${service.name}` }),
        ...(matchConditions.length > 0 && { conditional: true }),
        ...(authority && { authority }),
        objectSelector: schemas.labelSelector.parse(objectSelector),
        namespaceSelector: schemas.labelSelector.parse(namespaceSelector),
        digests: digestsOf("webhooks", others),
      };
    }),
  };
}

/**
 * The webhooks that are called when a pod of these workloads is created.
 *
 * @param workloads their ids, such as `bank/deployment/web`, and the labels of their pods
 */
export function webhooksFor(
  { configurations, namespaces = {} }: Admission,
  workloads: readonly { readonly id: string; readonly labels: Labels }[],
): SeenWebhook[] {
  const labelsOf = (name: string): Labels => ({ "kubernetes.io/metadata.name": name, ...namespaces[name] });
  return configurations
    .flatMap(({ webhooks }) => webhooks)
    .flatMap(({ objectSelector, namespaceSelector, digests: _digests, ...webhook }) => {
      const covers = workloads
        .filter(({ id, labels }) =>
          webhookSelects({ objectSelector, namespaceSelector }, labels, labelsOf(parseWorkloadId(id).namespace)),
        )
        .map(({ id }) => id);
      return covers.length === 0 ? [] : [{ ...webhook, covers }];
    });
}
