/** How to speak of what a kind of probe watches. A probe's own name is only ever a label. */
export interface Watched {
  /** Goes on with `for 1.2 s`. */
  readonly failed: string;
  /** Goes on with `3 min after the fault`. */
  readonly still: string;
  /** That nothing went wrong. Only kinds that show what users notice have it. */
  readonly fine?: string;
}

export const stateOf = (who: string, how: string): Watched => ({
  failed: `${who} ${how}`,
  still: `${who} still ${how}`,
});

const kinds: Readonly<Record<string, Watched>> = {
  "asg-capacity": stateOf("groups were", "below capacity"),
  "audit-trail": stateOf("changes were", "missing from the audit log"),
  "consumer-lag": stateOf("consumers were", "behind"),
  endpoints: stateOf("Services were", "short of endpoints"),
  "etcd-durability": stateOf("acknowledged writes were", "missing"),
  "etcd-hash": { failed: "etcd's members held different data", still: "etcd's members still held different data" },
  "etcd-members": stateOf("members were", "down"),
  "etcd-quorum": stateOf("etcd was", "without a quorum"),
  "etcd-reachable": stateOf("members were", "unreachable"),
  "etcd-write": { failed: "writes failed", still: "writes were still failing", fine: "no write failed" },
  events: { ...stateOf("events were", "held up"), fine: "events kept flowing" },
  http: { failed: "requests failed", still: "requests were still failing", fine: "no request failed" },
  "instances-running": stateOf("machines were", "missing"),
  "kube-api": { ...stateOf("the API was", "down"), fine: "the API stayed up" },
  "nodes-ready": stateOf("nodes were", "missing"),
  "pods-gone": stateOf("pods were", "stuck terminating"),
  "pods-ready": stateOf("pods were", "not ready"),
  "policy-unchanged": stateOf("access rules were", "different from before"),
  separated: {
    failed: "connections got through",
    still: "connections still got through",
    fine: "no forbidden connection got through",
  },
  "targets-healthy": stateOf("target groups were", "short of healthy targets"),
  "turned-away": {
    failed: "the firewall handled requests wrongly",
    still: "the firewall still handled requests wrongly",
  },
  "volumes-attached": stateOf("volumes were", "detached"),
  "workload-available": stateOf("replicas were", "unavailable"),
};

/** Undefined for a kind that may watch anything, such as a query. */
export function watchedByKind(kind: string): Watched | undefined {
  return Object.hasOwn(kinds, kind) ? kinds[kind] : undefined;
}
