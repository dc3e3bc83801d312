import { z } from "zod";

/** The events that can trigger a notification, in the order they happen. */
export const occasions = ["start", "abort", "verdict", "broken"] as const;
export type Occasion = (typeof occasions)[number];

/** Fewer characters could be guessed from a signature. */
const fewestSecretCharacters = 16;

const names = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]*$/, { error: "give a name of lower-case letters, digits and hyphens" });
const address = z.url({
  protocol: /^https?$/,
  error: "give the address of a receiver, such as https://example.com/hook",
});
const on = z
  .array(z.enum(occasions))
  .min(1)
  .default([...occasions])
  .describe("When a message is sent");

/**
 * Who is notified when a run starts, is aborted, gets its verdict or leaves something broken. Nothing is sent to anyone
 * else.
 */
export const notifySchema = z.strictObject({
  webhooks: z
    .record(
      names,
      z.strictObject({
        url: address.describe("Where messages are sent"),
        token: z
          .string()
          .regex(/^[\w.~%+=&?/-]+$/, { error: "give the last part of the webhook's address" })
          .optional()
          .describe(
            "The rest of the address, if it contains a key: added after a `/`, or directly if `url` ends with `=`",
          ),
        secret: z
          .string()
          .min(fewestSecretCharacters, { error: `give at least ${fewestSecretCharacters} characters` })
          .describe(`The secret that signs each message; at least ${fewestSecretCharacters} characters`),
        on,
      }),
    )
    .default({})
    .describe("Receivers of signed JSON, each with a name"),
  slack: z
    .record(
      names,
      z.strictObject({
        url: address.describe("The address without its secret part: `https://hooks.slack.com/services`"),
        token: z
          .string()
          .regex(/^[\w-]+(\/[\w-]+)*$/, {
            error: "give the last part of the webhook's address, such as T0000/B0000/XXXX",
          })
          .optional()
          .describe("The rest of the address: `T0000/B0000/XXXX`"),
        on,
      }),
    )
    .default({})
    .describe("Incoming webhooks for Slack or a compatible service, each with a name"),
  summary: z
    .boolean()
    .default(true)
    .describe("Whether a CI job shows the report: in its summary on GitHub, in its log on GitLab"),
});

export type NotifySettings = z.output<typeof notifySchema>;
