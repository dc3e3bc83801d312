// A shop of servers that others wrote, set up as teams do. Traefik routes by host to nginx, and nginx by path to the
// applications, which use Redis, or PostgreSQL behind PgBouncer. Only the request handlers are ours.
import type { V1Container, V1PodSpec, V1Probe } from "@kubernetes/client-node";
import type { Image } from "../../cluster/images.ts";
import { zoneLabel } from "../services.ts";
import { own, serverImages } from "./images.ts";

export const shopHost = "shop.example.com";

export interface Server {
  readonly image: Image;
  /** Default: HTTP on 8080, behind port 80 of its Service. */
  readonly tcpPort?: number;
  /** Where nginx sends to it. It takes GET and POST there. */
  readonly path?: string;
  /** The servers without which it can't answer. */
  readonly needs?: readonly string[];
  /** A StatefulSet with one replica. The others are Deployments with two. */
  readonly isDatabase?: true;
  /** The files of its ConfigMap, and where they are mounted. */
  readonly config?: { readonly at: string; readonly files: Readonly<Record<string, string>> };
  /** Replaces keys of its container. */
  readonly container?: Partial<V1Container>;
  readonly pod?: Partial<V1PodSpec>;
}

const pace = { periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 3 };
const httpProbe = (path: string, port = 8080): V1Probe => ({ httpGet: { path, port }, ...pace });
const tcpProbe = (port: number): V1Probe => ({ tcpSocket: { port }, ...pace });
const preStop = { lifecycle: { preStop: { sleep: { seconds: 5 } } } };
const env = (values: Record<string, string>) => Object.entries(values).map(([name, value]) => ({ name, value }));

const express = { image: serverImages.express, config: { at: "/app/src", files: { "server.mjs": own("server.mjs") } } };
const flask = { image: serverImages.gunicorn, config: { at: "/app/src", files: { "app.py": own("app.py") } } };
const gunicorn = ["gunicorn", "--bind=:8080", "--workers=6", "--worker-tmp-dir=/dev/shm", "app:app"];

const applications = {
  /** Under `npm start`, with no handler for SIGTERM: after its preStop sleep, it exits with requests in flight. */
  cart: {
    ...express,
    path: "/cart",
    needs: ["redis"],
    container: { ...preStop, env: env({ REDIS_URL: "redis://redis:6379", npm_config_update_notifier: "false" }) },
  },
  /** It would shut down well, but the shell that starts it doesn't pass SIGTERM on. */
  search: {
    ...express,
    path: "/search",
    container: { ...preStop, command: ["sh", "-c", "node src/server.mjs"], env: env({ GRACEFUL_SHUTDOWN: "true" }) },
    pod: { terminationGracePeriodSeconds: 10 },
  },
  /** It would shut down well, but its preStop sleep takes all of its grace period. */
  reviews: {
    ...express,
    path: "/reviews",
    container: {
      ...preStop,
      command: ["node", "src/server.mjs"],
      env: env({ GRACEFUL_SHUTDOWN: "true", DRAIN_SECONDS: "4" }),
    },
    pod: { terminationGracePeriodSeconds: 5 },
  },
  /** gunicorn listens at once and then loads the application, which its TCP probe doesn't wait for. */
  catalog: {
    ...flask,
    path: "/catalog",
    container: { ...preStop, command: gunicorn, env: env({ LOAD_SECONDS: "7" }), readinessProbe: tcpProbe(8080) },
  },
  /** Sound. gunicorn's default workers keep no connection to a caller, and each has one to PgBouncer. */
  orders: {
    ...flask,
    path: "/orders",
    needs: ["pgbouncer"],
    container: { ...preStop, command: gunicorn, env: env({ DATABASE_URL: "postgres://postgres@pgbouncer:6432/shop" }) },
  },
  /** Spring Boot's graceful shutdown finishes open requests, but drops those that then arrive on kept connections. */
  payments: {
    image: serverImages.spring,
    path: "/payments",
    container: { ...preStop, startupProbe: { ...httpProbe("/healthz"), failureThreshold: 90 } },
  },
} satisfies Record<string, Server>;

