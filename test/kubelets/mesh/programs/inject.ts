/** Which pods get a sidecar, and what they look like then. */
import type { V1Container, V1Namespace, V1Pod } from "@kubernetes/client-node";
import { commandOf, programsMount, programsVolume, type Installation, type Settings } from "./model.ts";
import { redirectRules, toPorts } from "./redirect.ts";

interface Sidecar {
  readonly labels: Record<string, string>;
  readonly annotations: Record<string, string>;
  readonly user: number;
  readonly rules: string;
  readonly proxy: V1Container;
}

const probeNames = [
  ["readinessProbe", "readyz"],
  ["livenessProbe", "livez"],
  ["startupProbe", "startupz"],
] as const;

/** Changes the pod in place, if it has opted in. */
export function inject(pod: V1Pod, namespace: V1Namespace, mesh: Installation, { placement }: Settings): void {
  const spec = pod.spec!;
  const present = [...spec.containers, ...(spec.initContainers ?? [])];
  if (spec.hostNetwork || present.some(({ name }) => /^(linkerd|istio)-proxy$/.test(name))) return;
  const sidecar = mesh.kind === "linkerd" ? linkerd(pod, namespace, mesh) : istio(pod, mesh, placement === "native");
  if (!sidecar) return;

  const ready = sidecar.proxy.readinessProbe!.httpGet!;
  const proxy: V1Container = {
    ...sidecar.proxy,
    imagePullPolicy: "IfNotPresent",
    env: [...sidecar.proxy.env!, { name: "MESH", value: JSON.stringify(mesh) }],
    volumeMounts: [programsMount],
    securityContext: {
      runAsUser: sidecar.user,
      runAsGroup: sidecar.user,
      runAsNonRoot: true,
      readOnlyRootFilesystem: true,
      allowPrivilegeEscalation: false,
    },
    ...((placement === "native" || mesh.kind !== "linkerd") && {
      startupProbe: { httpGet: ready, periodSeconds: 1, failureThreshold: 120 },
    }),
  };
  const init: V1Container = {
    name: proxy.name.replace("proxy", "init"),
    image: mesh.images.shell,
    imagePullPolicy: "IfNotPresent",
    command: ["nft", sidecar.rules],
    securityContext: { runAsUser: 0, runAsNonRoot: false, capabilities: { add: ["NET_ADMIN", "NET_RAW"] } },
  };
  const own = spec.initContainers ?? [];
  spec.initContainers = placement === "native" ? [init, { ...proxy, restartPolicy: "Always" }, ...own] : [...own, init];
  if (placement === "last") spec.containers.push(proxy);
  if (placement === "first") {
    const command = commandOf("await", `http://127.0.0.1:${ready.port}${ready.path}`);
    spec.containers.unshift({ ...proxy, lifecycle: { postStart: { exec: { command } } } });
  }
  spec.volumes = [...(spec.volumes ?? []).filter(({ name }) => name !== programsVolume.name), programsVolume];
  pod.metadata!.labels = { ...pod.metadata!.labels, ...sidecar.labels };
  pod.metadata!.annotations = { ...sidecar.annotations, ...pod.metadata!.annotations };
}

