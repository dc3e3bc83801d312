import type { Labels } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { staysAnnotations, watchdogLabels as labels } from "../../kinds/index.ts";
import { isGone, type KubernetesConnection } from "../../platform/index.ts";
import type { SecretName } from "./secret.ts";

export type JobSettings = NonNullable<NonNullable<Environment["watchdog"]>["job"]>;

const deadlineMs = 10_000;
/** How long a finished Job is kept for inspection, in seconds. */
const keptSeconds = 3_600;

/** How the pod identifies its Job: the cluster writes both values into the pod's labels. */
const jobVariables = [
  { name: "WATCHDOG_JOB", valueFrom: { fieldRef: { fieldPath: "metadata.labels['job-name']" } } },
  { name: "WATCHDOG_JOB_UID", valueFrom: { fieldRef: { fieldPath: "metadata.labels['controller-uid']" } } },
] as const;

/** The Job that this pod belongs to; undefined if an older version created it. */
export function ownJob(
  variables: Readonly<Record<string, string | undefined>>,
): { readonly name: string; readonly uid: string } | undefined {
  const [name, uid] = jobVariables.map((one) => variables[one.name]);
  return name && uid ? { name, uid } : undefined;
}

/**
 * The Job that runs `firedrill watchdog` in the cluster. Its pod meets the `restricted` Pod Security Standard.
 *
 * @param settings of the environment file
 * @param secret what it shares with the harness
 * @param hit the names of the nodes that the drill will hit: it avoids them if it can
 * @param called the Job's name; that of the Secret when left out
 */
export function watchdogJob(
  { image, serviceAccount }: JobSettings,
  { namespace, name }: SecretName,
  annotations: Labels,
  hit: readonly string[] = [],
  called = name,
): object {
  const elsewhere = hit.map((node) => ({ key: "metadata.name", operator: "NotIn", values: [node] }));
  return {
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: called, namespace, annotations, labels },
    spec: {
      backoffLimit: 20,
      ttlSecondsAfterFinished: keptSeconds,
      template: {
        metadata: { annotations: { ...annotations, ...staysAnnotations }, labels },
        spec: {
          serviceAccountName: serviceAccount,
          restartPolicy: "OnFailure",
          ...(hit.length === 0
            ? {}
            : {
                affinity: {
                  nodeAffinity: {
                    preferredDuringSchedulingIgnoredDuringExecution: [
                      { weight: 100, preference: { matchFields: elsewhere } },
                    ],
                  },
                },
              }),
          // The image decides which user.
          securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
          containers: [
            {
              name: "watchdog",
              image,
              args: ["watchdog", "--secret", `${namespace}/${name}`],
              env: jobVariables,
              securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ["ALL"] } },
            },
          ],
        },
      },
    },
  };
}

/** Starts it. */
export async function createJob(
  job: object,
  { namespace }: SecretName,
  connection: Pick<KubernetesConnection, "request">,
): Promise<void> {
  const path = `/apis/batch/v1/namespaces/${encodeURIComponent(namespace)}/jobs`;
  await connection.request(
    { verb: "create", resource: "jobs", namespace, method: "POST", path, body: job },
    { deadlineMs },
  );
}

/** Removes it with its pod. */
export async function removeJob(
  { namespace, name }: SecretName,
  connection: Pick<KubernetesConnection, "request">,
): Promise<void> {
  const path = `/apis/batch/v1/namespaces/${encodeURIComponent(namespace)}/jobs/${encodeURIComponent(name)}`;
  const body = { apiVersion: "v1", kind: "DeleteOptions", propagationPolicy: "Background" };
  try {
    await connection.request(
      { verb: "delete", resource: "jobs", namespace, name, method: "DELETE", path, body },
      { deadlineMs },
    );
  } catch (error) {
    if (!isGone(error)) throw error;
  }
}
