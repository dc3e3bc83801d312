import { parseDocument, stringify } from "yaml";
import { inCluster } from "../../../runner/environment/index.ts";
import { staysAnnotations } from "../../../runner/kinds/index.ts";
import { addHarnessRules, rolesFor, RuleSet, type Role } from "../../../runner/planning/index.ts";
import { meshOptOut, withMarks } from "../../../runner/platform/index.ts";
import { plainCron } from "../../../scenarios/cron.ts";
import {
  scheduleArguments,
  startsWithinSeconds,
  timerGroups,
  zoneName,
  type EmitInput,
  type EmittedFile,
} from "./schedule.ts";

/** A folder for `kubectl apply -k`. Each CronJob runs what is due and exits; a volume records the slots already run. */
export function emitKubernetes(input: KubernetesInput): EmittedFile[] {
  const { name, title, namespace, roles } = input;
  const labels = { "app.kubernetes.io/name": "firedrill", "app.kubernetes.io/instance": name };
  const meta = (own: string): object => ({ name: own, namespace, labels });
  const subjects = [{ kind: "ServiceAccount", name: accountName, namespace }];
  const bound = [
    ...roles.map((role) => ({ ...role, metadata: { ...role.metadata, name: `firedrill-${name}`, labels } })),
    ...ownRights(`firedrill-${name}-own`, namespace, labels),
  ];
  const objects: Record<string, object[]> = {
    namespace: [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace, labels } }],
    "service-account": [{ apiVersion: "v1", kind: "ServiceAccount", metadata: meta(accountName) }],
    roles: bound,
    bindings: bound.map(({ kind, metadata }) => ({
      apiVersion: "rbac.authorization.k8s.io/v1",
      kind: `${kind}Binding`,
      metadata: { ...metadata },
      roleRef: { apiGroup: "rbac.authorization.k8s.io", kind, name: metadata.name },
      subjects,
    })),
    config: [configOf(input, meta(configName(input)))],
    runs: [
      {
        apiVersion: "v1",
        kind: "PersistentVolumeClaim",
        metadata: meta(`firedrill-${name}`),
        spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "5Gi" } } },
      },
    ],
    "cron-jobs": timerGroups(input.recurring).map((group) => ({
      apiVersion: "batch/v1",
      kind: "CronJob",
      metadata: meta(`firedrill-${name}-${group.name}`.slice(0, 52).replace(/-$/, "")),
      spec: {
        schedule: plainCron(group.cron),
        timeZone: zoneName(group.timeZone),
        concurrencyPolicy: "Forbid",
        startingDeadlineSeconds: startsWithinSeconds(group),
        successfulJobsHistoryLimit: 3,
        failedJobsHistoryLimit: 3,
        jobTemplate: {
          metadata: { labels },
          // No retries: firedrill tracks what it has started, and a failed drill must not run again.
          spec: {
            backoffLimit: 0,
            template: {
              metadata: withMarks({ labels, annotations: staysAnnotations }, meshOptOut),
              spec: podOf(input),
            },
          },
        },
      },
    })),
  };
  const kustomization = {
    apiVersion: "kustomize.config.k8s.io/v1beta1",
    kind: "Kustomization",
    resources: Object.keys(objects).map((part) => `${part}.yaml`),
  };
  return [
    {
      path: "kustomization.yaml",
      text: `${pinned(input.image)}# The schedule "${title.replaceAll(/\s+/g, " ")}", written by firedrill gameday schedule --emit kubernetes: kubectl apply -k <this folder>\n${stringify(kustomization)}`,
    },
    ...Object.entries(objects).map(([part, all]) => ({
      path: `${part}.yaml`,
      ...(part === "config" && input.hasPrivateValues && { isPrivate: true }),
      text: all.map((one) => stringify(one, { lineWidth: 0, aliasDuplicateObjects: false })).join("---\n"),
    })),
  ];
}

/** Says in the first line what still has to be pinned. */
function pinned(image: string): string {
  return /@sha256:[0-9a-f]{64}$/.test(image)
    ? ""
    : `# Pin the image ${image} to its digest: regenerate this with --image ${image}@sha256:…\n`;
}

/** The Secret with the schedule's own name is the user's, and has the variables. */
const configName = ({ name, hasPrivateValues }: KubernetesInput): string =>
  `firedrill-${name}${hasPrivateValues ? "-files" : ""}`;

/** Everybody with the role `view` can read a ConfigMap. */
function configOf({ files, environment, hasPrivateValues }: KubernetesInput, metadata: object): object {
  const data = Object.fromEntries([
    ...files.map(({ path, text }) => [configKey(path), text]),
    ["environment.yaml", environment],
  ]);
  if (hasPrivateValues) return { apiVersion: "v1", kind: "Secret", metadata, stringData: data };
  return { apiVersion: "v1", kind: "ConfigMap", metadata, data };
}

export interface KubernetesInput extends EmitInput {
  readonly namespace: string;
  readonly image: string;
  readonly roles: readonly Role[];
  /** The harness's pod is kept out of these. */
  readonly zonesHit: readonly string[];
}

