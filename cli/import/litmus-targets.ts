import { labelsIn, type Piece } from "./experiment.ts";
import type { Part } from "./source.ts";

type Select = NonNullable<Piece["select"]>;

const others = "and ignoring that would hit other targets";
const known = ["deployment", "statefulset", "daemonset", "replicaset"];

/**
 * The pods of an engine's application, as Litmus 2 (`appinfo`) and 3 (`selectors`) have it, or why they can't be
 * selected.
 */
export function podsOf(
  root: Part,
  value: (name: string) => string | undefined,
  pick: number | string,
): Select | string {
  if (value("NODE_LABEL") !== undefined) return `pods can't be selected by the labels of their nodes, ${others}`;
  const own = root.text("metadata", "namespace") ?? "default";
  const workloads = root.items("spec", "selectors", "workloads");
  const pods = root.items("spec", "selectors", "pods");
  if (workloads.length + pods.length > 1) return "a fault targets one application: write one for each";
  const named = listed(value("TARGET_PODS") ?? pods[0]?.part.text("names"));
  const app = (workloads[0] ?? pods[0])?.part;
  const namespace = app ? app.text("namespace") : root.text("spec", "appinfo", "appns");
  // Named pods are all hit, whatever else is set.
  if (named.length > 0) return { namespace: namespace ?? own, names: named };
  const [kind, text, names] = app
    ? [app.text("kind"), app.text("labels"), listed(app.text("names"))]
    : [root.text("spec", "appinfo", "appkind"), root.text("spec", "appinfo", "applabel"), []];
  if (kind !== undefined && !known.includes(kind))
    return `pods can't be selected by a workload of the kind ${kind}, ${others}`;
  if (names.length > 1) return "a fault targets one workload: write one for each";
  if (names[0] !== undefined) return { namespace: namespace ?? own, owner: `${kind}/${names[0]}`, pick };
  if (text === undefined) return "it names no application, and would hit any pod";
  const labels = labelsIn(text);
  if (!labels || Object.keys(labels).length > 1)
    return `pods can't be selected by ${text}: Litmus 3 matches any of several labels, but a drill matches all of them`;
  return { namespace: namespace ?? own, labels, ...(kind !== undefined && { owner: `${kind}/*` }), pick };
}

function listed(text = ""): string[] {
  return text
    .split(",")
    .map((name) => name.trim())
    .filter((name) => name !== "");
}
