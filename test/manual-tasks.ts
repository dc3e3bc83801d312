/** What a new user searches for, and the page that has to be among the first results. */
export const manualTasks: Readonly<Record<string, string>> = {
  "etcd member": "how-to/etcd",
  "lose a zone": "how-to/aws",
  "etcd zone": "how-to/etcd",
  "kill a pod": "how-to/pods",
  linkerd: "how-to/meshes",
  autoscaler: "how-to/autoscaling",
  "database failover": "how-to/failover",
  "gate in CI": "how-to/gate",
  "game day": "how-to/gameday",
  Slack: "how-to/slack",
  "after a crash": "how-to/recover",
  Docker: "how-to/docker",
};
