// A program's kubeconfig is the user's, with today's logins, but with the contexts that the run began with.
import { resolve } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { stringify } from "yaml";
import type { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { textOrEmpty } from "../../../scenarios/read-file.ts";
import { ExpectedError, hashOf, ignoreError } from "../../core/index.ts";
import { filesOf, readKubeconfig, type KubeconfigEntry as Entry } from "../kubernetes/index.ts";
import {
  provenOnce,
  type ClusterPlace,
  type ProgramDestination,
  type Pinned,
  type Proof,
  type Start,
} from "./destination.ts";

type Settings = Readonly<Record<string, unknown>>;

interface Context {
  readonly place: ClusterPlace;
  readonly context: Settings;
  readonly cluster: Settings | undefined;
  readonly user: Settings | undefined;
}

interface Contexts {
  readonly current: string | undefined;
  readonly contexts: ReadonlyMap<string, Context>;
  readonly clusters: ReadonlyMap<string, Settings>;
  readonly users: ReadonlyMap<string, Settings>;
}

const limitBytes = 4 * 1024 * 1024;
const pathKeys = ["certificate-authority", "client-certificate", "client-key", "tokenFile"];

/** An entry that works from any folder. */
function settingsOf(entry: Entry | undefined): Settings {
  if (!entry) return {};
  const settings = Object.fromEntries(
    entry.keys().map((key) => [key, pathKeys.includes(key) ? entry.path(key) : entry.raw(key)]),
  );
  const command = entry.entry("exec")?.text("command");
  if (!command?.includes("/")) return settings;
  return { ...settings, exec: { ...(settings["exec"] as object), command: resolve(entry.folder, command) } };
}

async function placeOf(context: Entry | undefined, cluster: Entry | undefined): Promise<ClusterPlace> {
  const [data, file] = [cluster?.text("certificate-authority-data"), cluster?.path("certificate-authority")];
  const pem = data ? Buffer.from(data, "base64").toString() : file && (await textOrEmpty(file, limitBytes));
  const server = cluster?.text("server")?.replace(/\/\/[^/]*@/, "//");
  const namespace = context?.text("namespace");
  return {
    ...(server && { server: server.replace(/\/+$/, "") }),
    ...(pem && { authority: hashOf(pem.trim()).slice(0, 16) }),
    ...(namespace && { namespace }),
  };
}

async function parseContexts(paths: string, snapshot: ConfigSnapshot | undefined): Promise<Contexts> {
  const found = await readKubeconfig(paths, "", snapshot);
  const all = (entries: ReadonlyMap<string, Entry>, key: string) =>
    new Map([...entries].map(([name, entry]) => [name, settingsOf(entry.entry(key))]));
  const [clusters, users] = [all(found.clusters, "cluster"), all(found.users, "user")];
  const contexts = new Map<string, Context>();
  for (const [name, entry] of found.contexts) {
    const context = entry.entry("context");
    const cluster = context?.text("cluster") ?? "";
    contexts.set(name, {
      place: await placeOf(context, found.clusters.get(cluster)?.entry("cluster")),
      context: settingsOf(context),
      cluster: clusters.get(cluster),
      user: users.get(context?.text("user") ?? ""),
    });
  }
  return { current: found.currentContext, contexts, clusters, users };
}

/** Reads a kubeconfig at each call, and parses it if it has changed. Undefined while it is missing or invalid. */
export function kubeconfigReader(paths: string, snapshot: ConfigSnapshot | undefined) {
  let last: { readonly text: string; readonly parsed: Promise<Contexts | undefined> } | undefined;
  return async (): Promise<Contexts | undefined> => {
    const text = (await Promise.all((await filesOf(paths)).map((file) => textOrEmpty(file, limitBytes)))).join("\0");
    if (last?.text !== text)
      last = { text, parsed: ignoreError((error) => error instanceof ExpectedError, parseContexts(paths, snapshot)) };
    return last.parsed;
  };
}

function isSameCluster(one: ClusterPlace, other: ClusterPlace): boolean {
  return one.server === other.server && (one.authority ?? other.authority) === (other.authority ?? one.authority);
}

interface PinInput {
  /** Where to look for the contexts, best first, each as `KUBECONFIG` lists files. */
  readonly sources: readonly string[];
  readonly wanted: ProgramDestination["kubernetes"];
  readonly places: Start["contexts"];
  /** The environment's context, which may get another address or CA as long as its cluster's uid is the same. */
  readonly named: { readonly context: string; readonly proof: Proof } | undefined;
  readonly snapshot: ConfigSnapshot | undefined;
}

/** @returns a function that makes the kubeconfig for a program that starts now */
export function pinKubeconfig({ sources, wanted, places, named, snapshot }: PinInput): () => Promise<Pinned> {
  const readers = sources.map((paths) => kubeconfigReader(paths, snapshot));
  const isProven = named && provenOnce(named.proof);
  /** The last state in which each context led where it did at the start. */
  const kept = new Map<string, Context>();
  const keep = (name: string, found: Context, { namespace }: ClusterPlace): void =>
    void kept.set(name, { ...found, context: { ...found.context, namespace } });

  async function pin(all: readonly (Contexts | undefined)[]): Promise<Pinned> {
    const [live] = all;
    for (const [name, found] of all.toReversed().flatMap((one) => [...(one?.contexts ?? [])])) {
      const expected = name === wanted?.context ? wanted : Object.hasOwn(places, name) ? places[name]! : found.place;
      if (isSameCluster(expected, found.place)) keep(name, found, expected);
    }
    const own = named && live?.contexts.get(named.context);
    if (own && wanted) {
      const mayRepeat = !kept.has(wanted.context);
      if (isSameCluster(wanted, own.place) || (await isProven!(hashOf(own.place), { mayRepeat })))
        keep(wanted.context, own, wanted);
    }

    const variables = { KUBECONFIG: sources[0] };
    if (!wanted && kept.size === 0) return { files: {}, variables: {}, isUnchanged: true };
    const current = wanted && kept.get(wanted.context);
    // kubectl saves a refreshed token in the file that has its user. Saved in a copy, a single-use token would be lost.
    const original = current?.user?.["auth-provider"] ? current.user : undefined;
    const { context, ...place } = wanted ?? {};
    return {
      files: { KUBECONFIG: kubeconfigText(wanted?.context, kept, live, original) },
      ...(original && { furtherPaths: { KUBECONFIG: sources[0]! } }),
      variables,
      isUnchanged:
        live?.current === context && isDeepStrictEqual(live?.contexts.get(context ?? "")?.place ?? {}, place),
      withheld:
        wanted?.server && !current
          ? `the run began with context ${wanted.context} for the cluster at ${wanted.server}, and ${sources.join(" and ")} now ${sources.length > 1 ? "have" : "has"} no such context for that cluster`
          : undefined,
    };
  }

  // A probe may start many programs a second, and writing a large kubeconfig would delay the other probes.
  let last: { readonly all: readonly (Contexts | undefined)[]; readonly pinned: Pinned } | undefined;
  return async () => {
    const all = await Promise.all(readers.map((read) => read()));
    if (!last || last.pinned.withheld || last.all.some((one, index) => one !== all[index]))
      last = { all, pinned: await pin(all) };
    return last.pinned;
  };
}

/**
 * A current context that isn't defined makes kubectl fail. Without one, it would try localhost or the cluster it runs in.
 *
 * @param omitted a user that is left to the original file
 */
function kubeconfigText(
  current: string | undefined,
  contexts: ReadonlyMap<string, Context>,
  live: Contexts | undefined,
  omitted: Settings | undefined,
): string {
  const [clusters, users] = [new Map<string, Settings>(), new Map<string, Settings>()];
  /** A rewritten entry and the one that it replaced have the same name. */
  const add = (entries: Map<string, Settings>, name: unknown, settings: Settings | undefined): unknown => {
    if (!settings || settings === omitted) return name;
    const isTaken = !isDeepStrictEqual(entries.get(String(name)) ?? settings, settings);
    const free = isTaken ? `${String(name)}-${entries.size}` : String(name);
    entries.set(free, settings);
    return free;
  };
  const listed = [...contexts].map(([name, { context, cluster, user }]) => ({
    name,
    context: {
      ...context,
      cluster: add(clusters, context["cluster"], cluster),
      user: add(users, context["user"], user),
    },
  }));
  // A program may name an entry that no context uses. The cluster of a context that was left out must not come back.
  const used = new Set([...(live?.contexts.values() ?? [])].map(({ cluster }) => cluster));
  for (const [name, cluster] of live?.clusters ?? []) if (!used.has(cluster)) clusters.getOrInsert(name, cluster);
  for (const [name, user] of live?.users ?? []) if (user !== omitted) users.getOrInsert(name, user);
  const config = {
    apiVersion: "v1",
    kind: "Config",
    "current-context": current,
    contexts: listed,
    clusters: [...clusters].map(([name, cluster]) => ({ name, cluster })),
    users: [...users].map(([name, user]) => ({ name, user })),
  };
  // kubectl reads YAML 1.1, in which a name such as `no` needs quotes.
  return stringify(config, { version: "1.1", aliasDuplicateObjects: false, lineWidth: 0 });
}
