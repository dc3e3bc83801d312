import { configMaps, namespaces, services } from "../../kubernetes/client/index.ts";
import type { ContainerSpec } from "../../kubernetes/kubelet/spec.ts";
import { brokerHosts, bank, brokers } from "../../kubernetes/names.ts";
import type { PodSpec } from "../../kubernetes/objects.ts";
import { readinessProbe, statefulSets, zoneSpread, type Specimen } from "../../kubernetes/workloads.ts";
import { brokersKey } from "../services/event-settings.ts";

const { namespace, name, replicas, clientPort, routePort, monitorPort } = brokers;
const labels = { app: name };

/** `$POD_NAME` is an environment variable. A tag lets a stream be pinned to one server. */
const settings = `server_name: $POD_NAME
server_tags: [$POD_NAME]
listen: "0.0.0.0:${clientPort}"
http: "0.0.0.0:${monitorPort}"
jetstream { store_dir: "/data", max_memory_store: 64MB, max_file_store: 256MB }
cluster {
  name: ${name}
  listen: "0.0.0.0:${routePort}"
  routes: [${brokerHosts.map((host) => `"nats-route://${host}:${routePort}"`).join(", ")}]
}
`;

const server: ContainerSpec = {
  name,
  image: "nats",
  args: ["--config", "/etc/nats/nats.conf"],
  env: [{ name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
  ports: [
    { name: "client", containerPort: clientPort },
    { name: "monitor", containerPort: monitorPort },
  ],
  readinessProbe: readinessProbe("/", "monitor"),
  resources: { requests: { cpu: "100m", memory: "64Mi" } },
  volumeMounts: [
    { name: "settings", mountPath: "/etc/nats" },
    { name: "data", mountPath: "/data" },
  ],
};

/** One in each zone, and none elsewhere while a zone is down: a broker's disk could not follow it there. */
const pod: PodSpec = {
  terminationGracePeriodSeconds: 5,
  containers: [server],
  volumes: [
    { name: "settings", configMap: { name } },
    { name: "data", emptyDir: {} },
  ],
  topologySpreadConstraints: [{ ...zoneSpread(name, "DoNotSchedule"), minDomains: replicas }],
};

export const eventLog: readonly Specimen[] = [
  { resource: namespaces, object: { metadata: { name: namespace } } },
  { resource: configMaps, object: { metadata: { name, namespace }, data: { "nats.conf": settings } } },
  {
    resource: configMaps,
    object: {
      metadata: { name: brokersKey.name, namespace: bank.namespace },
      data: { [brokersKey.key]: brokerHosts.map((host) => `${host}:${clientPort}`).join(",") },
    },
  },
  {
    resource: services,
    object: {
      metadata: { name, namespace, labels },
      spec: {
        clusterIP: "None",
        selector: labels,
        ports: [{ name: "client", port: clientPort, targetPort: clientPort, protocol: "TCP" }],
      },
    },
  },
  {
    resource: statefulSets,
    object: {
      metadata: { name, namespace, labels },
      spec: {
        serviceName: name,
        podManagementPolicy: "Parallel",
        replicas,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: pod },
      },
    },
  },
];
