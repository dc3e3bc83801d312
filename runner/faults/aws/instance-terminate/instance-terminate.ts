import { z } from "zod";
import { shortName } from "../../../core/index.ts";
import { definePlatformFault, pickInstances, targetOf } from "../../../kinds/index.ts";
import { observeInOrder, termination } from "../instances/termination.ts";

type How = "crash" | "shutdown" | "orderly";

const calls: Readonly<Record<How, string | undefined>> = {
  crash: undefined,
  shutdown: "TerminateInstances after an OS shutdown",
  orderly: "TerminateInstanceInAutoScalingGroup",
};

export default definePlatformFault<{ how: How }>({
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
  traits: { wording: { participle: "terminated" } },

  async plan(spec, context) {
    const { inventory, world } = context;
    const picked = pickInstances(spec, context);
    const orderly = spec.how === "orderly";
    const groupless = orderly ? picked.filter(({ group }) => group === undefined) : [];
    return {
      targets: picked.map((instance) => targetOf(instance, inventory)),
      says: termination.says(picked, inventory, calls[spec.how]),
      undo: null,
      settings: { how: spec.how },
      objections: [
        ...(await termination.objections(picked, world)),
        ...groupless.map(
          ({ name }) => `${shortName(name)} is not in an Auto Scaling Group, which how: orderly needs; use how: crash`,
        ),
      ],
    };
  },

  inject(plan, context) {
    const how = plan.settings?.["how"];
    return how === "orderly"
      ? termination.injectInOrder(plan, context)
      : termination.inject(plan, context, { shutdown: how === "shutdown" });
  },

  observe: (plan, context) =>
    plan.settings?.["how"] === "orderly" ? observeInOrder(plan.targets, context) : termination.observe(plan, context),
});
