import { z } from "zod";

/** A setting that the platform lacks. A plan lists them, and a broken run names those whose symptom it saw. */
export const remedySchema = z.object({
  symptom: z.enum(["failed-requests", "slow-requests", "not-ready", "no-proxy"]),
  retries: z
    .enum(["failed", "slow"])
    .optional()
    .describe("It is a retry of such requests, which doesn't help with other failures or with an outage"),
  timing: z
    .enum(["brief", "until-undo"])
    .optional()
    .describe(
      "It only explains failures of a few seconds that no pod is known to have caused, or those that go on until the fault is undone",
    ),
  cause: z.string().describe("Why the platform probably behaved like that"),
  change: z.string().describe("What to set, and what to consider first"),
  command: z.string().optional().describe("The shell commands that set it, one per line"),
});

export type Remedy = z.output<typeof remedySchema>;
