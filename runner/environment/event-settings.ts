import { z } from "zod";
import { rate } from "../../scenarios/values.ts";

const addresses = (example: string) =>
  z
    .union([z.string().min(1), z.array(z.string().min(1)).min(1)], {
      error: `give a list of addresses, such as [${example}]`,
    })
    .transform((given) => [given].flat().flatMap((text) => text.split(",").map((part) => part.trim())))
    .refine((all) => all.every((one) => /^(\[[\da-f:]+\]|[^\s:/]+):\d+$/i.test(one)), {
      error: `give a host and port for each, such as ${example}`,
    });

const tls = z
  .strictObject({
    ca: z
      .string()
      .min(1)
      .optional()
      .describe("A PEM file with the CA that signed the brokers' certificates; by default Node's own"),
    cert: z.string().min(1).optional().describe("A PEM file with the client certificate"),
    key: z.string().min(1).optional().describe("A PEM file with its private key"),
  })
  .optional()
  .describe("Enables TLS; use `{}` if a public CA signed the certificates");

const natsSchema = z.strictObject({
  servers: addresses("nats-0.example.com:4222").describe(
    "The addresses of the servers, as a list or separated by commas",
  ),
  tls,
  username: z.string().min(1).optional().describe("A user, if the servers ask for one"),
  password: z.string().min(1).optional().describe("The password of that user"),
  token: z.string().min(1).optional().describe("A token, in place of user and password"),
  credentials: z.string().min(1).optional().describe("A `.creds` file, in place of a password or token"),
});

const kafkaSchema = z.strictObject({
  brokers: addresses("broker-0.example.com:9092").describe(
    "The addresses of some brokers, as a list or separated by commas",
  ),
  tls,
  sasl: z
    .strictObject({
      mechanism: z
        .enum(["plain", "scram-sha-256", "scram-sha-512", "aws-iam"])
        .describe("`aws-iam` is for MSK: with the credentials of `aws`, over TLS"),
      username: z.string().min(1).optional().describe("A user, for all but `aws-iam`"),
      password: z.string().min(1).optional().describe("The password of that user"),
    })
    .refine(
      ({ mechanism, username, password }) =>
        (mechanism === "aws-iam") === (username === undefined) && (username === undefined) === (password === undefined),
      {
        error: "give both username and password, or neither with aws-iam",
      },
    )
    .optional()
    .describe("How firedrill logs in to the brokers"),
});

/** An environment's event log settings; without `topics`, nothing is published. */
export const eventsSchema = z
  .strictObject({
    nats: natsSchema.optional().describe("A NATS cluster with JetStream; topics are then subjects"),
    kafka: kafkaSchema.optional().describe("A Kafka cluster, version 3.5 or later, such as MSK"),
    topics: z
      .array(z.string().min(1))
      .min(1)
      .optional()
      .describe("The topics that drills may publish to; `*` matches any text. By default none"),
    maxRate: rate.prefault("200/s").describe("The limit for each probe that publishes"),
  })
  .refine(({ nats, kafka }) => (nats === undefined) !== (kafka === undefined), { error: "give either nats or kafka" });

export type EventSettings = z.output<typeof eventsSchema>;