function linkerd({ metadata, spec }: V1Pod, namespace: V1Namespace, mesh: Installation): Sidecar | undefined {
  const annotations = { ...namespace.metadata!.annotations, ...metadata!.annotations };
  if (annotations["linkerd.io/inject"] !== "enabled") return undefined;
  const skipped = (direction: string) => annotations[`config.linkerd.io/skip-${direction}-ports`] ?? "4567,4568";
  const adminPort = Number(annotations["config.linkerd.io/admin-port"] ?? 4191);
  const probePaths = spec!.containers.flatMap((one) => probeNames.flatMap(([key]) => one[key]?.httpGet?.path ?? []));
  return {
    labels: { "linkerd.io/control-plane-ns": mesh.namespace, "linkerd.io/workload-ns": namespace.metadata!.name! },
    annotations: {
      "linkerd.io/inject": "enabled",
      "linkerd.io/proxy-version": "stand-in",
      "linkerd.io/trust-root-sha256": mesh.trustRootSha256,
    },
    user: 2102,
    rules: redirectRules(
      { port: 4143, except: toPorts(`4190,${adminPort}`, skipped("inbound")) },
      { port: 4140, except: ["meta skuid 2102", ...toPorts(skipped("outbound"))] },
    ),
    proxy: {
      name: "linkerd-proxy",
      image: mesh.images.distroless,
      command: commandOf("sidecar"),
      // Without a request, it would starve beside a container that has one.
      resources: { requests: { cpu: "100m" } },
      env: [
        { name: "ADMIN_PORT", value: String(adminPort) },
        { name: "PROBE_PATHS", value: probePaths.join(" ") },
        { name: "IDENTITY", value: `${namespace.metadata!.name}/${spec!.serviceAccountName}` },
        {
          name: "LINKERD2_PROXY_INBOUND_DEFAULT_POLICY",
          value: annotations["config.linkerd.io/default-inbound-policy"] ?? "all-unauthenticated",
        },
      ],
      ports: [
        { name: "linkerd-proxy", containerPort: 4143 },
        { name: "linkerd-admin", containerPort: adminPort },
      ],
      livenessProbe: { httpGet: { path: "/live", port: adminPort }, initialDelaySeconds: 10 },
      readinessProbe: { httpGet: { path: "/ready", port: adminPort } },
    },
  };
}

/** The webhook's selectors have already decided on the labels. */
function istio({ metadata, spec }: V1Pod, { images, revision }: Installation, native: boolean): Sidecar | undefined {
  const { annotations = {}, labels } = metadata!;
  if ({ ...annotations, ...labels }["sidecar.istio.io/inject"] === "false") return undefined;
  const excluded = (direction: string) => annotations[`traffic.sidecar.istio.io/exclude${direction}Ports`];
  const added = native
    ? { initContainers: ["istio-init", "istio-proxy"], containers: null }
    : { initContainers: ["istio-init"], containers: ["istio-proxy"] };
  return {
    labels: { "security.istio.io/tlsMode": "istio" },
    annotations: {
      "istio.io/rev": revision,
      "kubectl.kubernetes.io/default-container": spec!.containers[0]!.name,
      "sidecar.istio.io/status": JSON.stringify({ ...added, volumes: [programsVolume.name], revision }),
    },
    user: 1337,
    rules: redirectRules(
      { port: 15006, except: toPorts("15020,15021,15090", excluded("Inbound")) },
      { port: 15001, except: ["meta skuid 1337", ...toPorts(excluded("Outbound"))] },
    ),
    proxy: {
      name: "istio-proxy",
      image: images.shell,
      command: commandOf("pilot-agent"),
      env: [{ name: "ISTIO_KUBE_APP_PROBERS", value: JSON.stringify(rewriteProbes(spec!.containers)) }],
      ports: [{ name: "http-envoy-prom", containerPort: 15090 }],
      resources: { requests: { cpu: "100m" }, limits: { cpu: "2" } },
      readinessProbe: {
        httpGet: { path: "/healthz/ready", port: 15021 },
        periodSeconds: 15,
        failureThreshold: 4,
        timeoutSeconds: 3,
      },
    },
  };
}

/** Points HTTP and TCP probes at the agent, and returns the originals by their new paths. */
function rewriteProbes(containers: V1Container[]): Record<string, object> {
  const originals: Record<string, object> = {};
  for (const container of containers) {
    for (const [key, suffix] of probeNames) {
      const { httpGet, tcpSocket, ...timing } = container[key] ?? {};
      const action = httpGet ?? tcpSocket;
      if (!action) continue;
      const port = container.ports?.find(({ name }) => name === action.port)?.containerPort ?? action.port;
      const path = `/app-health/${container.name}/${suffix}`;
      originals[path] = { [httpGet ? "httpGet" : "tcpSocket"]: { ...action, port } };
      container[key] = { ...timing, httpGet: { path, port: 15020 } };
    }
  }
  return originals;
}
