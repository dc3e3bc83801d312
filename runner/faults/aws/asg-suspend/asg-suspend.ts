import { z } from "zod";
import { listed, shortName } from "../../../core/index.ts";
import { defineFault, pickGroupNames } from "../../../kinds/index.ts";
import { replacingProcesses } from "../../../platform/index.ts";
import { taggedRecord } from "../../../undoing/index.ts";
import {
  checkSuspended,
  isChanged,
  preflightSuspension,
  processNames,
  protectedGroups,
  protectionPermissions,
  resume,
  resumeByHand,
  resumeWithinMs,
  suspend,
  suspensionPermissions,
  suspensionRecord,
  suspensionTags,
} from "../groups/suspension.ts";

type Process = (typeof processNames)[number];

export default defineFault({
  name: "asg-suspend",
  summary: "suspends processes of Auto Scaling Groups, such as Launch",
  notes: [
    "`HealthCheck`, `ReplaceUnhealthy` and `Terminate` are only resumed once the group's machines are healthy. firedrill checks the machines that are in service, and those that the drill's other faults have hit. If you suspend one of these processes, the undo's default time limit rises to 15m.",
  ],
  undoneBy: "resuming the processes that it suspended",
  triesUndo: true,
  example: { processes: ["Launch", "ReplaceUnhealthy"], for: "2m", select: { role: "etcd", zone: "any" } },
  schema: z.strictObject({
    processes: z.array(z.enum(processNames)).min(1).default(["Launch"]).describe("The processes to suspend"),
  }),
  selects: ["role", "zone", "notZone", "tags", "names", "pick"],
  permissions: { iam: suspensionPermissions },
  conditionalPermissions: [
    {
      ...protectionPermissions,
      whenSet: ({ processes = [] }: { processes?: readonly Process[] }) =>
        processes.some((one) => replacingProcesses.includes(one)),
    },
  ],
  wording: { clause: "Auto Scaling processes were suspended" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { processes } = spec;
    const { live, marked } = await suspensionTags.inspect(pickGroupNames(spec, context), context);
    const groups = live.map(({ name, suspended }) => ({
      name,
      suspends: processes.filter((process) => !suspended.includes(process)),
    }));
    const what = `${processes.join(", ")} of ${live.map(({ name }) => shortName(name)).join(", ")}`;
    context.plan({
      groups: live.map(({ name }) => name),
      how: `${processes.join(", ")} of ${listed(
        live.map(({ name }) => shortName(name)),
        3,
      )}`,
      says: `suspend ${what} (SuspendProcesses, undone by ResumeProcesses)`,
      objections: [
        ...(groups.some(isChanged) ? [] : [`${what} is already suspended: nothing would change`]),
        ...marked,
        ...live.flatMap((group) => suspensionTags.noRoom(group, { suspends: processes }, context)),
      ],
    });
    return { marks: {}, groups };
  },
  preflight: (_settings, context) => preflightSuspension(context.state, context),
  inject: (_settings, context) => suspend(context.state, context),
  isActive: ({ processes }, context) => checkSuspended(context.state, processes, context),
  undo: (_settings, context) => resume(context.state, context),

  timeouts: { undoMs: resumeWithinMs },
  aws: { protects: protectedGroups },
  ...taggedRecord(suspensionRecord, [suspensionTags]),
  byHand: resumeByHand,
});
