// All that `route-error` and `route-delay` have in common.
import { isDeepStrictEqual } from "node:util";
import { z } from "zod";
import { share } from "../../../../scenarios/select.ts";
import { messageOf, portNumber } from "../../../core/index.ts";
import { inNamespaces, inventoryRules, workloadSelects, type FaultDefinition } from "../../../kinds/index.ts";
import {
  groupOf,
  kubectl,
  policyTypes,
  resources,
  routeKinds,
  routeResource,
  writtenRouteTypes,
  type RouteType,
} from "../../../platform/index.ts";
import {
  alreadyAnnotated,
  annotationMarks,
  ifUnchanged,
  isOwn,
  lookUntilFound,
  noAnnotations,
  retry,
  withoutMarks,
} from "../../../undoing/index.ts";
import { objectName, requireAdmitted } from "../../undo-records.ts";
import {
  createOnce,
  hitsAmong,
  removeHelper,
  sendRequests,
  startHelper,
  wasDiverted,
  type RouteContext,
  type RouteState,
} from "./helper.ts";
import { prepareRoutes } from "./plan.ts";
import {
  editsOf,
  leftSchema,
  newRoute,
  recordSchema,
  rulesKeyOf,
  rulesOf,
  type RouteEdit,
  type RouteObject,
  type RouteRecord,
} from "./record.ts";
import { errorStatus, isInForce, withoutFault } from "./rules.ts";

export const routeShape = {
  share: share
    .refine((text) => /^([5-9]|\d{2,3})%$/.test(text), {
      error: "give a whole percentage of 5% or more: a smaller share takes too many requests to see",
    })
    .default("20%")
    .describe("The share of requests to affect, as a whole percentage of at least 5%"),
  service: z.string().min(1).optional().describe("The name of the Service, if the workload has several"),
  port: portNumber
    .optional()
    .describe("The Service's port, if it has several. If an existing route also covers other ports, those are hit too"),
  path: z
    .string()
    .regex(/^\/[!-~]*$/, { error: "give a path such as /health" })
    .optional()
    .describe(
      "The path that firedrill requests to see the effect. It defaults to the path of the port's readiness probe, or `/`. The fault itself affects all paths",
    ),
};

/** A route's own marks go first: whoever may only write Jobs must not choose its rules. */
const marks = annotationMarks({ record: recordSchema, mark: leftSchema, leastTrusted: "jobs" });

/** Of the seven that a batch is expected to have. One or two may be chance. */
const minHits = 3;

function ruleFor(type: RouteType) {
  const resource = routeResource(type);
  const isWritten = writtenRouteTypes.some((one) => one === type);
  return inNamespaces(
    groupOf(resource),
    [resource.name],
    isWritten ? ["create", "delete", "get", "list", "patch"] : ["list"],
  );
}

export const routeFault: Omit<
  FaultDefinition<z.ZodObject<typeof routeShape>, RouteState, RouteRecord>,
  "name" | "schema" | "example"
