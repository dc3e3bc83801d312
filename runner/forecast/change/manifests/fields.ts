/** Which fields of a workload are understood, and how a change to them is described. */
import { hashOf } from "../../../core/index.ts";
import { matchesSelector } from "../../../kubernetes-model/index.ts";
import type { V1Deployment } from "../../../platform/index.ts";
import type { Change } from "./changes.ts";
import { noteContainers } from "./containers.ts";
import type { Notes } from "./draft.ts";
import type { Update } from "./placement.ts";
import type { Workload } from "./pods.ts";
import { spreadStrength, zoneKey } from "./safeguards.ts";

const pod = "spec.template.spec";
const placement = ["topologySpreadConstraints", "affinity", "nodeSelector", "tolerations", "priorityClassName"];

/** These concern the program in the pod, which is taken to start and to become ready. */
const program = [
  ...["containers", "initContainers", "resources", "volumes", "imagePullSecrets", "securityContext"],
  ...["terminationGracePeriodSeconds", "enableServiceLinks", "shareProcessNamespace", "os", "hostUsers"],
];

const understood = new Set([
  "spec.template.metadata.labels",
  "spec.template.metadata.annotations",
  "spec.template.metadata.annotations.kubectl.kubernetes.io/restartedAt",
  ...[...placement, ...program].map((key) => `${pod}.${key}`),
]);

const immutable = new Set([
  "spec.selector",
  "spec.serviceName",
  "spec.volumeClaimTemplates",
  "spec.podManagementPolicy",
]);

/** The links judge these, by what the old and new manifests grant. */
const identity = new Set([`${pod}.serviceAccountName`, `${pod}.automountServiceAccountToken`]);
const isWithin = (key: string, path: string): boolean => path.startsWith(`${pod}.${key}.`);

export function noteFields(
  change: Change<V1Deployment>,
  { live, next }: Update,
  previous: Workload | undefined,
  fields: readonly string[],
  notes: Notes,
): void {
  const { selector, template } = change.next!.spec!;
  for (const path of fields) if (immutable.has(path)) notes.refused(path, `${path} is immutable`);
  if (!matchesSelector(selector, template.metadata!.labels!))
    notes.refused("spec.selector", "its selector doesn't match the labels of its template");
  const { type, rollingUpdate } = change.next!.spec!.strategy ?? {};
  if (type === "Recreate" && rollingUpdate) notes.refused("spec.strategy", "Recreate takes no rollingUpdate");
  noteRollingUpdate(change.kind, next, notes);
  notes.notUnderstood(
    fields
      .filter((path) => !understood.has(path) && !immutable.has(path) && !(previous && identity.has(path)))
      .filter((path) => !isWithin("containers", path) && !isWithin("affinity", path)),
  );
  const present = fields.filter((path) => path in next.spec.digests);
  const containers = (previous ?? live)?.spec.containers;
  // A snapshot of an older version has only digests.
  if (!containers) notes.notUnderstood(present.filter((path) => path.endsWith("Probe")));
  else if (fields.includes(`${pod}.containers`)) noteContainers(containers, next.spec.containers!, notes);
  const preferences = present.filter((path) => isWithin("affinity", path));
  if (preferences.length > 0 && next.wants > 1 && spreadStrength(next, zoneKey) < 2)
    notes.unknown("undetermined", preferences, "a preferred affinity may draw all its pods to one place");
  if (live?.spec.hostPorts.some((port) => !next.spec.hostPorts.includes(port)))
    notes.unknown("undetermined", [`${pod}.containers`], "a host port is removed, and callers may still use it");
  if (live?.preStop && !next.preStop)
    notes.unknown(
      "undetermined",
      [`${pod}.containers`],
      "without its preStop hook, it may drop requests whenever a pod stops",
    );
}

function noteRollingUpdate(kind: string, { spec: { strategy } }: Workload, notes: Notes): void {
  if (!["RollingUpdate", "Paused"].includes(strategy.type) || kind === "StatefulSet") return;
  const path = kind === "Deployment" ? "spec.strategy" : "spec.updateStrategy";
  const zeros = [strategy.maxSurge, strategy.maxUnavailable].filter((one) => Number.parseInt(one) === 0).length;
  if (zeros === 2) notes.refused(path, "maxSurge and maxUnavailable are both 0");
  if (zeros === 0 && kind === "DaemonSet") notes.refused(path, "a DaemonSet with maxSurge needs maxUnavailable: 0");
}

/** One edit for each thing that a forecast rests on, or else one for the whole template. */
export function describeTemplate(
  change: Change<V1Deployment>,
  live: Workload,
  next: Workload,
  fields: readonly string[],
  notes: Notes,
): void {
  const [was, is] = [live.spec, next.spec];
  const edits: [path: string, description: string][] = [];
  for (const key of placement) {
    const path = `${pod}.${key}`;
    if (fields.includes(path))
      edits.push([path, `${path in is.digests ? (path in was.digests ? "changes its" : "adds") : "drops its"} ${key}`]);
  }
  const inContainer = (key: string): string =>
    change.paths.find((path) => path.includes(`.${key}`)) ?? `${pod}.containers.0.${key}`;
  if (requestsText(live) !== requestsText(next))
    edits.push([inContainer("resources"), `requests ${requestsText(next)} instead of ${requestsText(live)}`]);
  if (live.checked !== next.checked)
    edits.push([inContainer("readinessProbe"), next.checked ? "adds a readiness probe" : "drops its readiness probe"]);
  if (hashOf(was.claims) !== hashOf(is.claims)) edits.push([`${pod}.volumes`, "changes its claims"]);
  const image = fields.find((path) => isWithin("containers", path) && path.endsWith(".image"));
  const [field = ""] = fields.filter((path) => path.startsWith("spec.template"));
  if (edits.length === 0)
    edits.push(
      image ? [image, "gets a new image"] : [field, `changes the ${field.split(".")[3] ?? "template"} of its pods`],
    );
  for (const edit of edits) notes.edit(...edit);
}

function requestsText({ spec: { needs } }: Workload): string {
  if (needs.cpuMilli + needs.memoryBytes === 0) return "no CPU or memory";
  return `${needs.cpuMilli}m CPU and ${Math.round(needs.memoryBytes / 2 ** 20)}Mi`;
}
