/** Whether workloads keep the rights that the manifests give to their service accounts. */
import { isDeepStrictEqual } from "node:util";
import { apiGroupOf, objectAddress } from "../../../../kubernetes-model/index.ts";
import { identify } from "../../../risk.ts";
import type { Draft } from "../draft.ts";
import { isDescriptive } from "../metadata.ts";
import { itemsAt, textAt, valueAt } from "../values.ts";
import { blame } from "./blame.ts";
import { pairsWith, serviceIdOf, type Graph, type Pair } from "./graph.ts";

export const rbacGroup = "rbac.authorization.k8s.io";
const fields = /^(rules|subjects)|serviceAccount/i;

interface Grant {
  /** Namespace, API group, resource, name and verb; `*` stands for all. */
  readonly right: readonly string[];
  readonly description: string;
  /** The addresses of its role and binding. */
  readonly through: readonly string[];
}

function grantsOfRole(graph: Graph, role: string, namespace: string, through: readonly string[]): Grant[] {
  const manifest = graph.manifests.get(role);
  if (!manifest || "aggregationRule" in manifest) {
    const right = role === "ClusterRole cluster-admin" ? ["*", "*", "*", "*"] : ["", role, "", ""];
    return [{ right: [namespace, ...right], description: `use ${role}`, through }];
  }
  return itemsAt(manifest, "rules").flatMap((rule) => {
    const all = (key: string, otherwise: string[] = []): string[] => {
      const own = itemsAt(rule, key).map(String);
      return own.length > 0 ? own : otherwise;
    };
    return all("apiGroups", [""]).flatMap((group) =>
      all("resources", all("nonResourceURLs")).flatMap((resource) =>
        all("resourceNames", ["*"]).flatMap((name) =>
          all("verbs").map((verb) => ({
            right: [namespace, group, resource, name, verb],
            description: `${verb} ${resource}`,
            through,
          })),
        ),
      ),
    );
  });
}

/** By the subject's address. A role that the manifests don't bind is its own subject, as others may bind it. */
function grantsIn(graph: Graph): Map<string, Grant[]> {
  const grants = new Map<string, Grant[]>();
  for (const [address, manifest] of graph.manifests) {
    const {
      apiVersion,
      kind,
      metadata: { namespace = "" },
    } = manifest;
    if (apiGroupOf(apiVersion) !== rbacGroup) continue;
    const addressOf = (reference: unknown): string => {
      const own = textAt(reference, "kind");
      const isLocal = own === "Role" || own === "ServiceAccount";
      return objectAddress({
        kind: own,
        namespace: isLocal ? textAt(reference, "namespace") || namespace : "",
        name: textAt(reference, "name"),
      });
    };
    const isBinding = kind.endsWith("Binding");
    const role = isBinding ? addressOf(valueAt(manifest, "roleRef")) : address;
    const own = grantsOfRole(graph, role, namespace || "*", [role, address]);
    for (const subject of isBinding ? itemsAt(manifest, "subjects").map(addressOf) : [address])
      grants.set(subject, [...(grants.get(subject) ?? []), ...own]);
  }
  return grants;
}

function lostOf(old: readonly Grant[] = [], now: readonly Grant[] = []): Grant[] {
  return old.filter(
    ({ right }) => !now.some((one) => one.right.every((part, at) => part === "*" || part === right[at])),
  );
}

const accountOf = (graph: Graph, workload: string): string | undefined =>
  graph.from(workload, "uses").find(({ target }) => target.kind === "ServiceAccount")?.to;

export function checkRights(draft: Draft): void {
  const { before, after } = draft.links;
  const [old, now] = [grantsIn(before), grantsIn(after)];
  for (const pair of pairsWith("pods", draft.links)) {
    const [was, is] = [accountOf(before, pair.oldAddress), accountOf(after, pair.address)];
    if (was === undefined || is === undefined) continue;
    checkAccount(pair, was, is, old.has(was), draft);
    checkGrants(pair, old.get(was) ?? [], now.get(is) ?? [], draft);
  }
  const bound = new Set(
    [...old].flatMap(([subject, own]) => own.map(({ through }) => through[0]).filter((role) => role !== subject)),
  );
  for (const [subject, grants] of old) {
    const isDeletedAccount = before.objects.get(subject)?.kind === "ServiceAccount" && !after.objects.has(subject);
    if (bound.has(subject) || isDeletedAccount || before.to(subject, "uses").length > 0) continue;
    const [lost] = lostOf(grants, now.get(subject));
    if (lost)
      blame(draft, lost.through, fields).unknown(`whoever acts as ${subject} may no longer ${lost.description}`);
  }
}

function checkGrants({ address, is }: Pair, old: readonly Grant[], now: readonly Grant[], draft: Draft): void {
  const lost = lostOf(old, now);
  if (lost.length === 0) return;
  const report = blame(draft, [address, ...lost.flatMap(({ through }) => through)], fields);
  const identity = identify("rights-lost", serviceIdOf(is));
  if (now.length === 0)
    return report.worse(identity, `${address} has none of its rights in the Kubernetes API`, {
      leads: `Its calls are refused, such as those to ${lost[0]!.description}.`,
      fix: "Keep its role, and a binding that names its service account.",
    });
  // A new version is taken to need no more than the roles that it comes with, as long as they all stay bound.
  const hasNewImage = draft.links.changes.get(address)?.paths.some((path) => path.endsWith(".image"));
  const roles = new Set(now.map(({ through }) => through.join()));
  const isTrimmed = ({ through }: Grant): boolean =>
    roles.has(through.join()) && draft.links.after.manifests.has(through[0]!);
  if (!hasNewImage || !lost.every(isTrimmed)) report.unknown(`${address} may no longer ${lost[0]!.description}`);
}

/** A service account may also have a cloud role, pull secrets, and bindings that the manifests don't show. */
function checkAccount(pair: Pair, was: string, is: string, hasGrants: boolean, draft: Draft): void {
  const { address, oldAddress } = pair;
  const { namespace } = pair.was!;
  const { before, after } = draft.links;
  const report = blame(draft, [address, is], fields);
  const isForeign =
    !before.manifests.has(was) && was !== objectAddress({ kind: "ServiceAccount", namespace, name: "default" });
  const extrasOf = ({ manifests }: Graph, account: string): unknown[] => [
    ...Object.entries(manifests.get(account)?.metadata.annotations ?? {}).filter(([key]) => !isDescriptive(key)),
    ...itemsAt(manifests.get(account), "imagePullSecrets"),
  ];
  if (
    was !== is &&
    (isForeign || !extrasOf(before, was).every((one) => extrasOf(after, is).some((own) => isDeepStrictEqual(one, own))))
  )
    report.unknown(`${is} may not be allowed all that ${was} is`);
  const key = "automountServiceAccountToken";
  const hasToken = ({ manifests }: Graph, workload: string, account: string): unknown =>
    valueAt(manifests.get(workload), `spec.template.spec.${key}`) ?? valueAt(manifests.get(account), key) ?? true;
  if (
    before.manifests.size > 0 &&
    (hasGrants || isForeign) &&
    hasToken(before, oldAddress, was) &&
    !hasToken(after, address, is)
  )
    report.unknown(`${address} no longer gets the token of its service account`);
}
