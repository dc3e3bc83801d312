import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { runsOnce } from "../../../../scenarios/once.ts";
import type { ProbeSpec } from "../../../../scenarios/schema.ts";
import { ExpectedError, workloadDataLoss } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { defineProbe, inNamespaces, inventoryRules } from "../../../kinds/index.ts";
import { kubectl, observerImage } from "../../../platform/index.ts";
import { planTrials, type TrialSettings } from "./trial-plan.ts";
import { openTrials, removeTrials, trialsLabel } from "./trial-starts.ts";
import { requireKubernetes } from "../watching/watches.ts";

const defaults = { everyMs: 10_000, timeoutMs: 60_000 };
const maxPodsAtOnce = 12;
/** Both go into a request, and a journal may have been edited. */
const leftover = z.object({ namespace: z.string().regex(/^[\w-]+$/), key: z.string().regex(/^[0-9a-f]+$/) });

export default defineProbe<TrialSettings>({
  summary: "checks that a new pod can start",
  description:
    "Each check starts a pod, which has to become ready within the timeout. If the workload is in a mesh, the pod has to join it too. firedrill then sends the pod a request through `pods/proxy`, which the pod has to answer. firedrill skips the request if it lacks the permission `pods/proxy`, if the pod declares no TCP port, or if a network policy covers the pod. In Linkerd, firedrill also skips the request if the new pod has no HTTP readiness probe.",
  notes: [
    "Its pods lack the workload's labels, so they get no traffic from its Services, and its controller and budgets don't apply to them. Quotas and namespace-wide network policies still apply.",
    "With `start: copy`, the pod runs your application with its secrets: it may consume messages, win an election or migrate a database. The environment therefore has to list `data/<namespace>/<workload>` under `allowLoss`. Its persistent volumes are replaced by empty ones.",
  ],
  example: { select: { namespace: "shop", owner: "deployment/web" } },
  schema: z.strictObject({
    start: z
      .enum(["placeholder", "copy"])
      .default("placeholder")
      .describe(
        "`placeholder` starts an idle pod from the observers' image, with the workload's settings for nodes and the mesh. `copy` starts a copy of the workload's pod",
      ),
    alwaysPull: z
      .boolean()
      .optional()
      .describe(
        "Pulls the image from the registry each time, even if the node has it. It doesn't apply to init containers",
      ),
    reach: z.boolean().optional().describe("With `false`, being ready is enough: no request is sent to the pod"),
    once: z.literal("after-recovery").optional().describe("Starts only one pod, when the platform has recovered"),
  }),
  selects: ["namespace", "owner"],
  needs: ["kubernetes"],
  permissions: {
    iam: [],
    rbac: [
      ...inventoryRules,
      inNamespaces("batch", ["jobs"], ["create", "delete", "list"]),
      inNamespaces("", ["pods"], ["get"]),
      inNamespaces("", ["events", "services"], ["list"]),
      inNamespaces("apps", ["deployments", "statefulsets", "daemonsets", "replicasets"], ["get"]),
      inNamespaces("policy", ["poddisruptionbudgets"], ["list"]),
      inNamespaces("networking.k8s.io", ["networkpolicies"], ["list"]),
    ],
    optionalRbac: [inNamespaces("", ["pods/proxy"], ["get"])],
  },
  defaults,
  traits: {
    wording: {
      failed: "new pods failed to start",
      stalled: "new pods were held up",
      still: "new pods were still failing to start",
    },
  },

  startsPods: true,
  sideEffect: whatItStarts,
  damage: ({ start, select: { namespace = "", owner } = {} }) =>
    start === "copy" && owner !== undefined
      ? [
          {
            loss: workloadDataLoss(namespace, owner),
            says: `a copy of ${owner} has its secrets, and may consume its messages or migrate its database`,
          },
        ]
      : [],

  async preflight(spec, context) {
    const { name, timeoutMs, world } = context;
    if (!runsOnce(spec) && podsAtOnce(spec) > maxPodsAtOnce)
      throw new ExpectedError(
        `probe ${name} could have ${podsAtOnce(spec)} pods starting at once, and ${maxPodsAtOnce} are allowed; give a longer every, or a shorter timeout`,
      );
    const { unreached } = await planTrials(spec, context);
    const risk = spec.start === "copy" ? "; a copy has the workload's secrets, and does whatever its pods do" : "";
    return {
      extraMs: runsOnce(spec) ? timeoutMs : 0,
      warnings: [whatItStarts(spec, world.environment) + risk],
      caveats: unreached === undefined ? [] : [`doesn't check that its pods can be reached, as ${unreached}`],
    };
  },

  async checkOnce(spec, context, signal) {
    const timeoutMs = spec.timeout ?? defaults.timeoutMs;
    const plan = await planTrials(spec, context);
    const trials = await openTrials(plan, { ...context, timeoutMs });
    const answer = await trials.start(signal);
    await trials.close();
    return { ...answer, output: plan.unreached ? [`no request was sent to its pods, as ${plan.unreached}`] : [] };
  },

  async open(spec, context) {
    requireKubernetes(context);
    const trials = await openTrials(await planTrials(spec, context), context);
    const pending = new Set<AbortSignal>();
    return {
      streams: [
        {
          name: context.name,
          hasLongChecks: true,
          async check(signal) {
            const earlier = [...pending];
            pending.add(signal);
            const answer = await trials.start(signal);
            pending.delete(signal);
            // The run must not end while a pod is stuck, just because later ones went to other nodes.
            return answer.value === "good" && earlier.some((one) => pending.has(one))
              ? { ...answer, inProgress: true, why: "an earlier pod is still starting" }
              : answer;
          },
        },
      ],
      close: () => trials.close(),
    };
  },

  async undo(record, { world }) {
    const { namespace, key } = leftover.parse(record);
    return removeTrials(await world.kubernetes(), namespace, key);
  },
  byHand(record, environment) {
    const { data } = leftover.safeParse(record);
    return data
      ? [kubectl(environment, "-n", data.namespace, "delete", "jobs", "-l", `${trialsLabel}=${data.key}`)]
      : [];
  },
});

function podsAtOnce({ every = defaults.everyMs, timeout = defaults.timeoutMs }: Partial<ProbeSpec>): number {
  return Math.ceil(timeout / every);
}

function whatItStarts(spec: Partial<ProbeSpec> & TrialSettings, { observers }: Environment): string {
  const { select: { namespace, owner } = {}, every = defaults.everyMs } = spec;
  const what =
    spec.start === "copy" ? `a copy of ${owner}` : `an idle pod (${observerImage(observers).replace(/@.*/, "")})`;
  const when = runsOnce(spec) ? "once" : `every ${formatDuration(every)}, up to ${podsAtOnce(spec)} at a time`;
  return `starts ${what} in ${namespace} ${when}`;
}
