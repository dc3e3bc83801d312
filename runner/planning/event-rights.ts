/** The ACLs that drills need in Kafka, and whether the brokers grant them. */
import { actsOf, type Scenario } from "../../scenarios/schema.ts";
import { forEachConcurrently, messageOf } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import type { EventRight, Kinds } from "../kinds/index.ts";
import type { EventLog, World } from "../platform/index.ts";

export function eventRightsOf(
  scenarios: readonly Scenario[],
  { faults, probes }: Kinds,
  environment?: Environment,
): EventRight[] {
  const all = scenarios.flatMap((scenario) => [
    ...Object.values(scenario.probes).flatMap((spec) => probes[spec.kind]?.events?.rights(spec) ?? []),
    ...actsOf(scenario).flatMap((spec) => faults[spec.kind]?.events?.rights(spec, environment) ?? []),
  ]);
  return [...new Map(all.map((one) => [JSON.stringify(one), one])).values()];
}

/** For any drill on the topics that the environment allows. Their names may be patterns. */
export function eventRightsIn({ events }: Environment): EventRight[] {
  return (events?.topics ?? []).flatMap((name) =>
    (["Write", "Read"] as const).map((operation) => ({ resource: "topic" as const, name, operation })),
  );
}

interface EventDiagnosis {
  readonly checked: number;
  readonly missing: readonly string[];
  readonly warnings: readonly string[];
}

const maxAtOnce = 8;

/** Logs in, and asks for each right without publishing anything. Never throws. */
export async function examineEvents(rights: readonly EventRight[], world: World): Promise<EventDiagnosis> {
  const { events } = world.environment;
  if (!events) return { checked: 0, missing: [], warnings: [] };
  const warnings = new Set<string>();
  try {
    const log = await world.events();
    const exact: EventRight[] = [];
    for (const right of rights) {
      if (!right.name.includes("*")) exact.push(right);
      else if (events.kafka) {
        const { topics } = await log.state([right.name]);
        const names = topics.map(({ name }) => name).filter((name) => !name.startsWith("__"));
        if (names.length === 0) warnings.add(`Kafka: no topic matches ${right.name}, or none may be described`);
        exact.push(...names.map((name) => ({ ...right, name })));
      }
    }
    const errors = await forEachConcurrently(exact, maxAtOnce, (right) => requireRight(right, log));
    const quorum = await log.quorum();
    if ("unknown" in quorum) warnings.add(`drills can't check the controllers, or select one: ${quorum.unknown}`);
    if (events.nats && rights.length > 0)
      warnings.add("firedrill doesn't check in advance whether a NATS user may publish or read");
    return { checked: 1 + exact.length, missing: [...new Set(errors.map(messageOf))].sort(), warnings: [...warnings] };
  } catch (error) {
    return { checked: 1, missing: [messageOf(error)], warnings: [] };
  }
}

async function requireRight(right: EventRight, log: EventLog): Promise<void> {
  if (right.resource === "group") return void (await log.backlog(right.topic, right.name));
  const { denied } = await log.describe(right.name);
  if (denied.some((one) => one === right.operation))
    throw new Error(`Kafka: may not ${right.operation} topic ${right.name}`);
}
