export { addresses, members, newUser, type Member, type User } from "../../hosts/platform/index.ts";
export type { Partition, StoredEvent, Write } from "./client.ts";
export { password, programs, useKafka, type Kafka } from "./cluster.ts";
export { brokers, caFile, nodeId, secureBrokers } from "./nodes.ts";
export { runWitnessed, type Seen } from "./witness.ts";
