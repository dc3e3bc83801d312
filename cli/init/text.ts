import { Document, isMap, type Scalar } from "yaml";
import { laidOut } from "../../scenarios/layout.ts";
import type { WrittenEnvironment } from "./part.ts";

/** The keys that are written, in order, each with a comment unless it is obvious. */
const reasons: { readonly [K in keyof WrittenEnvironment]?: string | null } = {
  name: "You type this before anything is broken.",
  aws: "Drills are refused in any other account.",
  etcd: "All members. Drills are refused on any other cluster.",
  kubernetes: "Drills are refused on any other cluster, and hit pods only in these namespaces.",
  machines: "Give each its zone, such as zone: rack-1, for drills that hit a whole zone.",
  reach: "How faults reach the machines, which then restore themselves.",
  roles: "What drills mean by a role: the tags of its machines.",
  optIn: "Drills hit only what carries these, and no more at once than the limits allow.",
  limits: null,
  maxFaultMinutes: null,
};

/** An environment file for people, who read it before the first drill. */
export function environmentText(environment: WrittenEnvironment): string {
  const ordered = Object.keys(reasons).map((key) => [key, environment[key as keyof WrittenEnvironment]]);
  const document = new Document(Object.fromEntries(ordered), { aliasDuplicateObjects: false, keepUndefined: false });
  for (const { key } of isMap<Scalar<keyof WrittenEnvironment>>(document.contents) ? document.contents.items : []) {
    const reason = reasons[key.value];
    if (reason) Object.assign(key, { spaceBefore: key.value !== "name", commentBefore: ` ${reason}` });
  }
  document.commentBefore = " Written by firedrill init. All keys: firedrill explain environment";
  return laidOut(document);
}