export const accountName = "firedrill";

/** A key can't contain a slash: the volume restores each file's path. */
function configKey(path: string): string {
  return path.replaceAll("/", "__");
}

/** The user that the image runs as; see deploy/Dockerfile. */
const userId = 65_532;
const configPath = "/etc/firedrill";
const dataPath = "/var/lib/firedrill";

/** Not root, and read-only except for its volumes. */
function podOf(input: KubernetesInput): object {
  const { name, image, files, gamedayFile, zonesHit } = input;
  return {
    serviceAccountName: accountName,
    restartPolicy: "Never",
    // On termination it undoes its faults.
    terminationGracePeriodSeconds: 1_800,
    ...(zonesHit.length > 0 ? { affinity: awayFrom(zonesHit) } : {}),
    securityContext: {
      runAsNonRoot: true,
      runAsUser: userId,
      runAsGroup: userId,
      fsGroup: userId,
      seccompProfile: { type: "RuntimeDefault" },
    },
    containers: [
      {
        name: "firedrill",
        image,
        args: scheduleArguments(input, {
          gameday: `${configPath}/${gamedayFile}`,
          environment: `${configPath}/environment.yaml`,
          data: dataPath,
        }),
        // These tell it where it runs, so that it refuses to hit its own pod, node and zone.
        env: [
          field("POD_NAME", "metadata.name"),
          field("POD_NAMESPACE", "metadata.namespace"),
          field("NODE_NAME", "spec.nodeName"),
          field("NODE_ZONE", "metadata.labels['topology.kubernetes.io/zone']"),
        ],
        // What the environment file takes from variables, such as ${env:ETCD_PASSWORD}.
        envFrom: [{ secretRef: { name: `firedrill-${name}`, optional: true } }],
        resources: { requests: { cpu: "250m", memory: "256Mi" }, limits: { memory: "1Gi" } },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        },
        volumeMounts: [
          { name: "config", mountPath: configPath, readOnly: true },
          { name: "data", mountPath: dataPath },
          { name: "tmp", mountPath: "/tmp" },
        ],
      },
    ],
    volumes: [
      {
        name: "config",
        [input.hasPrivateValues ? "secret" : "configMap"]: {
          [input.hasPrivateValues ? "secretName" : "name"]: configName(input),
          items: [...files, { path: "environment.yaml", isExecutable: false }].map(({ path, isExecutable }) => ({
            key: configKey(path),
            path,
            ...(isExecutable && { mode: 0o555 }),
          })),
        },
      },
      { name: "data", persistentVolumeClaim: { claimName: `firedrill-${name}` } },
      { name: "tmp", emptyDir: {} },
    ],
  };
}

function field(name: string, fieldPath: string): object {
  return { name, valueFrom: { fieldRef: { fieldPath } } };
}

/** Avoids the zones that drills name. A randomly drawn zone is only known to the guard, which then draws another. */
function awayFrom(zones: readonly string[]): object {
  const byLabel = Map.groupBy(zones, (zone) =>
    /^[a-z]+\d(-[a-z]+\d)?-az\d+$/.test(zone) ? "topology.k8s.aws/zone-id" : "topology.kubernetes.io/zone",
  );
  const matchExpressions = [...byLabel].map(([key, values]) => ({ key, operator: "NotIn", values }));
  return {
    nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions }] } },
  };
}

/**
 * What the harness needs by default besides its drills' rights: the lock, the watchdog's Job and their shared undo
 * records in its own namespace, and the nodes, to find out where it runs.
 */
export function ownRights(name: string, namespace: string, labels: Readonly<Record<string, string>>): Role[] {
  const rules = new RuleSet();
  addHarnessRules(rules, { lock: { lease: { namespace } }, watchdog: { job: { namespace } } });
  return rolesFor({ rbac: rules.all() }).map((role) => ({ ...role, metadata: { ...role.metadata, name, labels } }));
}

/**
 * Adapts an environment file for use inside its cluster: the service account instead of a kubeconfig, a lock that other
 * machines see, and a watchdog that outlives the pod. Keeps everything else, including comments.
 */
export function environmentInCluster(
  text: string,
  { namespace, image, account }: { namespace: string; image: string; account: string },
): string {
  const file = parseDocument(text);
  if (file.has("kubernetes")) {
    file.setIn(["kubernetes", "kubeconfig"], inCluster);
    file.setIn(["kubernetes", "context"], inCluster);
    // The watchdog follows a run by a Lease, which the default lock has.
    if ((file.has("lock") || file.has("store")) && !file.hasIn(["lock", "lease"]))
      file.set("lock", file.createNode({ lease: { namespace, name: "firedrill" } }));
    if (!file.has("watchdog"))
      file.set("watchdog", file.createNode({ job: { namespace, image, serviceAccount: account } }));
  }
  // It refers to a process on this machine.
  file.delete("enter");
  return file.toString({ lineWidth: 0 });
}
