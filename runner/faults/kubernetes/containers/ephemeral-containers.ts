/** Helpers that faults add to running pods, as `kubectl debug` does. */
import { commandLines, ExpectedError, messageOf } from "../../../core/index.ts";
import type { FaultContext, ObserveContext } from "../../../kinds/index.ts";
import {
  isForbidden,
  isPassing,
  kubectlAsAdministrator,
  mayWe,
  resources,
  unlessGone,
  whoAreWe,
  type PodRef,
  type V1Container,
  type V1Pod,
  type World,
} from "../../../platform/index.ts";
import { retry } from "../../../undoing/index.ts";

/** Includes pulling the image. */
export const helperStartMs = 120_000;
const pollMs = 250;
export const subresource = "pods/ephemeralcontainers";

/** A dry run; undefined if the helper would be admitted. */
export async function tryHelper(
  pod: PodRef,
  helper: V1Container,
  world: World,
): Promise<{ readonly by: "rbac" | "admission"; readonly says: string } | undefined> {
  const client = await world.kubernetes();
  try {
    await client.addEphemeralContainer(pod, helper, { dryRun: true });
    return undefined;
  } catch (error) {
    if (isPassing(error)) throw error;
    // Admission refuses with the same status as RBAC.
    const right = { apiGroup: "", resource: subresource, verb: "patch", namespace: pod.namespace };
    return isForbidden(error) && !(await mayWe(right, client.connection))
      ? { by: "rbac", says: await howToGrant(pod.namespace, world) }
      : { by: "admission", says: messageOf(error) };
  }
}

/**
 * Whether Pod Security would refuse a helper that needs more than `baseline` allows. The dry run of an ephemeral
 * container doesn't get that far without the right to add one, so this tries a pod, or else reads the namespace's label.
 */
export async function breaksPodSecurity(namespace: string, helper: V1Container, world: World): Promise<boolean> {
  const client = await world.kubernetes();
  if (!(await mayWe({ apiGroup: "", resource: "pods", verb: "create", namespace }, client.connection))) {
    const { metadata } = (await client.find({ resource: resources.namespaces, name: namespace })) ?? {};
    return ["baseline", "restricted"].includes(metadata?.labels?.["pod-security.kubernetes.io/enforce"] ?? "");
  }
  const pod = { apiVersion: "v1", kind: "Pod", metadata: { name: helper.name }, spec: { containers: [helper] } };
  return client.create(resources.pods, namespace, pod, { dryRun: true }).then(
    () => false,
    (error: unknown) => {
      if (isPassing(error)) throw error;
      return isPodSecurity(messageOf(error));
    },
  );
}

/** The API server gives no reason of its own for it. */
export const isPodSecurity = (message: string): boolean => message.includes("violates PodSecurity");

interface Launch {
  /** Reads the pod, and throws if there is no point in waiting. */
  read(): Promise<V1Pod>;
  /** What to do if the helper doesn't start. */
  readonly advice: string;
}

/** Adds a helper, and waits until it runs. */
export async function launchHelper(
  pod: PodRef,
  helper: V1Container,
  { read, advice }: Launch,
  context: FaultContext,
): Promise<void> {
  const { world, clock, signal, stopping } = context;
  const client = await world.kubernetes();
  await retry(context, () => client.addEphemeralContainer(pod, helper, { signal }));
  const deadlineMs = clock.now() + helperStartMs;
  for (;;) {
    const { running, waiting, terminated } = helpersIn(await read(), helper.name)[0]?.state ?? {};
    if (running) return;
    const { reason = "no word from its kubelet", message } = terminated ?? waiting ?? {};
    if (terminated || /BackOff|Invalid|Error$/.test(reason) || clock.now() > deadlineMs)
      throw new ExpectedError(`the ephemeral container in ${pod.name} did not start (${message ?? reason}); ${advice}`);
    stopping?.throwIfAborted();
    await clock.sleep(pollMs, signal);
  }
}

/** The helpers whose names are this prefix and a number, oldest first. */
export function helpersIn({ spec, status }: V1Pod, prefix: string) {
  return (spec?.ephemeralContainers ?? [])
    .filter(({ name }) => name.startsWith(prefix))
    .sort((a, b) => a.name.localeCompare(b.name, "en", { numeric: true }))
    .map(({ name, image }) => ({
      name,
      image,
      state: status?.ephemeralContainerStatuses?.find((one) => one.name === name)?.state,
    }));
}

export async function runIn(
  container: string,
  { namespace, name: pod }: PodRef,
  script: string,
  { world, signal }: ObserveContext,
  isLook?: true,
) {
  const command = ["/bin/sh", "-c", script];
  return (await world.kubernetes()).exec({ namespace, pod, container, command, ...(isLook && { isLook }) }, { signal });
}

async function howToGrant(namespace: string, world: World): Promise<string> {
  const user = (await unlessGone(whoAreWe((await world.kubernetes()).connection))) ?? "YOUR_USER";
  const create = (...words: string[]) => kubectlAsAdministrator(world.environment, "-n", namespace, "create", ...words);
  const name = "firedrill-ephemeral";
  return `that needs patch on ${subresource}, which the built-in admin role lacks; a cluster administrator grants it with:${commandLines(create("role", name, "--verb=patch", `--resource=${subresource}`), create("rolebinding", name, `--role=${name}`, `--user=${user}`))}`;
}
