import { z } from "zod";
import { shortName } from "../../../core/index.ts";
import { definePlatformFault, pickGroupNames } from "../../../kinds/index.ts";
import { replacingProcesses } from "../../../platform/index.ts";
import { liveGroups, waitOutStaleTags } from "../../../undoing/index.ts";
import {
  changedGroups,
  noRoomToSuspend,
  planSuspension,
  preflightSuspension,
  processNames,
  protectedGroups,
  protectionPermissions,
  resumeWithinMs,
  resume,
  resumeByHand,
  seenSuspended,
  suspend,
  suspensionFromTags,
  suspensionPermissions,
  suspensionRecord,
} from "../groups/suspension.ts";

type Process = (typeof processNames)[number];

const processesOf = (settings: unknown): readonly string[] =>
  z.object({ processes: z.array(z.string()) }).parse(settings).processes;

export default definePlatformFault<{ processes: readonly Process[] }>({
  summary: "suspends processes of Auto Scaling Groups, such as Launch",
  notes: [
    "`HealthCheck`, `ReplaceUnhealthy` and `Terminate` are only resumed once the group's machines are healthy, counting those that were hit or are running in service. By default, the undo waits up to 15m for that.",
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
  traits: { wording: { clause: "Auto Scaling was suspended" } },

  async plan(spec, context) {
    const { world } = context;
    const picked = pickGroupNames(spec, context);
    const { live, marked } = await waitOutStaleTags(context, () => liveGroups(picked, world));
    const names = live.map(({ name }) => shortName(name)).join(", ");
    const undo = planSuspension(live, spec.processes, { fault: spec.id, lastsMs: context.lastsMs });
    const changes = undo.groups.some(({ suspends }) => suspends.length > 0);
    return {
      targets: [],
      groups: live.map(({ name }) => name),
      says: `suspend ${spec.processes.join(", ")} of ${names} (SuspendProcesses, undone by ResumeProcesses)`,
      settings: { processes: spec.processes },
      undo,
      objections: [
        ...(changes ? [] : [`${spec.processes.join(", ")} of ${names} is already suspended: nothing would change`]),
        ...marked,
        ...noRoomToSuspend(live, spec.processes, world.environment),
      ],
    };
  },

  claims: (undoRecord) => changedGroups(suspensionRecord.parse(undoRecord)),
  preflight: ({ undo }, context) => preflightSuspension(suspensionRecord.parse(undo), context),
  inject: ({ undo }, context) => suspend(suspensionRecord.parse(undo), context),
  observe: ({ undo, settings }, context) => seenSuspended(suspensionRecord.parse(undo), processesOf(settings), context),

  undoWithinMs: resumeWithinMs,
  aws: { protects: protectedGroups },
  undo: (undoRecord, context) => resume(suspensionRecord.parse(undoRecord), context),
  fromTags: suspensionFromTags,
  byHand: (undoRecord, environment, _run, isPending) =>
    resumeByHand(suspensionRecord.parse(undoRecord), environment, isPending),
});
