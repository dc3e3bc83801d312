import { z } from "zod";
import { text } from "../core/index.ts";

export const runBySchema = z
  .object({
    user: text,
    host: text,
    ci: z
      .object({ name: text, job: text.optional(), url: text.optional() })
      .optional()
      .describe("The CI job, from the variables of its system"),
    aws: text.optional().describe("The ARN of the credentials, according to STS"),
    kubernetes: text.optional().describe("The user, according to the API server"),
  })
  .describe("Who ran the drill; what couldn't be found out is left out, never guessed");

export const drillOriginSchema = z
  .object({
    path: text.describe(
      "From the top of its git repository, if it is in one; for a drill that ships, its name in the catalogue",
    ),
    sha256: text,
    commit: text.optional().describe('The commit that was checked out; for a drill that ships, "firedrill <version>"'),
    changed: z.boolean().optional().describe("Whether the file differs from that commit"),
  })
  .describe("The file that the drill was read from");

export const approvalSchema = z
  .object({
    by: text.describe("The signer, as named in the file of allowed signers; without a signature, user@host"),
    at: text.describe("UTC"),
    hash: text.describe("What was approved: the hash of the plan, or of the drill, whatever it selects"),
    key: text.optional().describe("The fingerprint of the key that signed it"),
    verified: z.boolean().describe("Whether it was signed with a key that the environment allows"),
    cosigner: z
      .object({ by: text, at: text.describe("UTC"), key: text.optional() })
      .optional()
      .describe("The other verified signer, where the environment requires two"),
  })
  .describe("A second person's approval of the plan, or of the drill");

export type RunBy = Readonly<z.output<typeof runBySchema>>;
export type DrillOrigin = Readonly<z.output<typeof drillOriginSchema>>;
export type Approval = Readonly<z.output<typeof approvalSchema>>;
