import type { FaultSpec, ProbeSpec, Scenario } from "../../../scenarios/schema.ts";
import { matchesPattern, matchesPatterns } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { Fault, Involved, Kinds, Probe } from "../../kinds/index.ts";
import type { Change } from "./change.ts";
import type { Touched } from "./touched.ts";

/** Why a drill concerns a change. */
export type Concern =
  | { readonly reason: "targets" | "may-reach" | "unbounded" | "undrilled"; readonly address: string }
  | { readonly reason: "linked"; readonly address: string; readonly linked: string }
  | { readonly reason: "unknown-targets" | "no-difference" };

type Roles = Environment["roles"];

/** What a fault hits or a probe watches. With neither a namespace nor a role, that may be anywhere. */
interface Target extends Involved {
  readonly isUnknown: boolean;
  /** It reaches beyond what it selects: to a dependency, or to the mesh. */
  readonly isIndirect: boolean;
  /** It names no namespace, and may yet lead to pods, as a URL or a role that is looked up may. */
  readonly mayBeAnyPod: boolean;
}

interface Targets {
  readonly faults: readonly Target[];
  readonly probes: readonly Target[];
}

/**
 * For each drill, why it concerns a change; undefined only if both are known to be about different things. The platform
 * is not read, as the change has usually been applied to it.
 */
export async function concernsOf(
  change: Change,
  drills: readonly Scenario[],
  kinds: Kinds,
  roles: Roles,
): Promise<(Concern | undefined)[]> {
  const touched = (await import("./touched.ts")).touchedBy(change);
  // A plan that was made after the apply looks like this too.
  if (!touched) return drills.map(() => ({ reason: "no-difference" }));
  if (touched.length === 0) return drills.map(() => undefined);
  const targets = drills.map(({ faults, probes }): Targets => ({
    faults: faults.flatMap((spec) => hitBy(spec, kinds.faults[spec.kind], roles)),
    probes: Object.values(probes).flatMap((spec) => watchedBy(spec, kinds.probes[spec.kind], roles)),
  }));
  const drilled = new Set(
    touched.filter((one) => targets.some((drill) => isTargeted(one, drill, roles))).map(({ address }) => address),
  );
  const wide = touched.find(({ type, address }) => type === "anything" || !drilled.has(address));
  return targets.map((drill): Concern | undefined => {
    const direct = touched.find((one) => isTargeted(one, drill, roles));
    if (direct?.type === "pods" && direct.linked !== undefined)
      return { reason: "linked", address: direct.address, linked: direct.linked };
    if (direct) return { reason: "targets", address: direct.address };
    if (wide) return { reason: wide.type === "anything" ? "unbounded" : "undrilled", address: wide.address };
    if (drill.faults.length === 0 || drill.faults.some(({ isUnknown }) => isUnknown))
      return { reason: "unknown-targets" };
    const near = touched.find((one) => mayReach(one, drill, roles));
    return near && { reason: "may-reach", address: near.address };
  });
}

function hitBy(spec: FaultSpec, kind: Fault | undefined, roles: Roles): Target[] {
  return (kind?.involves?.(spec) ?? [spec.select ?? {}]).map((one) => targetOf(one, kind, roles));
}

function watchedBy(spec: ProbeSpec, kind: Probe | undefined, roles: Roles): Target[] {
  return (kind?.involves?.(spec) ?? [spec.select ?? {}]).map((one) => targetOf(one, kind, roles));
}

function targetOf(involved: Involved, kind: Fault | Probe | undefined, roles: Roles): Target {
  const { namespace, leader, follower, zone, mesh, isUnbounded = false } = involved;
  const needs: readonly string[] = kind?.needs ?? [];
  const selects: readonly string[] = kind?.selects ?? [];
  const isEtcd = (needs.includes("etcd") || (leader ?? follower) !== undefined) && zone === undefined;
  // Who holds any other role is only looked up in a run.
  const role = involved.role !== undefined && involved.role in roles ? involved.role : isEtcd ? "etcd" : undefined;
  const isEmpty = Object.keys(involved).length === 0;
  const mayLeadToPods = selects.includes("namespace") || (isEmpty && !needs.includes("kubernetes"));
  return {
    ...involved,
    role,
    // A kind that isn't built in is a plugin's.
    isUnknown: kind === undefined || needs.includes("commands") || (!isEtcd && isEmpty),
    isIndirect: isUnbounded || mesh !== undefined,
    mayBeAnyPod: namespace === undefined && role === undefined && mayLeadToPods,
  };
}

type Of<Type> = Extract<Touched, { type: Type }>;

/** Empty if the machines have no known role before the change, or none after it. */
function rolesOf({ tags }: Of<"machines">, roles: Roles): string[] {
  const found = tags.map((own) => Object.keys(roles).filter((role) => matchesPatterns(own, roles[role]!)));
  return found.some(({ length }) => length === 0) ? [] : found.flat();
}

function inNamespace({ namespace }: Of<"pods">, targets: readonly Target[]): Target[] {
  return targets.filter(
    (target) => target.namespace !== undefined && (namespace ?? target.namespace) === target.namespace,
  );
}

function isTargeted(touched: Touched, { faults, probes }: Targets, roles: Roles): boolean {
  const all = [...faults, ...probes];
  const isNamed = ({ namespace, names = [] }: Target): boolean =>
    namespace === undefined && "names" in touched && names.some((name) => touched.names.includes(name));
  switch (touched.type) {
    case "pods":
      return inNamespace(touched, all).some(
        ({ owner = "", service = "" }) =>
          touched.ref === undefined || touched.ref === `service/${service}` || matchesPattern(touched.ref, owner),
      );
    case "machines":
      return all.some(isNamed) || rolesOf(touched, roles).some((own) => all.some(({ role }) => role === own));
    case "data-store":
      return faults.some(isNamed);
    default:
      return false;
  }
}

const isAnywhere = ({ namespace, role }: Target): boolean => namespace === undefined && role === undefined;

/** Whether the manifests leave open that a target in their namespace is linked to what changes. */
function mayBeLinked({ known, mayLink }: Of<"pods">, { owner, service }: Target): boolean {
  const isServiceKnown = service !== undefined && known.has(`service/${service === "*" ? owner : service}`);
  if (owner === undefined) return !isServiceKnown;
  if (mayLink === "all") return !known.has(owner);
  return mayLink === "services" && service !== undefined && !isServiceKnown;
}

function mayReach(touched: Touched, { faults, probes }: Targets, roles: Roles): boolean {
  const all = [...faults, ...probes];
  if (all.some(({ isIndirect }) => isIndirect)) return true;
  if (touched.type === "pods") {
    return (
      all.some(({ mayBeAnyPod }) => mayBeAnyPod) ||
      inNamespace(touched, all).some((target) => mayBeLinked(touched, target)) ||
      // Any machine may run the pods, so it depends on what the drill watches.
      (faults.some(({ namespace }) => namespace === undefined) && probes.some(isAnywhere))
    );
  }
  if (touched.type === "machines" && rolesOf(touched, roles).length === 0) return true;
  // Any machine may be a Kubernetes node, except that those with the role `etcd` are assumed not to be.
  const mayBeNodes = touched.type === "machines" && rolesOf(touched, roles).some((role) => role !== "etcd");
  return faults.some(isAnywhere) || (mayBeNodes && all.some(({ namespace }) => namespace !== undefined));
}
