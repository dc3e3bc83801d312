export const specimenSabotages = {
  "mesh-no-retries": "linkerd never retries a request",
  "mesh-stale-endpoints":
    "the proxy in front of the API keeps linkerd's watches of endpoints open and forwards no events",
  "mesh-crash-on-empty-endpoints":
    "linkerd does not start while there is a service without endpoints; one that is running stays up",
  "mesh-needs-dns": "linkerd does a DNS lookup before each request, which fails when the name server doesn't answer",
  "mesh-one-line": "requests queue behind those that linkerd delays",
  "gateway-single-replica": "the API gateway has one replica",
  "no-retry-budget": "clients of statements ignore their retry budget",
  "consumer-acks-early": "consumers acknowledge events before they have processed them",
  "consumer-retries-forever": "consumers endlessly retry an event that they cannot process, and all other events wait",
  "broker-unreplicated": "each stream of events is stored on only one broker",
} as const;

export const kubernetesSabotages = {
  "no-reschedule": "the schedulers are stopped: new pods stay Pending",
  "slow-start": "containers are reported ready half a minute late",
  "stuck-terminating": "pods that are deleted get a finalizer that nobody removes",
  "no-network-policies": "the network plugin does not enforce policies, like some real ones",
  "one-zone-endpoint": "all connections from pods to etcd end in the third zone, as behind a balancer in one zone",
  "stale-watch": "the proxy in front of the API keeps watches open and forwards no events",
  ...specimenSabotages,
} as const;

export type KubernetesSabotage = keyof typeof kubernetesSabotages;
