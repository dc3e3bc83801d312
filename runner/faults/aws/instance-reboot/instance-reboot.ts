import { z } from "zod";
import { shortName } from "../../../core/index.ts";
import { defineFault, machineSelects, pickInstances, targetOf } from "../../../kinds/index.ts";
import {
  checkRestarted,
  evidenceActions,
  findUnresponsive,
  planVerification,
  portSchema,
} from "../evidence/verification.ts";

/** EC2 gives the OS a few minutes to shut down, then does a hard reset. */
const hardAfterMs = 5 * 60_000;

export default defineFault({
  name: "instance-reboot",
  summary: "reboots EC2 instances, as a kernel update does",
  description:
    "Whatever runs on them has to come back up by itself. EC2 reports them as running throughout. firedrill therefore detects the reboot by their boot ids, or by a service on them that stops answering. `plan` says whether it can use either method.",
  example: { select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({ port: portSchema }),
  selects: machineSelects,
  wording: { participle: "rebooted" },
  isSelfVerifying: true,
  observesFromNodes: true,
  permissions: { iam: ["ec2:DescribeInstances", "ec2:RebootInstances"], optionalIam: evidenceActions },

  async prepare(spec, context) {
    const { inventory } = context;
    const picked = pickInstances(spec, context);
    const targets = picked.map((instance) => ({
      ...targetOf(instance, inventory),
      survives: true as const,
      silenced: true as const,
    }));
    const required = targets.map(({ id }) => id);
    const { evidence, ...verification } = await planVerification(
      targets,
      { effect: "rebooted", port: spec.port, required },
      context,
    );
    context.plan({
      targets,
      says: `reboot ${picked.map(({ name }) => shortName(name)).join(", ")} (RebootInstances, not undone: ${picked.length === 1 ? "it has" : "they have"} to come back up)`,
      ...verification,
      effectWithinMs: hardAfterMs,
    });
    return { evidence };
  },

  async inject(_settings, { targets, world, signal, strike }) {
    const ec2 = await world.ec2();
    const ids = targets.map(({ id }) => id);
    await strike(ids, () => ec2.reboot(ids, { signal }));
  },

  isActive: (_settings, context) => checkRestarted(context),
  checkRecovery: (_settings, context) => findUnresponsive(context),
});
