import { z } from "zod";
import { commandLines, ExpectedError, messageOf, slackMs, type Answer } from "../../../core/index.ts";
import {
  defineProbe,
  inNamespaces,
  inOwnNamespace,
  type ProbeContext,
  type ProbeStream,
} from "../../../kinds/index.ts";
import {
  inFewWords,
  isPassing,
  kubectl,
  KubernetesFailure,
  requestFor,
  resources,
  unlessGone,
  type KubernetesConnection,
  type ServerAddress,
} from "../../../platform/index.ts";
import { annotationOf, environmentKey, ownershipTagKeys } from "../../../undoing/index.ts";
import { ownNamespace, type Environment } from "../../../environment/index.ts";
import { requireKubernetes, requireNamespace } from "../watching/watches.ts";
import { ApiServers } from "./api-servers.ts";

const openDeadlineMs = 10_000;
const cleanDeadlineMs = 5_000;

export default defineProbe<{ namespace?: string }>({
  summary: "checks that the Kubernetes API answers reads and writes",
  description:
    "It reads and writes its own Lease, and reports the results separately as `<name>/read` and `<name>/write`.",
  notes: [
    "If there are several API servers, it also writes through each of them in turn, so that an outage of one server counts. These results are named `<name>/servers`. It finds the servers by resolving the kubeconfig's host name, and in the endpoints of the Service `default/kubernetes`. To read those endpoints, it needs permission to get `endpointslices` in `default`.",
    "A server is skipped if its port is closed, or if firedrill no longer finds it in those two places, because clients then connect to another.",
    "A server is only used if it has a valid certificate for the kubeconfig's host. Those that can't be reached at the start are listed as not tested.",
  ],
  example: { every: "250ms" },
  schema: z.strictObject({
    namespace: z
      .string()
      .min(1)
      .optional()
      .describe("The namespace of its Lease; defaults to the first one that the environment allows, or else `default`"),
  }),
  permissions: {
    iam: [],
    rbac: [inOwnNamespace("coordination.k8s.io", ["leases"], ["get", "create", "patch", "delete"])],
    optionalRbac: [
      // Lets a sweep find what a dead run left behind.
      inOwnNamespace("coordination.k8s.io", ["leases"], ["list"]),
      // The endpoints of the Service `default/kubernetes` are the API servers.
      { ...inNamespaces("discovery.k8s.io", ["endpointslices"], ["get"]), only: "default" },
    ],
  },
  needs: ["kubernetes"],
  defaults: { everyMs: 500, timeoutMs: 2000 },
  traits: {
    wording: {
      failed: "the API was down",
      still: "the API was still down",
      stalled: "the API stalled",
      fine: "the API stayed up",
    },
    layer: "api-server",
    needsMajority: true,
  },

  preflight({ namespace }, { name, inventory, world }) {
    requireNamespace(inventory, namespace ?? ownNamespace(world.environment), name);
  },

  async open(spec, context) {
    requireKubernetes(context);
    const { world, name, timeoutMs } = context;
    const { connection } = await world.kubernetes();
    const namespace = spec.namespace ?? ownNamespace(world.environment);
    const lease = leaseCalls(connection, namespace, context);
    const removed = await context.registerCleanup(`the Lease ${lease.id} in namespace ${namespace}`, {
      namespace,
      lease: lease.id,
    });
    const remove = async (): Promise<void> => {
      try {
        removed(true, await removeLease(connection, namespace, lease.id));
      } catch (error) {
        removed(false, messageOf(error));
        context.note(
          `the Lease ${lease.id} in namespace ${namespace} could not be deleted (${messageOf(error)}); delete it with:${commandLines(removal(context.world.environment, namespace, lease.id))}`,
        );
      }
    };
    try {
      await lease.make();
    } catch (error) {
      const refused = error instanceof KubernetesFailure && !isPassing(error);
      // Without a clear rejection, it may have been created anyway: no answer, or the API server timed out waiting for
      // etcd.
      if (refused) removed(true, "it was not created");
      else await remove();
      if (!(error instanceof KubernetesFailure)) throw error;
      throw ExpectedError.ofProbe(name, error.message, error.exitCode, { cause: error });
    }
    const servers = await ApiServers.find(connection, context);
    for (const [why, some] of Map.groupBy(servers.untested, ([, reason]) => reason))
      context.recordUntested?.({ service: "default/kubernetes", names: some.map(([one]) => one).sort(), why });
    // The check's own deadline must expire before the library's.
    const deadlineMs = timeoutMs + slackMs;
    const throughEach: ProbeStream["check"] = (signal, report) =>
      answered(() =>
        servers.takeTurn((server) => {
          if (server) report?.({ client: `API server ${server.name}` });
          return lease.write(signal, deadlineMs, server);
        }, signal),
      );
    return {
      streams: [
        { name: `${name}/read`, check: (signal) => answered(() => lease.read(signal, deadlineMs)) },
        { name: `${name}/write`, check: (signal) => answered(() => lease.write(signal, deadlineMs)) },
        ...(servers.canBeProbed ? [{ name: `${name}/servers`, check: throughEach }] : []),
      ],
      close: remove,
    };
  },

  async undo(record, { world }) {
    const { namespace, lease } = leftLease.parse(record);
    const { connection } = await world.kubernetes();
    return removeLease(connection, namespace, lease);
  },
  byHand(record, environment) {
    const { data } = leftLease.safeParse(record);
    return data ? [removal(environment, data.namespace, data.lease)] : [];
  },
});

