// The built-in drills as people look for them. None of this is in their files, since approvals are hashes of those.
import { z } from "zod";
import { catalogue, findDrill, type DrillFile } from "../../scenarios/find.ts";
import { readYaml } from "../../scenarios/yaml-tree.ts";

export interface DrillGroup {
  /** Searched too, so it names the products. */
  readonly title: string;
  /** Its page of the manual, as `firedrill help` takes it: with its folder if a command has the same name. */
  readonly page: string;
  /** It is listed only with `--all`, or if nothing else matches. A search does show a group that is hidden `unless searched`. */
  readonly hidden?: "always" | "unless searched";
}

/** In the order of the list. */
const groups = {
  kubernetes: { title: "Kubernetes", page: "pods" },
  autoscaling: { title: "Kubernetes autoscaling (HPA)", page: "autoscaling" },
  mesh: { title: "Service meshes: Linkerd 2 and Istio", page: "meshes" },
  linkerd: { title: "Service meshes: linkerd 1.x, a daemon on each node", page: "meshes" },
  etcd: { title: "etcd", page: "etcd" },
  chores: { title: "etcd maintenance", page: "etcd-chores" },
  databases: { title: "Databases: PostgreSQL, Redis, MariaDB and others", page: "failover" },
  events: { title: "Kafka and NATS", page: "events" },
  aws: { title: "AWS", page: "aws" },
  hosts: { title: "Linux hosts", page: "machines" },
  dependencies: { title: "Dependencies of a service", page: "dependencies" },
  lab: { title: "The lab's own", page: "reference/lab", hidden: "unless searched" },
  survey: { title: "The survey's own", page: "how-to/survey", hidden: "always" },
} satisfies Record<string, DrillGroup>;

const headSchema = z.object({
  name: z.string(),
  title: z.string(),
  why: z.string(),
  tags: z.array(z.string()).default([]),
  lab: z.string().optional(),
});
type Head = z.output<typeof headSchema>;

export interface CatalogueEntry extends Head {
  readonly group: DrillGroup;
}

function groupOf({ name, tags, lab }: Head): DrillGroup {
  const has = (...some: string[]): boolean => some.some((tag) => tags.includes(tag));
  if (name.startsWith("linkerd-")) return groups.linkerd;
  if (lab === "specimen" && !has("autoscaling")) return groups.lab;
  if (has("survey")) return groups.survey;
  if (has("chore", "restore")) return groups.chores;
  if (has("etcd") || name.startsWith("etcd-")) return groups.etcd;
  if (has("events")) return groups.events;
  if (has("failover")) return groups.databases;
  if (has("mesh")) return groups.mesh;
  if (has("autoscaling")) return groups.autoscaling;
  if (has("dependency")) return groups.dependencies;
  if (has("aws", "managed-services")) return groups.aws;
  return has("kubernetes") ? groups.kubernetes : groups.hosts;
}

export function entryOf({ text }: DrillFile): CatalogueEntry {
  const head = headSchema.parse(readYaml(text).value);
  return { ...head, group: groupOf(head) };
}

/** Sorted by name. Loads no kinds. */
export async function catalogueEntries(): Promise<CatalogueEntry[]> {
  return Promise.all((await catalogue()).map(async (name) => entryOf(await findDrill(name))));
}

export function byGroup(entries: readonly CatalogueEntry[]): [DrillGroup, CatalogueEntry[]][] {
  const order: readonly DrillGroup[] = Object.values(groups);
  return [...Map.groupBy(entries, ({ group }) => group)].sort(([a], [b]) => order.indexOf(a) - order.indexOf(b));
}

/** A drill's file doesn't repeat in `tags` what its name or its group already says. */
export function hasTag({ name, tags, group }: CatalogueEntry, tag: string): boolean {
  return [...tags, ...name.split("-"), group.title.toLowerCase()].includes(tag);
}

/** A word of the catalogue, and what else people call it. */
const synonyms: Readonly<Record<string, readonly string[]>> = {
  kubernetes: ["k8s", "eks"],
  database: ["db", "postgres", "postgresql", "mysql", "mariadb"],
  primary: ["patroni", "galera", "sentinel", "master"],
  rds: ["aurora"],
  cache: ["redis"],
  proxy: ["sidecar", "envoy", "proxies"],
  leader: ["election"],
  leading: ["leader"],
  freeze: ["pause", "paused", "hang"],
  pause: ["freeze", "frozen", "hang"],
  lose: ["kill", "crash"],
  kill: ["crash", "delete", "lose", "loss"],
  off: ["partition"],
  slow: ["latency"],
  surge: ["spike", "peak"],
  zone: ["az", "azs", "availability"],
  autoscaling: ["autoscale", "autoscaler", "autoscalers", "scale", "scaling", "horizontal"],
};

/** These fit every drill, although few have them in their title. */
const wordsForAnyDrill = ["outage", "outages", "failure", "failures", "test", "drill", "drills"];

const wordsOf = (text: string): string[] =>
  text
    .toLowerCase()
    .replaceAll(/\b(scale|scaling)[ -](?:out|up)\b/g, "$1")
    .replaceAll(/['’]s\b/g, "")
    .split(/[^\p{L}\d]+/u)
    .filter((word) => !["", "a", "an", "the", "of", "in", "under"].includes(word));

/** The drills that have every word in their name, title, tags or group; if there are none, `why` counts too. */
export function search(entries: readonly CatalogueEntry[], query: string): CatalogueEntry[] {
  const asked = wordsOf(query);
  const telling = asked.filter((word) => !wordsForAnyDrill.includes(word));
  const wanted = (telling.length > 0 ? telling : asked).map((word) => [
    word.replace(/(?<=...)s$/, ""),
    ...Object.keys(synonyms).filter((known) => synonyms[known]!.includes(word)),
  ]);
  const matching = (withWhy: boolean): CatalogueEntry[] =>
    entries.filter(({ name, title, tags, group, why }) => {
      const words = wordsOf([name, title, ...tags, group.title, withWhy ? why : ""].join(" "));
      return wanted.every((forms) => forms.some((form) => words.some((word) => word.startsWith(form))));
    });
  const found = matching(false);
  return found.length > 0 ? found : matching(true);
}
