import { z } from "zod";
import { lostDisks, shortName } from "../../../core/index.ts";
import { defineFault, pickInstances, targetOf } from "../../../kinds/index.ts";
import { checkOrderly, checkStates, termination } from "../instances/termination.ts";

const calls = {
  crash: undefined,
  shutdown: "TerminateInstances after an OS shutdown",
  orderly: "TerminateInstanceInAutoScalingGroup",
};

export default defineFault({
  name: "instance-terminate",
  summary: "terminates EC2 instances, abruptly or gracefully",
  example: { how: "shutdown", select: { role: "etcd", pick: 1 } },
  schema: z.strictObject({
    how: z
      .enum(["crash", "shutdown", "orderly"])
      .default("crash")
      .describe(
        "`crash` kills the machine at once, `shutdown` lets the OS shut down first, `orderly` goes through its Auto Scaling Group, which replaces it sooner",
      ),
  }),
  selects: ["role", "notRole", "zone", "notZone", "tags", "names", "pick"],
  permissions: { iam: [...termination.permissions.iam, "autoscaling:TerminateInstanceInAutoScalingGroup"] },
  standardFailure: ({ how }) => (how === "crash" ? "killed" : undefined),
  wording: { participle: "terminated" },
  isSelfVerifying: true,

  async prepare(spec, context) {
    const { inventory, world } = context;
    const picked = pickInstances(spec, context);
    const orderly = spec.how === "orderly";
    const groupless = orderly ? picked.filter(({ group }) => group === undefined) : [];
    context.plan({
      targets: picked.map((instance) => targetOf(instance, inventory)),
      says: termination.says(picked, inventory, calls[spec.how]),
      damage: lostDisks(picked),
      objections: [
        ...(await termination.objections(picked, world)),
        ...groupless.map(
          ({ name }) => `${shortName(name)} is not in an Auto Scaling Group, which how: orderly needs; use how: crash`,
        ),
      ],
    });
  },
  inject: ({ how }, context) =>
    how === "orderly"
      ? termination.injectInOrder(context.targets, context)
      : termination.inject(context.targets, context, { shutdown: how === "shutdown" }),
  isActive: ({ how }, context) => (how === "orderly" ? checkOrderly : checkStates)(context.targets, context),
});