/** Both become part of a path, and a journal may have been edited. */
const leftLease = z.object({ namespace: z.string().regex(/^[\w-]+$/), lease: z.string().regex(/^firedrill-[\w.-]*$/) });

/** Its name includes the run id, so it can't be anyone else's. */
async function removeLease(connection: KubernetesConnection, namespace: string, name: string): Promise<string> {
  const request = requestFor("delete", { resource: resources.leases, namespace, name });
  await unlessGone(connection.request(request, { deadlineMs: cleanDeadlineMs }));
  return `deleted the Lease ${name} in namespace ${namespace}`;
}

const removal = (environment: Environment, namespace: string, name: string): string =>
  kubectl(environment, "-n", namespace, "delete", "lease", name);

async function answered(call: () => Promise<unknown>): Promise<Answer> {
  try {
    await call();
    return { value: "good" };
  } catch (error) {
    return { value: "bad", why: inFewWords(error) };
  }
}

/** The calls on the Lease. Reads and writes go to etcd: an answer from the API server's cache would prove little. */
function leaseCalls(connection: KubernetesConnection, namespace: string, { run, name, clock, world }: ProbeContext) {
  // A DNS subdomain: at most 253 lowercase letters, digits, '-' and '.', starting and ending with a letter or digit.
  const id = `firedrill-${run.id}-${name}`
    .toLowerCase()
    .replaceAll(/[^a-z0-9-]/g, "-")
    .slice(0, 253)
    .replace(/-+$/, "");
  const lease = { resource: resources.leases, namespace, name: id };
  let writes = 0;
  const body = () => {
    writes += 1;
    // A write that changes nothing is answered without being stored.
    return {
      holderIdentity: `firedrill ${run.id} ${writes}`,
      renewTime: new Date(clock.wall()).toISOString().replace("Z", "000Z"),
    };
  };
  return {
    id,
    async make(): Promise<void> {
      const annotations = {
        [annotationOf(ownershipTagKeys.run)]: run.id,
        [annotationOf(ownershipTagKeys.drill)]: run.drill,
        [environmentKey]: world.environment.name,
      };
      const object = {
        apiVersion: "coordination.k8s.io/v1",
        kind: "Lease",
        metadata: { name: id, namespace, annotations },
        spec: body(),
      };
      await connection.request({ ...requestFor("create", lease), body: object }, { deadlineMs: openDeadlineMs });
    },
    read: (signal: AbortSignal, deadlineMs: number) =>
      connection.request(requestFor("get", lease), { signal, deadlineMs }),
    write: (signal: AbortSignal, deadlineMs: number, via?: ServerAddress) =>
      connection.request(
        { ...requestFor("patch", lease), isProbing: true, via, body: { spec: body() } },
        { signal, deadlineMs },
      ),
  };
}
