/** Where a service reads the addresses of the brokers: a ConfigMap that exists when they do. */
export const brokersKey = { name: "events", key: "BROKERS" } as const;

/** On the pods of services that handle events: their active sabotages, separated by commas. */
export const wrongAnnotation = "lab.example.com/wrong";

export const wrongs = {
  "consumer-acks-early": "acks-early",
  "consumer-retries-forever": "retries-forever",
  "broker-unreplicated": "unreplicated",
} as const;
export type Wrong = (typeof wrongs)[keyof typeof wrongs];

/** The gateway's sabotage, in the same annotation on its pods. */
export const noRetryBudget = "no-retry-budget";
