/** Event logs: Kafka and NATS, behind one interface. */
export type { EventLog, KeptTopics } from "./event-log.ts";
