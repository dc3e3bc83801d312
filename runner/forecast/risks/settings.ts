import { blocksEvictions, lacksScale, stopsAllPods, strategyOf } from "../../kubernetes-model/index.ts";
import { identify, type Finding, type Seen } from "../risk.ts";
import { objectOf } from "./workloads.ts";
import { formatWorkloadId, isDaemon, parseRef } from "../../core/index.ts";

export function budgets({ snapshot }: Seen): Finding[] {
  return snapshot.budgets.flatMap((budget): Finding[] => {
    const { namespace, name, says, pods, healthy } = budget;
    const object = `PodDisruptionBudget ${namespace}/${name}`;
    const isUncounted = pods === 0 && lacksScale(budget, snapshot);
    if (pods === 0 && !isUncounted) {
      return [
        {
          ...identify("budget-empty", `${namespace}/${name}`),
          severity: "low",
          says: `the disruption budget ${namespace}/${name} protects nothing`,
          evidence: [{ object, field: "status.expectedPods", value: "0" }],
          leads: "Maintenance may evict all the pods it was meant to protect at once.",
          fix: "Correct its selector, or delete it.",
        },
      ];
    }
    if (isUncounted)
      return [
        {
          ...identify("budget-blocks", `${namespace}/${name}`),
          severity: "low",
          says: `the disruption budget ${namespace}/${name} allows no eviction`,
          evidence: [
            { object, field: "spec", value: `${says}, which needs replicas, and a DaemonSet or Job has none` },
          ],
          leads: "Every eviction of its pods is refused. Drains skip a DaemonSet's pods, but wait for any others.",
          fix: "Set minAvailable to a number of pods.",
        },
      ];
    if (!blocksEvictions(budget)) return [];
    return [
      {
        ...identify("budget-blocks", `${namespace}/${name}`),
        severity: "medium",
        says: `the disruption budget ${namespace}/${name} blocks every drain`,
        evidence: [
          { object, field: "spec", value: says },
          {
            object,
            field: "status.disruptionsAllowed",
            value: `0, ${healthy < pods ? "even once" : "though"} every pod is healthy`,
          },
        ],
        leads: "Nodes with its pods can neither be drained nor upgraded.",
        fix: "Allow one pod to be unavailable, and add a replica if you cannot spare one.",
        proof: { drill: "node-drain", set: {} },
      },
    ];
  });
}

export function withoutReadinessCheck({ snapshot, forecasts }: Seen): Finding[] {
  const served = new Set(
    snapshot.services.flatMap(({ namespace, workloads }) => workloads.map((ref) => formatWorkloadId(namespace, ref))),
  );
  const unchecked = new Set(
    snapshot.workloads.flatMap(({ namespace, ref, checked }) => (checked ? [] : [formatWorkloadId(namespace, ref)])),
  );
  return forecasts
    .filter(({ service: { id } }) => served.has(id) && unchecked.has(id))
    .map(({ service }) => ({
      ...identify("no-readiness", service.id),
      severity: "medium",
      says: `${service.name} has no readiness check`,
      evidence: [{ object: objectOf(service), field: "spec.template.spec.containers[].readinessProbe", value: "none" }],
      leads: "Its pods get requests as soon as they start, and keep getting them when they hang.",
      fix: "Give it a readinessProbe.",
    }));
}

export function servicesWithoutAddresses({ snapshot: { services } }: Seen): Finding[] {
  return services
    .filter(({ ready }) => ready === 0)
    .map(({ namespace, name }) => ({
      ...identify("no-addresses", `${namespace}/${name}`),
      severity: "low",
      says: `the Service ${namespace}/${name} has no ready address`,
      evidence: [{ object: `Service ${namespace}/${name}`, field: "ready endpoints", value: "0" }],
      leads: "Its callers are refused; some proxies have failed to start because of a Service like this.",
      fix: "Correct its selector, or run what it selects. If nothing needs it, delete it.",
    }));
}

export function daemonsAllAtOnce({ snapshot: { workloads } }: Seen): Finding[] {
  return workloads
    .filter(isDaemon)
    .filter(({ ref, wants, spec, maxUnavailable = "1" }) => {
      // Files that older versions saved have no spec.
      const strategy = spec?.strategy ?? { ...strategyOf("daemonset"), maxUnavailable };
      return wants > 1 && stopsAllPods(ref, strategy, wants);
    })
    .map(({ namespace, ref, wants, maxUnavailable = "" }) => {
      const name = `${namespace}/${parseRef(ref).name}`;
      return {
        ...identify("daemon-at-once", name, formatWorkloadId(namespace, ref)),
        severity: "medium",
        says: `a rollout of the DaemonSet ${name} replaces it on all ${wants} nodes at once`,
        evidence: [
          {
            object: `DaemonSet ${name}`,
            field: "spec.updateStrategy.rollingUpdate.maxUnavailable",
            value: maxUnavailable,
          },
        ],
        leads: "A version that does not start takes it down on every node.",
        fix: "Set maxUnavailable to 1, or to a small percentage.",
      };
    });
}

/** Pods that talk to a daemon on their own node: only a drill can show whether they can do without it. */
export function daemonsThatOthersNeed({ snapshot: { workloads }, outlook: { mesh } }: Seen): Finding[] {
  const others = workloads.filter((workload) => workload.wants > 0 && !isDaemon(workload));
  return workloads
    .filter((workload) => workload.hostPort && isDaemon(workload))
    .flatMap(({ namespace, ref }): Finding[] => {
      const name = `${namespace}/${parseRef(ref).name}`;
      const sending =
        mesh?.daemon === ref && mesh.namespace === namespace && mesh.port !== undefined
          ? others.filter(({ proxyPort }) => proxyPort === mesh.port)
          : [];
      const isSure = sending.length > 0;
      // A workload that uses its node's address for a known proxy is assumed to need it for nothing else.
      const needing = (
        isSure ? sending : others.filter(({ asksItsNode, proxyPort }) => asksItsNode && proxyPort === undefined)
      )
        .map((one) => `${one.namespace}/${parseRef(one.ref).name}`)
        .sort();
      if (needing.length === 0) return [];
      const evidence = isSure
        ? { field: "env http_proxy", value: `port ${mesh!.port} of its node` }
        : { field: "env valueFrom status.hostIP", value: "set" };
      return [
        {
          ...identify("node-daemon", name, formatWorkloadId(namespace, ref)),
          severity: "medium",
          says: `${needing.length} ${needing.length === 1 ? "workload" : "workloads"} ${isSure ? (needing.length === 1 ? "sends through" : "send through") : "may need"} ${name} on their own node`,
          evidence: [
            { object: `DaemonSet ${name}`, field: "spec.template.spec.containers[].ports[].hostPort", value: "set" },
            { object: needing.slice(0, 5).join(", "), ...evidence },
          ],
          leads: `On a node where it is down, their pods ${isSure ? "are" : "may be"} cut off from other services while still reporting ready.`,
          fix: "Make them retry elsewhere, or fall back to a direct connection.",
          proof: { drill: "linkerd-kill-one-node", set: { namespace, daemon: ref } },
        },
      ];
    });
}
