import { z } from "zod";
import { observersSchema } from "../../scenarios/observers.ts";
import { isSecretName } from "../../scenarios/passwords.ts";
import { headHasNoBody, readsBody, requestSchema } from "../../scenarios/traffic.ts";
import { identifier, positiveDuration, rate } from "../../scenarios/values.ts";
import { keys } from "./keys.ts";

const entryUrlSchema = requestSchema
  .omit({ connection: true, proxy: true })
  .extend({
    headers: requestSchema.shape.headers.describe("Request headers, such as `host`. A login goes under `credentials`"),
    rate: rate.prefault("20/s").describe("The request rate: half on new connections, and half on kept ones"),
    timeout: positiveDuration.optional().describe("How long a request may take; by default as long as the cell's own"),
    observers: observersSchema.describe(
      "Where it is requested from, as for a probe; by default from this machine, or from a pod if it is a Service that this machine can't reach",
    ),
  })
  .superRefine(({ method, expect, headers }, context) => {
    const refuse = (key: string, message: string): void => context.addIssue({ code: "custom", path: [key], message });
    if (method === "HEAD" && readsBody(expect)) refuse("method", headHasNoBody);
    const secret = Object.keys(headers).find(isSecretName);
    if (secret !== undefined) refuse("headers", `move ${secret} to this host's login under credentials`);
  });

export type EntryUrl = z.output<typeof entryUrlSchema>;

export const surveySchema = z.strictObject({
  entryUrls: z
    .record(
      identifier.refine((name) => !name.endsWith("-kept"), { error: "give a name that doesn't end in -kept" }),
      entryUrlSchema,
    )
    .describe("What your users request, by name. Every cell of a survey requests them too, and is judged by them")
    .register(keys, { is: "plain" }),
});
