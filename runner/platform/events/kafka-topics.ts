import { ConfigResourceTypes, type Admin } from "@platformatic/kafka";
import { ExpectedError, matchesPattern, messageOf } from "../../core/index.ts";
import type { KeptTopic, KeptTopics } from "./event-log.ts";

const fewestInSync = "min.insync.replicas";

/**
 * The topics that match the patterns. Events are acknowledged once all in-sync replicas have them, and refused if there
 * are too few.
 *
 * @throws ExpectedError when the brokers don't report them
 */
export async function keptTopics(
  admin: Pick<Admin, "listTopics" | "metadata" | "describeConfigs">,
  patterns: readonly string[] | undefined,
): Promise<KeptTopics> {
  try {
    const names = (await admin.listTopics())
      .filter((name) => patterns?.some((pattern) => matchesPattern(name, pattern)) ?? true)
      .sort();
    if (names.length === 0) return { topics: [], brokers: [] };
    const { topics, brokers } = await admin.metadata({ topics: names, forceUpdate: true });
    const fewest = await settingsOf(names, admin);
    return {
      topics: names.flatMap((name): KeptTopic[] => {
        const partitions = Object.values(topics.get(name)?.partitions ?? {});
        if (partitions.length === 0) return [];
        const copies = Math.max(...partitions.map(({ replicas }) => replicas.length));
        if (fewest instanceof Error)
          return [{ kind: "topic", name, copies, needs: 0, inSync: [], silence: `${fewestInSync}: ${fewest.message}` }];
        // Brokers without this setting require a majority.
        const needs = Number(fewest.get(name) ?? Math.floor(copies / 2) + 1);
        const inSync = new Map(
          partitions.map(({ isr }) => isr.map(brokerName).sort()).map((some) => [some.join(), some]),
        );
        return [{ kind: "topic", name, copies, needs, inSync: [...inSync.values()], subject: name }];
      }),
      brokers: [...brokers].map(([id, { host, rack }]) => ({
        name: brokerName(id),
        hosts: [host],
        ...(rack ? { rack } : {}),
      })),
    };
  } catch (error) {
    throw new ExpectedError(`Kafka did not report the replicas of its topics: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
}

function brokerName(id: number): string {
  return `broker ${id}`;
}

/** Each topic's minimum of in-sync replicas; or why it can't be read, since that needs a separate permission. */
async function settingsOf(
  names: readonly string[],
  admin: Pick<Admin, "describeConfigs">,
): Promise<ReadonlyMap<string, string | null | undefined> | Error> {
  try {
    const settings = await admin.describeConfigs({
      resources: names.map((resourceName) => ({
        resourceType: ConfigResourceTypes.TOPIC,
        resourceName,
        configurationKeys: [fewestInSync],
      })),
    });
    return new Map(
      settings.map(({ resourceName, configs }) => [
        resourceName,
        configs.find(({ name }) => name === fewestInSync)?.value,
      ]),
    );
  } catch (error) {
    return new Error(messageOf(error), { cause: error });
  }
}
