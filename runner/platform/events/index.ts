/** Event logs: Kafka and NATS, behind one interface. */
export type {
  Backlog,
  BrokerState,
  ControllerQuorum,
  EventLog,
  KeptTopics,
  TopicReader,
  TopicState,
} from "./event-log.ts";
