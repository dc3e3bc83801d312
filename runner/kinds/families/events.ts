import type { Environment } from "../../environment/index.ts";

/** What a fault or a probe needs in the event log, in the terms of Kafka's ACLs. */
export type EventRight =
  | { readonly resource: "topic"; readonly name: string; readonly operation: "Write" | "Read" | "Describe" }
  | { readonly resource: "group"; readonly name: string; readonly operation: "Describe"; readonly topic: string };

export interface EventsCapability<Spec> {
  rights(spec: Spec, environment?: Environment): readonly EventRight[];
}
