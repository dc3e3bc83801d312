import { formatWorkloadId } from "../../core/index.ts";
import { isServingEndpoint } from "../../kubernetes-model/index.ts";
import type { V1EndpointSlice, V1Service } from "../../platform/index.ts";
import type { SeenPod, Snapshot } from "../snapshot.ts";
import { digestsOf, digestsOfItems, ownAnnotations } from "./digests.ts";

/** A Service that selects by it is the address of one member, such as a broker, and its clients know the others. */
export const podNameLabel = "statefulset.kubernetes.io/pod-name";

interface ListedService {
  readonly namespace: string;
  readonly name: string;
  readonly spec: NonNullable<Snapshot["services"][number]["spec"]>;
}

/** Undefined for a Service without a selector, which has manually managed endpoints. */
export function listedServiceOf({ metadata, spec }: V1Service): ListedService | undefined {
  if (!spec?.selector || Object.keys(spec.selector).length === 0 || spec.type === "ExternalName") return undefined;
  const { selector, ports = [], ...others } = spec;
  const digests = {
    ...digestsOf("metadata", { annotations: ownAnnotations(metadata?.annotations) }),
    ...digestsOf("spec", { ...others, ports: ports.map((port) => ({ ...port, nodePort: undefined })) }),
    ...digestsOfItems("spec.ports", ports, ({ nodePort }) => ({ nodePort })),
  };
  return { namespace: metadata?.namespace ?? "", name: metadata?.name ?? "", spec: { selector, digests } };
}

export function servicesOf(
  services: readonly ListedService[],
  slices: readonly Pick<V1EndpointSlice, "metadata" | "endpoints">[],
  found: readonly SeenPod[],
): Snapshot["services"] {
  const workloadOfPod = new Map(found.map(({ namespace, name, workload }) => [`${namespace}/${name}`, workload]));
  const podsOf = Map.groupBy(found, ({ namespace, workload }) => formatWorkloadId(namespace, workload));
  const byService = Map.groupBy(
    slices,
    ({ metadata }) => `${metadata?.namespace}/${metadata?.labels?.["kubernetes.io/service-name"]}`,
  );
  return services.map(({ namespace, name, spec }) => {
    const ends = (byService.get(`${namespace}/${name}`) ?? []).flatMap(({ endpoints }) => endpoints ?? []);
    const workloads = new Set(
      ends.flatMap(({ targetRef }) => workloadOfPod.get(`${namespace}/${targetRef?.name}`) ?? []),
    );
    const ready = new Set(
      ends.filter(isServingEndpoint).flatMap(({ addresses, targetRef }) => targetRef?.name ?? addresses),
    );
    const own = new Set(ends.flatMap(({ targetRef }) => targetRef?.name ?? []));
    const leavesOut =
      !(podNameLabel in spec.selector) &&
      [...workloads].some((ref) =>
        podsOf.get(formatWorkloadId(namespace, ref))!.some((pod) => pod.ready && !own.has(pod.name)),
      );
    return {
      namespace,
      name,
      spec,
      ready: ready.size,
      workloads: [...workloads],
      ...(leavesOut && { only: [...own] }),
    };
  });
}
