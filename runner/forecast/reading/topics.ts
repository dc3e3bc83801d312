import type { KeptTopics, World } from "../../platform/index.ts";
import type { Snapshot } from "../snapshot.ts";
import type { Attempt } from "./cluster.ts";
import type { Finder } from "./whereabouts.ts";

/** Reads which brokers hold the topics that drills may use; all topics if the environment lists none. */
export async function readTopics(world: World, attempt: Attempt): Promise<KeptTopics> {
  const { events } = world.environment;
  const none: KeptTopics = { topics: [], brokers: [] };
  return events ? attempt("topics", async () => (await world.events()).kept(events.topics), none) : none;
}

/** With the place of each broker. */
export function withBrokers(
  { topics, brokers }: KeptTopics,
  find: Finder,
): Required<Pick<Snapshot, "topics" | "brokers">> {
  const sharing = Map.groupBy(brokers, ({ hosts: [host = ""] }) => host);
  return {
    topics: topics.map(({ inSync, ...topic }) => ({ ...topic, inSync: inSync.map((names) => [...names]) })),
    brokers: brokers.map(({ name, hosts, rack }) => {
      const found = find(hosts);
      // With a proxy or tunnel in front of several brokers, they may be on any machines behind it.
      const on = found?.on ?? (sharing.get(hosts[0] ?? "")!.length > 1 ? undefined : hosts[0]);
      return {
        name,
        ...(on === undefined ? {} : { on }),
        ...(rack === undefined ? {} : { zone: rack }),
        ...(found?.pod ? { pod: `${found.pod.namespace}/${found.pod.name}` } : {}),
      };
    }),
  };
}
