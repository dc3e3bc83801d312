/** Which admission webhooks the API server calls for a request. */
import type { V1ValidatingWebhook } from "@kubernetes/client-node";
import type { Labels } from "../../core/index.ts";
import { matchesSelector } from "../../kubernetes-model/index.ts";
import { groupOf, type Resource } from "./api.ts";

const base = "/apis/admissionregistration.k8s.io/v1";

/** By kind. */
export const webhookResources: Readonly<Record<string, Resource>> = {
  MutatingWebhookConfiguration: { base, name: "mutatingwebhookconfigurations" },
  ValidatingWebhookConfiguration: { base, name: "validatingwebhookconfigurations" },
};

/** Both kinds have the same fields, as far as we read them. */
export type AdmissionWebhook = V1ValidatingWebhook;

/** Whether its rules name this operation on a namespaced resource. */
export function intercepts(
  { rules = [] }: AdmissionWebhook,
  operation: "CREATE" | "UPDATE",
  resource: Resource,
): boolean {
  const has = (list: readonly string[] = [], ...values: string[]): boolean =>
    list.some((one) => one === "*" || values.includes(one));
  return rules.some(
    ({ operations, apiGroups, resources, scope }) =>
      scope !== "Cluster" &&
      has(operations, operation) &&
      has(apiGroups, groupOf(resource)) &&
      has(resources, resource.name, `${resource.name}/*`, "*/*"),
  );
}

/** Whether its selectors match an object. Its `matchConditions`, which only the API server can evaluate, may still not. */
export function webhookSelects(
  webhook: Pick<AdmissionWebhook, "objectSelector" | "namespaceSelector">,
  labels: Labels = {},
  namespaceLabels: Labels = {},
): boolean {
  return matchesSelector(webhook.objectSelector, labels) && matchesSelector(webhook.namespaceSelector, namespaceLabels);
}
