import { labelsIn } from "./experiment.ts";
import type { Part } from "./source.ts";

/** Of instances, subnets or groups, or of pods. */
export interface Select {
  readonly tags?: Readonly<Record<string, string>>;
  readonly names?: readonly string[];
  readonly zone?: string;
  readonly pick?: number | string;
  readonly [key: string]: unknown;
}

const others = "and ignoring that would hit other targets";
const zonePaths = ["Placement.AvailabilityZone", "AvailabilityZone"];

/** What a template's target selects, or why it can't be selected. */
export function targetOf(target: Part): Select | string {
  const pick = pickOf(target.text("selectionMode") ?? "ALL");
  const chosen = pick === "all" ? {} : { pick };
  if (target.text("resourceType") === "aws:eks:pod") return podsOf(target, chosen);
  const tags = target.items("resourceTags").map(({ key, part }) => [key, part.text() ?? ""] as const);
  const names = target.items("resourceArns").flatMap(({ part }) => part.text()?.split("/").at(-1) ?? []);
  const unknown = target.items("parameters").find(({ key }) => key !== "availabilityZoneIdentifier");
  if (unknown) return `a target can't be selected by ${unknown.key}, ${others}`;
  const zones = [target.text("parameters", "availabilityZoneIdentifier") ?? []].flat();
  for (const { part } of target.items("filters")) {
    const path = part.text("path") ?? "";
    const values = part.items("values").flatMap((one) => one.part.text() ?? []);
    if (zonePaths.includes(path) && values.length === 1) zones.push(values[0]!);
    else if (path !== "State.Name" || values.join() !== "running")
      return `a target can't be selected by ${path}${values.length > 1 ? " with several values" : ""}, ${others}`;
  }
  if (tags.length + names.length + zones.length === 0) return "its target names nothing";
  return {
    ...(tags.length > 0 && { tags: Object.fromEntries(tags) }),
    ...(names.length > 0 && { names }),
    ...(zones[0] !== undefined && { zone: zones[0] }),
    ...chosen,
  };
}

function podsOf(target: Part, chosen: object): Select | string {
  const given = target.at("parameters");
  given.leave("the environment file sets the cluster", "clusterIdentifier");
  const [namespace, type, value = ""] = ["namespace", "selectorType", "selectorValue"].map((key) => given.text(key));
  const labels = labelsIn(value);
  if (type === "labelSelector" && labels) return { namespace, labels, ...chosen };
  if (type === "deploymentName") return { namespace, owner: `deployment/${value}`, ...chosen };
  return type === "podName" ? { namespace, names: [value] } : `pods can't be selected by ${value}, ${others}`;
}

/** `COUNT(2)`, `PERCENT(50)` or `ALL`. */
function pickOf(mode: string): number | string {
  const [, word, number] = /^(COUNT|PERCENT)\((\d+)\)$/.exec(mode) ?? [];
  if (word === undefined) return "all";
  return word === "COUNT" ? Number(number) : Number(number) >= 100 ? "all" : `${number}%`;
}
