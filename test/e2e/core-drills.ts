/** The drills of the README's table: one for each thing that firedrill exists for. */
export const coreDrills = [
  { drill: "etcd-member-loss", probe: "writes", words: ["etcd", "etcd members"] },
  {
    drill: "zone-partition",
    probe: "writes",
    words: ["availability zone", "availability zones", "AZ", "zone", "zone outage", "AZ failure"],
  },
  { drill: "pod-kill", probe: "requests", words: ["pods", "kill a pod", "k8s"] },
  { drill: "linkerd-kill-one-node", probe: "requests", words: ["linkerd", "linkerd daemons", "mesh", "service mesh"] },
  {
    drill: "traffic-surge",
    probe: "requests",
    words: [
      "autoscaling",
      "autoscaler",
      "HPA",
      "horizontal pod autoscaler",
      "load",
      "autoscaling under load",
      "scale out",
      "traffic spike",
    ],
  },
] as const;
