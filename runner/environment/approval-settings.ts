import { z } from "zod";

const hourMs = 3_600_000;
const usualHours = 24;
const mostDrillDays = 366;

/** What an environment file says about a second person's approval. */
export const approvalSchema = z.union(
  [
    z.boolean(),
    z
      .strictObject({
        signers: z
          .string()
          .min(1)
          .optional()
          .describe(
            "Who may approve: an allowed signers file, in the format of git and `ssh-keygen`. If set, approvals must be signed",
          ),
        signatures: z
          .number()
          .int()
          .min(1)
          .max(2)
          .optional()
          .describe(
            "How many different people in `signers` must sign. With 2, whoever runs the drill may be one of them. Default: 2 in a protected environment, otherwise 1",
          ),
        validHours: z.number().positive().max(168).default(usualHours).describe("How long a plan's approval is valid"),
        drillDays: z
          .number()
          .positive()
          .max(mostDrillDays)
          .optional()
          .describe(
            "Also accept approvals of a whole drill, whatever it selects, for this many days. Gates and schedules need them; by default only plans can be approved",
          ),
        folder: z.string().min(1).optional().describe("Where approvals are stored; by default next to the runs"),
      })
      .refine(({ signers, signatures }) => signatures === undefined || signers !== undefined, {
        path: ["signatures"],
        error: "needs requireApproval.signers, the file that lists who may sign",
      }),
  ],
  { error: "give true, or a map with signers, signatures, validHours, drillDays and folder, all of them optional" },
);

export interface ApprovalRule {
  /** The file of allowed signers; undefined: no signature is required. */
  readonly signers: string | undefined;
  /**
   * Whether two different signers are needed. Who starts a run is only a claim, so one signature doesn't prove that two
   * people were involved.
   */
  readonly needsTwo: boolean;
  /** How long a plan's approval is valid. */
  readonly validMs: number;
  /** How long a drill's approval is valid, whatever it selects; undefined: such approvals aren't accepted. */
  readonly drillValidMs: number | undefined;
  /** Where approvals are kept; undefined: beside the runs. */
  readonly folder: string | undefined;
}

/** The requirements for an approval in this environment; undefined if none is needed. */
export function approvalRule({
  requireApproval = false,
  protected: isProtected,
}: {
  readonly requireApproval?: z.output<typeof approvalSchema> | undefined;
  readonly protected?: boolean | undefined;
}): ApprovalRule | undefined {
  if (requireApproval === false) return undefined;
  const {
    signers,
    signatures = isProtected ? 2 : 1,
    validHours,
    drillDays,
    folder,
  } = requireApproval === true ? { validHours: usualHours } : requireApproval;
  return {
    signers,
    needsTwo: signers !== undefined && signatures === 2,
    folder,
    validMs: validHours * hourMs,
    drillValidMs: drillDays === undefined ? undefined : drillDays * 24 * hourMs,
  };
}
