import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import type { ServiceRef } from "../../../../scenarios/service.ts";
import { duration, formatRate, identifier, positiveDuration, rate } from "../../../../scenarios/values.ts";
import { ExpectedError, isOwnedBy, rounded, type Target } from "../../../core/index.ts";
import { defineFault, inventoryRules, podTarget, serviceAskedBy, type PlanContext } from "../../../kinds/index.ts";
import { serviceSelects } from "../../../kubernetes-model/index.ts";
import { resources, type V1Service } from "../../../platform/index.ts";

const toHelp = "give a multiple of the probe's rate, such as 3x, or a rate, such as 150/s";

const schema = z.strictObject({
  probe: identifier.describe("The `http` probe whose rate rises"),
  to: z
    .union([z.string().regex(/^\d{1,4}(?:\.\d{1,3})?x$/, { error: toHelp }), rate], { error: toHelp })
    .describe("The peak: a multiple of the probe's rate, such as `3x`, or a rate, such as `150/s`"),
  ramp: duration.optional().describe("How long the rate takes to rise; by default it steps up at once"),
  maxDuration: positiveDuration
    .optional()
    .describe(
      "How long to wait for the service to handle the load, if the fault has no `for`. The default is `recovery.timeout`",
    ),
});

export default defineFault({
  name: "surge",
  summary: "raises the request rate of an http probe",
  description:
    "Without `for`, the surge lasts until the probes are steady at the peak rate, or until `maxDuration` is over. firedrill doesn't end it early before the time limits of the SLOs have passed.",
  notes: [
    "For the probe whose rate rises, the SLO `recoversWithin` limits how long the service may take to handle the higher load. The service has to recover while the load is still high.",
    "The peak has to be within the environment's `traffic` limits. If less than 95% of the load was sent, the run is inconclusive.",
    "If the probe names a Service, the environment's `optIn` and `deny` apply to its pods. If it names a URL, the host only has to be in `traffic.hosts`.",
  ],
  raisesLoad: true,
  undoneBy: "returning to the probe's own rate",
  example: { probe: "http", to: "3x", ramp: "30s" },
  schema,
  selects: [],
  permissions: { rbac: inventoryRules, eitherPlatform: true },
  isSelfVerifying: true,
  record: z.strictObject({}),

  async prepare({ id, probe, to, ramp: rampMs = 0 }, context) {
    const { probes, lastsMs } = context;
    const service = serviceAskedBy(probes![probe]!);
    const baseRate = Number(probes![probe]!["rate"]);
    const peakRate = typeof to === "number" ? to : rounded(baseRate * Number.parseFloat(to), 6);
    const [base, peak, ramp] = [formatRate(baseRate), formatRate(peakRate), formatDuration(rampMs)];
    if (!(peakRate > baseRate))
      throw ExpectedError.ofFault(id, `its peak is ${peak}, and probe ${probe} already sends ${base}; raise "to"`);
    if (rampMs >= lastsMs) {
      const reason = `its ramp takes ${ramp}, but it may only last ${formatDuration(lastsMs)}; shorten the ramp, or let it last longer`;
      throw ExpectedError.ofFault(id, reason);
    }
    context.plan({
      says: `raise the rate of probe ${probe} from ${base} to ${peak}${rampMs > 0 ? ` over ${ramp}` : ""}`,
      surge: { probe, baseRate, peakRate, rampMs },
      ...(service && { loadedPods: await podsOf(service, context) }),
    });
    return {};
  },

  inject: (_settings, { fault, planned, services, signal }) => services!.surges!.start(fault, planned.surge!, signal),

  async undo(_settings, { fault, services, signal }) {
    if (!services?.surges) return "nothing to do, as the load ends with its run";
    await services.surges.end(fault, signal);
    return "returned to the probe's own rate";
  },
});

async function podsOf(
  { namespace, name, workload }: ServiceRef,
  { inventory, world, signal }: PlanContext,
): Promise<Target[]> {
  const pods = inventory.kubernetes?.pods.filter((pod) => pod.namespace === namespace) ?? [];
  if (name === undefined || pods.length === 0) return pods.filter((pod) => isOwnedBy(pod, workload)).map(podTarget);
  const client = await world.kubernetes();
  const service = await client.find<V1Service>({ resource: resources.services, namespace, name }, { signal });
  // One without a selector may lead to any of them.
  return pods.filter(({ labels }) => !service?.spec?.selector || serviceSelects(service.spec, labels)).map(podTarget);
}
