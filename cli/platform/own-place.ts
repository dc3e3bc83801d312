import type { OwnPlace } from "../../runner/platform/index.ts";

/**
 * Where this process runs, if it is in a pod: from the variables that Kubernetes gives every pod, and from the downward
 * API.
 */
export function ownPlace(variables: NodeJS.ProcessEnv): OwnPlace | undefined {
  const { KUBERNETES_SERVICE_HOST: api, POD_NAME, POD_NAMESPACE, NODE_NAME, NODE_ZONE } = variables;
  if (!api) return undefined;
  // A field that this version of Kubernetes doesn't fill is empty.
  return {
    pod: POD_NAME || undefined,
    namespace: POD_NAMESPACE || undefined,
    node: NODE_NAME || undefined,
    zone: NODE_ZONE || undefined,
  };
}