const nginxConf = `pid /tmp/nginx.pid;
error_log stderr;
events {}
http {
  access_log off;
  # Traefik may open a connection that it never uses. By default, a stopping nginx waits a minute for its request.
  client_header_timeout 10s;
  ${["client_body", "proxy", "fastcgi", "uwsgi", "scgi"].map((use) => `${use}_temp_path /tmp/${use};`).join("\n  ")}
  proxy_http_version 1.1;
  proxy_set_header Connection "";
  ${Object.keys(applications)
    .map((name) => `upstream ${name} { server ${name}:80; keepalive 8; }`)
    .join("\n  ")}
  server {
    listen 8080;
    location = /healthz { return 200 "ok\\n"; }
    location = / { return 200 "welcome\\n"; }
    ${Object.entries(applications)
      .map(([name, { path }]) => `location ${path} { proxy_pass http://${name}; }`)
      .join("\n    ")}
  }
}
`;

const pgbouncerIni = `[databases]
shop = host=postgres port=5432 dbname=postgres user=postgres
[pgbouncer]
listen_addr = *
listen_port = 6432
unix_socket_dir =
auth_type = any
pool_mode = transaction
server_login_retry = 1
log_connections = 0
`;

const all = {
  /** Traefik has no preStop hook, and closes its port at SIGTERM. */
  edge: {
    image: serverImages.traefik,
    needs: ["front"],
    container: {
      args: [
        "--entryPoints.web.address=:8080",
        "--entryPoints.traefik.address=:9000",
        "--ping",
        "--providers.kubernetesIngress.namespaces=$(NAMESPACE)",
        "--providers.kubernetesIngress.disableClusterScopeResources",
        "--global.checkNewVersion=false",
        "--global.sendAnonymousUsage=false",
      ],
      env: [{ name: "NAMESPACE", valueFrom: { fieldRef: { fieldPath: "metadata.namespace" } } }],
      readinessProbe: { ...httpProbe("/ping", 9000), initialDelaySeconds: 2 },
    },
    pod: { serviceAccountName: "edge", automountServiceAccountToken: true },
  },
  /** Sound. nginx keeps its connections to the applications. */
  front: {
    image: serverImages.nginx,
    config: { at: "/etc/nginx", files: { "nginx.conf": nginxConf } },
    container: preStop,
  },
  ...applications,
  /** After its preStop sleep, it closes the connections of its callers' pools. */
  pgbouncer: {
    image: serverImages.pgbouncer,
    tcpPort: 6432,
    needs: ["postgres"],
    config: { at: "/etc/pgbouncer", files: { "pgbouncer.ini": pgbouncerIni } },
    container: preStop,
  },
  postgres: { image: serverImages.postgres, tcpPort: 5432, isDatabase: true },
  redis: { image: serverImages.redis, tcpPort: 6379, isDatabase: true },
} satisfies Record<string, Server>;

export type ServerName = keyof typeof all;
export const servers: Readonly<Record<ServerName, Server>> = all;
export const serverNames = Object.keys(servers) as ServerName[];

export const withNeeds = (names: readonly ServerName[]): ServerName[] => [
  ...new Set(names.flatMap((name) => [...withNeeds((servers[name].needs ?? []) as ServerName[]), name])),
];

export const workloadRef = (name: ServerName): string =>
  `${servers[name].isDatabase ? "statefulset" : "deployment"}/${name}`;

/** Everything but the workloads. nginx only starts if the Services of all its upstreams exist. */
export function sharedObjects(): object[] {
  const metadata = { name: "edge" };
  const rbac = { apiVersion: "rbac.authorization.k8s.io/v1", metadata };
  const reads = (group: string, ...resources: string[]) => ({
    apiGroups: [group],
    resources,
    verbs: ["get", "list", "watch"],
  });
  const backend = { service: { name: "front", port: { number: 80 } } };
  return [
    ...serverNames.map((name) => {
      const { tcpPort } = servers[name];
      const port = tcpPort ? { name, port: tcpPort } : { name: "http", port: 80, targetPort: 8080 };
      return {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name },
        spec: { selector: { app: name }, ports: [port] },
      };
    }),
    { apiVersion: "v1", kind: "ServiceAccount", metadata },
    {
      ...rbac,
      kind: "Role",
      rules: [
        reads("", "services", "secrets"),
        reads("discovery.k8s.io", "endpointslices"),
        reads("networking.k8s.io", "ingresses"),
      ],
    },
    {
      ...rbac,
      kind: "RoleBinding",
      roleRef: { kind: "Role", ...metadata },
      subjects: [{ kind: "ServiceAccount", ...metadata }],
    },
    {
      apiVersion: "networking.k8s.io/v1",
      kind: "Ingress",
      metadata: { name: "shop" },
      spec: { rules: [{ host: shopHost, http: { paths: [{ path: "/", pathType: "Prefix", backend }] } }] },
    },
  ];
}

/** A workload that passes Pod Security's `restricted`, and its ConfigMap. */
export function workloadObjects(name: ServerName, server: Server = servers[name]): object[] {
  const { image, tcpPort, isDatabase, config } = server;
  const labels = { app: name };
  const selector = { matchLabels: labels };
  const mounts = Object.entries({ tmp: "/tmp", data: isDatabase && "/data", config: config?.at });
  const volumeMounts = mounts.flatMap(([volume, mountPath]) => (mountPath ? [{ name: volume, mountPath }] : []));
  const container: V1Container = {
    name,
    image: image.name,
    ports: [{ name: tcpPort ? name : "http", containerPort: tcpPort ?? 8080 }],
    readinessProbe: tcpPort ? tcpProbe(tcpPort) : httpProbe("/healthz"),
    securityContext: { allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: { drop: ["ALL"] } },
    // Without a request, a pod gets almost no CPU time while an observer starts beside it.
    resources: { requests: { cpu: "100m" } },
    volumeMounts,
    ...server.container,
  };
  const pod: V1PodSpec = {
    containers: [container],
    securityContext: { runAsNonRoot: true, seccompProfile: { type: "RuntimeDefault" } },
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    volumes: volumeMounts.map(({ name: volume }) => ({
      name: volume,
      ...(volume === "config" ? { configMap: { name } } : { emptyDir: {} }),
    })),
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: zoneLabel,
        whenUnsatisfiable: "DoNotSchedule",
        labelSelector: selector,
        matchLabelKeys: ["pod-template-hash"],
      },
    ],
    ...server.pod,
  };
  return [
    ...(config ? [{ apiVersion: "v1", kind: "ConfigMap", metadata: { name }, data: config.files }] : []),
    {
      apiVersion: "apps/v1",
      kind: isDatabase ? "StatefulSet" : "Deployment",
      metadata: { name, labels },
      spec: {
        ...(isDatabase ? { replicas: 1, serviceName: name } : { replicas: 2 }),
        selector,
        template: { metadata: { labels }, spec: pod },
      },
    },
  ];
}
