import { z } from "zod";
import { suggest } from "../../../../scenarios/nearest.ts";
import { ExpectedError } from "../../../core/index.ts";
import { unlessGone, type KubernetesConnection, type Resource } from "../../../platform/index.ts";

/** The resources that may be named without their group: each plural, with kubectl's short name if it has one. */
const builtIn: Readonly<Record<string, readonly string[]>> = {
  "": [
    ...["configmaps cm", "endpoints ep", "namespaces ns", "nodes no", "persistentvolumeclaims pvc", "pods po"],
    ...["persistentvolumes pv", "replicationcontrollers rc", "resourcequotas quota", "secrets", "services svc"],
    ...["componentstatuses cs", "events ev", "limitranges limits", "podtemplates", "serviceaccounts sa"],
  ],
  apps: ["daemonsets ds", "deployments deploy", "replicasets rs", "statefulsets sts"],
  autoscaling: ["horizontalpodautoscalers hpa"],
  batch: ["cronjobs cj", "jobs"],
  policy: ["poddisruptionbudgets pdb"],
  "apiextensions.k8s.io": ["customresourcedefinitions crd"],
  "apiregistration.k8s.io": ["apiservices"],
  "coordination.k8s.io": ["leases"],
  "discovery.k8s.io": ["endpointslices"],
  "networking.k8s.io": ["ingresses ing", "networkpolicies netpol"],
  "storage.k8s.io": ["storageclasses sc", "volumeattachments"],
};

export interface ObjectName {
  /** As written, in lower case: a kind, a plural or a short name. */
  readonly type: string;
  /** Derived without a cluster, which `firedrill permissions` doesn't have. {@link findResource} verifies it. */
  readonly plural: string;
  readonly version: string | undefined;
  readonly group: string;
  readonly name: string;
}

const pattern = /^([a-z][a-z\d-]*)(?:\.(v\d+(?:(?:alpha|beta)\d+)?)(?=\.))?((?:\.[a-z\d-]+)*)\/([a-z\d][\w.:@-]*)$/i;

/** Parses kubectl's `TYPE[.VERSION][.GROUP]/NAME`; undefined if it is malformed, or lacks a group that it needs. */
export function parseObjectName(text: string): ObjectName | undefined {
  const [, written, version, suffix = "", name] = pattern.exec(text) ?? [];
  if (written === undefined || name === undefined) return undefined;
  const [type, given] = [written.toLowerCase(), suffix.slice(1).toLowerCase()];
  for (const [group, resources] of Object.entries(builtIn)) {
    const names = resources.map((one) => one.split(" ")).find((one) => one[0] === pluralOf(type) || one[1] === type);
    if (names && (given === "" || given === group)) return { type, plural: names[0]!, version, group, name };
  }
  return given === "" ? undefined : { type, plural: pluralOf(type), version, group: given, name };
}

function pluralOf(type: string): string {
  if (/(?:ss|us|x|ch|sh)$/.test(type)) return `${type}es`;
  return type.endsWith("s") ? type : `${type.replace(/(?<![aeiou])y$/, "ie")}s`;
}

const groupsSchema = z.object({
  groups: z.array(z.object({ name: z.string(), versions: z.array(z.object({ version: z.string() })) })),
});
const resourcesSchema = z.object({
  resources: z.array(
    z.object({
      name: z.string(),
      kind: z.string(),
      namespaced: z.boolean(),
      shortNames: z.array(z.string()).default([]),
    }),
  ),
});

/**
 * Finds where the API serves an object's type, by discovery, which every user may read.
 *
 * @throws ExpectedError if the cluster has no such type, or its plural isn't the one that permissions are printed for
 */
export async function findResource(
  { type, plural, version, group, name }: ObjectName,
  connection: KubernetesConnection,
  probe: string,
): Promise<Resource & { readonly namespaced: boolean }> {
  const get = (path: string) => connection.request<unknown>({ verb: "get", resource: "", path });
  const refusal = (why: string) => ExpectedError.ofProbe(probe, why);
  const { groups } = groupsSchema.parse(await get("/apis"));
  // The preferred version comes first, but needn't have every type of its group.
  const served = new Map(groups.map((one) => [one.name, one.versions.map((each) => each.version)]));
  const versions = group === "" ? ["v1"] : served.get(group);
  if (!versions)
    throw refusal(`the cluster has no API group ${group}; ${suggest(group, [...served.keys()], "groups")}`);
  if (version !== undefined && !versions.includes(version))
    throw refusal(`${group} has no version ${version}; it has ${versions.join(", ")}`);
  const known = new Set<string>();
  for (const one of version === undefined ? versions : [version]) {
    const base = group === "" ? `/api/${one}` : `/apis/${group}/${one}`;
    const { resources } = resourcesSchema.parse((await unlessGone(get(base))) ?? { resources: [] });
    for (const found of resources.filter((resource) => !resource.name.includes("/"))) {
      if (found.name === plural) return { base, name: plural, namespaced: found.namespaced };
      if ([found.name, found.kind.toLowerCase(), ...found.shortNames].includes(type))
        throw refusal(
          `permissions are granted by a type's plural, so add resource: ${found.name} for ${type}.${group}/${name}`,
        );
      known.add(found.name);
    }
  }
  throw refusal(`the cluster has no type ${type} in ${group || "v1"}; ${suggest(plural, [...known], "types")}`);
}
