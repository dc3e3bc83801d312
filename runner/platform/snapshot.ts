/** For planning many drills at one moment: a world that asks each question once. Nothing may wait for a change in it. */
import {
  clientOn,
  isPassing,
  PodLists,
  type KubernetesClient,
  type KubernetesConnection,
  type KubernetesRequest,
} from "./kubernetes/index.ts";
import type { World } from "./world.ts";

type Once = NonNullable<World["once"]>;

/** It shares the connections of `world`, so it needs no closing. */
export function snapshotWorld(world: World): World {
  const answers = new Map<string, Promise<unknown>>();
  const once: Once = <T>(question: unknown, ask: () => Promise<T>) => {
    const key = JSON.stringify(question);
    const known = answers.get(key);
    if (known) return known as Promise<T>;
    const answer = ask().catch((error: unknown) => {
      if (isPassing(error)) answers.delete(key);
      throw error;
    });
    answers.set(key, answer);
    return answer;
  };
  const kubernetes: World["kubernetes"] = () =>
    once("client", async () => clientOn(askingOnce((await world.kubernetes()).connection, once)));
  const observers: World["observers"] = async () => {
    const client = await world.observers();
    return { ...client, preflight: async (placement, to) => client.preflight(placement, to, await kubernetes()) };
  };
  return { ...world, once, kubernetes, observers };
}

/** For a plan that is only shown: a run has to read pods afresh. It shares the connections of `world`. */
export function listingPodsOnce(world: World): World {
  let client: Promise<KubernetesClient> | undefined;
  return {
    ...world,
    async kubernetes() {
      const { connection } = await world.kubernetes();
      return (client ??= clientOn({ ...connection, podLists: new PodLists(connection) }));
    },
  };
}

/** In a snapshot, the first answer to this question; in any other world, a new one. */
export function askOnce<T>({ once }: Pick<World, "once">, question: unknown, ask: () => Promise<T>): Promise<T> {
  return once ? once(question, ask) : ask();
}

/** Callers share a request, so it doesn't end with the signal of the first. It has a deadline of its own. */
function askingOnce(connection: KubernetesConnection, once: Once): KubernetesConnection {
  return {
    ...connection,
    async request<T>(...[request, options = {}]: Parameters<KubernetesConnection["request"]>) {
      if (!changesNothing(request)) throw new Error(`a plan may not ${request.verb} ${request.resource}`);
      const { signal: _signal, eachItem, ...rest } = options;
      const { answer, items } = await once([request, rest, !eachItem], async () => {
        const all: unknown[] = [];
        const keeping = eachItem && { eachItem: (item: unknown) => void all.push(item) };
        return { answer: await connection.request<T>(request, { ...rest, ...keeping }), items: all };
      });
      for (const item of items) eachItem?.(item);
      return answer;
    },
    exec: (target) => once(target, () => connection.exec(target)),
  };
}

function changesNothing({ method = "GET", query, resource }: KubernetesRequest): boolean {
  return method === "GET" || query?.["dryRun"] === "All" || resource.startsWith("selfsubject");
}