> = {
  undoneBy: "restoring the Service's routes and deleting the helper pod",
  notes: [
    "It needs a plain HTTP/1 port, and Linkerd 2, Istio with sidecars, or Istio ambient with a waypoint. Only callers in the mesh are affected, so give probes `mesh: true`.",
    "firedrill starts a helper pod in the mesh, from the same image as its observer pods. The fault has taken effect once that pod's own requests are affected.",
    "Of the optional permissions, it needs those for the kinds of route that your mesh uses. The built-in `admin` role usually lacks them.",
  ],
  selects: workloadSelects,
  needs: ["kubernetes"],
  timeouts: { undoMs: 120_000 },
  permissions: {
    rbac: [
      ...inventoryRules,
      inNamespaces("", ["pods", "services"], ["get"]),
      inNamespaces("", ["pods/proxy"], ["create"]),
      inNamespaces("", ["events"], ["list"]),
      inNamespaces("discovery.k8s.io", ["endpointslices"], ["list"]),
      inNamespaces("batch", ["jobs"], ["create", "delete", "get", "list"]),
    ],
    // Which of them it needs depends on the mesh, so its plan checks that.
    optionalRbac: [
      ...(Object.keys(routeKinds) as RouteType[]).map(ruleFor),
      ...policyTypes.map(({ group, name }) => inNamespaces(group, [name], ["list"])),
      inNamespaces("", ["serviceaccounts"], ["get"]),
      inNamespaces("", ["services"], ["create"]),
    ],
  },
  isSelfVerifying: true,
  ...marks.recovery,

  prepare: prepareRoutes,

  claims: ({ namespace, service, routes }) => routes.map(({ name = service }) => `route ${name} in ${namespace}`),

  async preflight(_settings, context) {
    const client = await context.world.kubernetes();
    const options = { signal: context.signal, dryRun: true };
    for (const edit of editsFor(context)) {
      const { ref, type, uid, isNew, before, after } = edit;
      const merge = (rules: unknown) => () =>
        client.merge(ref, { metadata: { uid }, spec: { [rulesKeyOf(type)]: rules } }, options);
      const create = () => client.create(ref.resource, ref.namespace, newRoute(edit, context.state, {}), options);
      if (!isNew) await requireAdmitted("its undo", merge(before), context);
      await requireAdmitted("it", isNew ? create : merge(after), context);
    }
  },

  async inject(_settings, context) {
    const { targets, state: record } = context;
    const { namespace, serviceUid } = record;
    const owned = await startHelper(marks.annotations(context), context);
    // The helper may have taken minutes to start.
    const client = await context.world.kubernetes();
    const ref = { resource: resources.services, namespace, name: record.service };
    const service = await retry(context, () => client.find(ref, { signal: context.signal }));
    if (service?.metadata?.uid !== serviceUid) throw new Error(`Service ${record.service} was replaced after planning`);
    const ids = targets.map(({ id }) => id);
    await context.strike(ids, async () => {
      for (const edit of editsFor(context)) {
        if (edit.isNew)
          await createOnce(
            edit.ref,
            newRoute(edit, record, { ...owned, annotations: marks.annotations(context) }),
            context,
          );
        else await retry(context, () => change(edit, marks.annotations(context), context));
      }
    });
  },

  async isActive(_settings, context) {
    const { targets, state: record } = context;
    const client = await context.world.kubernetes();
    for (const edit of editsFor(context)) {
      const live = await client.find<RouteObject>(edit.ref, { signal: context.signal });
      if (!isInForce(rulesOf(edit.type, live), edit))
        return targets.map(({ id }) => ({
          id,
          active: false,
          says: `${edit.title} was ${live ? "changed" : "deleted"}`,
        }));
    }
    const samples = await sendRequests(context);
    const hits = hitsAmong(samples, record);
    const says = `${hits} of ${samples.length} requests to Service ${record.service} from inside the mesh ${record.delayMs === undefined ? `got ${errorStatus}` : "were delayed"}`;
    const active = hits >= minHits || samples.some(wasDiverted);
    const inForce = hits > 0 || record.helper.hasCircuitBreaker === true;
    return targets.map(({ id }) => ({ id, active, inForce, says }));
  },

  async undo(_settings, context) {
    const [done, failures]: [string[], string[]] = [[], []];
    // One that can't be restored must not keep the others broken.
    for (const edit of editsFor(context)) {
      try {
        if (await restore(edit, context)) done.push(`${edit.isNew ? "deleted" : "restored"} ${edit.title}`);
        context.progress?.done(edit.title);
      } catch (error) {
        context.signal.throwIfAborted();
        failures.push(`${edit.title}: ${messageOf(error)}`);
      }
    }
    if (failures.length > 0) throw new Error(failures.join("; "));
    if (await removeHelper(done.length > 0, context)) done.push("removed the helper pod");
    return done.join(", and ") || "nothing to undo: no route has the annotations of this run";
  },

  byHand(record, { fault, environment, run, isPending }) {
    const own = objectName(fault, { run });
    const commands = editsOf(record, own)
      .filter(({ title }) => isPending(title))
      .map(({ type, ref: { name }, isNew, before }) => {
        const patch = { metadata: { annotations: noAnnotations }, spec: { [rulesKeyOf(type)]: before } };
        return isNew ? ["delete", type, name] : ["patch", type, name, "--type=merge", "-p", JSON.stringify(patch)];
      });
    return [...commands, ["delete", "job", own]].map((words) => kubectl(environment, "-n", record.namespace, ...words));
  },
};

function editsFor(context: Pick<RouteContext, "state" | "fault" | "run">): RouteEdit[] {
  return editsOf(context.state, objectName(context.fault, context));
}

/** Writes the fault and its marks in one patch, and only over the rules that are on record. */
async function change(edit: RouteEdit, annotations: object, context: RouteContext): Promise<void> {
  const { ref, type, uid, before, after, title } = edit;
  const { fault, signal } = context;
  const client = await context.world.kubernetes();
  const live = await client.find<RouteObject>(ref, { signal });
  if (live && isOwn(live, fault, context)) return;
  const { resourceVersion, uid: now, annotations: theirs } = live?.metadata ?? {};
  if (now !== uid || alreadyAnnotated(title, theirs) || !isDeepStrictEqual(rulesOf(type, live), before))
    throw new Error(`${title} has changed since the plan was made`);
  await client.merge(
    ref,
    { metadata: { uid, resourceVersion, annotations }, spec: { [rulesKeyOf(type)]: after } },
    { signal },
  );
}

/** @returns whether there was anything to restore */
async function restore(edit: RouteEdit, context: RouteContext): Promise<boolean> {
  const { ref, type, title, isNew } = edit;
  const { fault, clock, signal } = context;
  const client = await context.world.kubernetes();
  const read = () => client.find<RouteObject>(ref, { signal });
  const readOwn = async () => [await read()].filter((one) => one && isOwn(one, fault, context));
  const [own] = await lookUntilFound(clock, signal, readOwn);
  const live = own ?? (await read());
  const rules = rulesOf(type, live);
  const restored = isNew ? [] : withoutFault(rules, edit, objectName(fault, context));
  const hasFault = !isDeepStrictEqual(restored, rules);
  if (!own && hasFault) throw new Error(withoutMarks("it"));
  if (!hasFault) context.hadEnded?.(`${title} was ${live ? "reverted" : "deleted"} by someone else`);
  else if (isNew ? !isInForce(rules, edit) : !isDeepStrictEqual(restored, edit.before))
    context.notAsBefore?.(`${title} was changed by someone else`);
  if (!own) return false;

  const spec = hasFault ? { [rulesKeyOf(type)]: restored } : undefined;
  if (isNew) await client.remove(ref, own.metadata?.uid ?? "", { signal });
  else await client.merge(ref, marks.removal(ifUnchanged(own), { spec }), { signal });
  if ((await readOwn()).length > 0) throw new Error("it still has the fault");
  return true;
}
