// metrics-server in kube-system, with the names and labels of its release.
import { basename } from "node:path";
import type { Image } from "../cluster/images.ts";
import { addImages, apply, kubectl, rolledOut, workload } from "../cluster/index.ts";

const [name, namespace] = ["metrics-server", "kube-system"];
const labels = { "k8s-app": name };
const apiService = "v1beta1.metrics.k8s.io";
const port = 10250;
const goPackage = "sigs.k8s.io/metrics-server/cmd/metrics-server@v0.8.1";
const program = process.env["FIREDRILL_METRICS_SERVER"] || undefined;

const compile = `command -v go || { echo 'install Go, or set FIREDRILL_METRICS_SERVER to its program' >&2; exit 1; }
CGO_ENABLED=0 GOBIN="$PWD/bin" go install -ldflags=-s ${goPackage}`;

const image: Image = {
  name: `docker.io/test/${name}:1`,
  entrypoint: [basename(program ?? name)],
  ...(program === undefined ? { layers: [{ fetch: compile }] } : { programs: [program] }),
};

function rights(): object[] {
  const apiVersion = "rbac.authorization.k8s.io/v1";
  const verbs = ["get", "list", "watch"];
  const bind = (kind: string, role: string): object => ({
    apiVersion,
    kind: `${kind}Binding`,
    metadata: { name: `${name}:${role}` },
    roleRef: { kind, name: role },
    subjects: [{ kind: "ServiceAccount", name, namespace }],
  });
  return [
    { apiVersion: "v1", kind: "ServiceAccount", metadata: { name } },
    {
      apiVersion,
      kind: "ClusterRole",
      metadata: { name },
      rules: [{ apiGroups: [""], resources: ["pods", "nodes", "nodes/metrics"], verbs }],
    },
    {
      apiVersion,
      kind: "ClusterRole",
      metadata: { name: "metrics-reader", labels: { "rbac.authorization.k8s.io/aggregate-to-view": "true" } },
      rules: [{ apiGroups: ["metrics.k8s.io"], resources: ["pods", "nodes"], verbs }],
    },
    bind("ClusterRole", name),
    bind("ClusterRole", "system:auth-delegator"),
    bind("Role", "extension-apiserver-authentication-reader"),
  ];
}

function server(): object[] {
  const [deployment, service] = workload(name, {
    replicas: 1,
    labels,
    args: [
      "--cert-dir=/tmp",
      `--secure-port=${port}`,
      "--kubelet-preferred-address-types=InternalIP",
      "--kubelet-insecure-tls",
      // The shortest that it allows.
      "--metric-resolution=10s",
      "--kubelet-request-timeout=8s",
    ],
    container: {
      name,
      image: image.name,
      ports: [{ name: "https", containerPort: port }],
      resources: { requests: { cpu: "100m" } },
      readinessProbe: { httpGet: { path: "/readyz", port, scheme: "HTTPS" }, periodSeconds: 2, timeoutSeconds: 10 },
    },
    pod: { serviceAccountName: name, priorityClassName: "system-cluster-critical" },
  });
  return [
    deployment,
    { ...service, spec: { selector: labels, ports: [{ name: "https", port: 443, targetPort: "https" }] } },
    {
      apiVersion: "apiregistration.k8s.io/v1",
      kind: "APIService",
      metadata: { name: apiService },
      spec: {
        group: "metrics.k8s.io",
        version: "v1beta1",
        service: { name, namespace },
        insecureSkipTLSVerify: true,
        groupPriorityMinimum: 100,
        versionPriority: 100,
      },
    },
  ];
}

export async function installMetricsServer(): Promise<void> {
  await addImages(image);
  await apply([...rights(), ...server()], namespace);
  await rolledOut(namespace, name);
  await kubectl("wait", `apiservice/${apiService}`, "--for=condition=Available", "--timeout=120s");
}
