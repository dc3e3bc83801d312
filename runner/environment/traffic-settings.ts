import { z } from "zod";
import { rate } from "../../scenarios/values.ts";

/** Which requests an environment allows: without it, none is sent. */
export const trafficSchema = z.strictObject({
  hosts: z
    .array(z.string().min(1))
    .min(1)
    .describe(
      "Where requests may go: `payments`, `*.example.com`, or limited to one port: `10.200.1.20:4140`. For a request through a `proxy`, list both. Nodes of `via: node-local` need not be listed",
    ),
  maxRate: rate.describe("The limit for all probes and loads of a drill together, such as `500/s`"),
  maxRequests: z.int().min(1).describe("The limit for the whole drill, assuming that every wait runs to its timeout"),
  urls: z
    .array(z.url({ protocol: /^https?$/ }))
    .optional()
    .describe(
      "The URLs that `firedrill during` and `firedrill observe` request by default, such as `https://shop.staging.example.com/health`",
    ),
  ca: z.string().min(1).optional().describe("A PEM file with the CAs to trust for https; by default Node's own"),
});
