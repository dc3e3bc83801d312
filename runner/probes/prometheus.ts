import { z } from "zod";
import { defineProbe } from "../kinds/index.ts";
import { compared, comparisonSchema, monitoring } from "./shared/monitoring.ts";

const schema = z.strictObject({
  query: z.string().min(1).describe("A PromQL expression, evaluated at the time of each check"),
  is: comparisonSchema,
});
type Spec = z.output<typeof schema>;

export default defineProbe<Spec>({
  summary: "compares the result of a PromQL query with a number",
  description: "Good while every value satisfies `is`. Unknown if there is no data.",
  notes: [
    "Prometheus may return samples up to five minutes old. To accept only fresh ones, add `and time() - timestamp(up) < 5` to a query of `up`.",
  ],
  example: { query: 'sum(up{job="shop"})', is: ">= 3" },
  schema,
  selects: [],
  permissions: { iam: [] },
  needs: ["prometheus"],
  defaults: { everyMs: 1000, timeoutMs: 2000 },
  ...monitoring<Spec>("Prometheus", async ({ query, is }, { world }) => {
    const prometheus = await world.prometheus();
    return { ask: async (signal) => compared(await prometheus.query(query, signal), is) };
  }),
});
