import { z } from "zod";
import { ExpectedError, slackMs, truncated, type Answer } from "../../../core/index.ts";
import { defineProbe, inCluster, inNamespaces, type ProbeContext } from "../../../kinds/index.ts";
import { inFewWords, isGone, requestFor, unlessGone } from "../../../platform/index.ts";
import { parseField, valuesAt } from "./object-fields.ts";
import { findResource, parseObjectName, type ObjectName } from "./object-names.ts";

const schema = z.strictObject({
  object: z
    .string()
    .refine((text) => parseObjectName(text) !== undefined, {
      error: "give it as kubectl get -o name prints it, such as deployment/web or certificate.cert-manager.io/web",
    })
    .refine((text) => !isSecret(parseObjectName(text)), { error: "a drill can't read Secrets" })
    .describe(
      "The object, written as for kubectl, such as `deploy/web`. For a custom or rare type, add the API group, as in `certificate.cert-manager.io/web`",
    ),
  namespace: z
    .string()
    .regex(/^[a-z\d][a-z\d-]*$/, { error: "give the name of a namespace" })
    .optional()
    .describe("Its namespace; leave it out for a cluster-scoped object"),
  resource: z
    .string()
    .regex(/^[a-z][a-z\d-]*$/, { error: "give a name that kubectl api-resources lists" })
    .optional()
    .describe(
      "The plural name of a custom type. Set it if the plural is irregular, or if `object` uses the type's short name",
    ),
  condition: z
    .string()
    .regex(/^[\w./-]+(?:=(?:[Tt]rue|[Ff]alse))?$/, { error: "give a condition such as Ready or Degraded=False" })
    .optional()
    .describe(
      "A condition that must be true, such as `Ready`. For one that must be false, write it as in `Degraded=False`. Without `field`, it defaults to `Ready`",
    ),
  field: z
    .strictObject({
      path: z
        .string()
        .refine((text) => parseField(text) !== undefined, {
          error: 'give a path such as .status.phase, .status.members[0].role or .status.members[?(@.name=="a")].role',
        })
        .describe("A subset of kubectl's JSONPath, such as `.status.phase`"),
      equals: z.union([z.string(), z.number(), z.boolean()]).optional().describe("The value that it must have"),
      atLeast: z.number().optional().describe("The smallest good number"),
      atMost: z.number().optional().describe("The largest good number"),
    })
    .refine(({ equals, atLeast, atMost }) => (equals ?? atLeast ?? atMost) !== undefined, {
      error: "give equals, atLeast or atMost",
    })
    .optional()
    .describe("A field and its good values, such as `{ path: .status.phase, equals: Bound }`"),
});
type Settings = z.output<typeof schema>;

const maxValueLength = 60;

export default defineProbe<Settings>({
  summary: "checks a condition or field of a Kubernetes object",
  notes: [
    "An object that is missing or being deleted is bad, as is a missing condition or field.",
    "The result is unknown if the status looks good, but its `observedGeneration` is behind the object's generation.",
    "It can't read Secrets, and reports only show values from `status`.",
  ],
  example: { object: "cluster.postgresql.cnpg.io/main", namespace: "db", condition: "Ready" },
  schema,
  involves: ({ namespace }) => [namespace === undefined ? { isUnbounded: true } : { namespace }],
  needs: ["kubernetes"],
  defaults: { everyMs: 500, timeoutMs: 2000 },
  traits: {
    wording: {
      failed: "a Kubernetes object was in the wrong state",
      still: "a Kubernetes object was still in the wrong state",
    },
    provesEffect: true,
  },

  requirements(spec) {
    const { group, plural } = nameOf(spec);
    const rule = spec.namespace === undefined ? inCluster : inNamespaces;
    return { permissions: { iam: [], rbac: [rule(group, [plural], ["get"])] } };
  },

  async preflight(spec, context) {
    const { connection, request } = await locate(spec, context);
    if ((await unlessGone(connection.request(request))) === undefined) {
      const reason = `there is no ${spec.object}${spec.namespace === undefined ? "" : ` in namespace ${spec.namespace}`}`;
      throw ExpectedError.ofProbe(context.name, reason);
    }
    return { caveats: [`only sees what Kubernetes reports about ${spec.object}, which may be late`] };
  },

  async open(spec, context) {
    const { connection, request } = await locate(spec, context);
    // The check's own deadline must expire before the library's.
    const deadlineMs = context.timeoutMs + slackMs;
    const check = (signal: AbortSignal): Promise<Answer> =>
      connection.request(request, { signal, deadlineMs }).then(
        (object) => answerFor(object, spec),
        (error: unknown) =>
          isGone(error)
            ? { value: "bad", why: `${spec.object} does not exist` }
            : { value: "unknown", why: inFewWords(error) },
      );
    return { streams: [{ name: context.name, indirect: true, check }], close: async () => {} };
  },
});

function isSecret(name: ObjectName | undefined): boolean {
  return name?.group === "" && name.plural === "secrets";
}

/** `resource` doesn't apply to the core group, where it could turn another type into Secrets. */
function nameOf({ object, resource }: Settings): ObjectName {
  const name = parseObjectName(object);
  if (!name || isSecret(name)) throw new ExpectedError(`a drill can't read ${object}`);
  return resource === undefined || name.group === "" ? name : { ...name, plural: resource };
}

async function locate(spec: Settings, { world, name: probe }: Pick<ProbeContext, "world" | "name">) {
  const { connection } = await world.kubernetes();
  const { object, namespace } = spec;
  const named = nameOf(spec);
  const resource = await findResource(named, connection, probe);
  if (resource.namespaced !== (namespace !== undefined)) {
    const reason = `${object} ${resource.namespaced ? "is namespaced; give its namespace" : "is cluster-scoped; remove namespace"}`;
    throw ExpectedError.ofProbe(probe, reason);
  }
  return { connection, request: requestFor("get", { resource, namespace, name: named.name }) };
}

function answerFor(
  object: unknown,
  { object: name, field, condition = field ? undefined : "Ready" }: Settings,
): Answer {
  if (textAt(object, "metadata", "deletionTimestamp")) return { value: "bad", why: `${name} is being deleted` };
  const [type, status = "True"] = condition?.split("=") ?? [];
  const found = valuesAt(object, ["status", "conditions"])
    .flat()
    .findLast((one) => textAt(one, "type").toLowerCase() === type?.toLowerCase());
  const why = (type && conditionMismatch(found, type, status)) ?? (field && fieldMismatch(object, field));
  if (why !== undefined) return { value: "bad", why };
  // The Gateway API, for one, has conditions further down, each with a generation of its own.
  const steps = field ? parseField(field.path)! : [];
  const parents = steps.flatMap((_, index) => valuesAt(object, steps.slice(0, index)));
  const isStale = [...valuesAt(object, ["status"]), found, ...parents]
    .flatMap((part) => valuesAt(part, ["observedGeneration"]))
    .some((observed) => Number(observed) < Number(textAt(object, "metadata", "generation")));
  return isStale
    ? { value: "unknown", why: "its status is about an earlier generation (observedGeneration)" }
    : { value: "good" };
}

function conditionMismatch(found: unknown, type: string, expected: string): string | undefined {
  if (found === undefined) return `it has no condition ${type}`;
  const [status, reason] = [textAt(found, "status"), textAt(found, "reason")];
  if (status.toLowerCase() === expected.toLowerCase()) return undefined;
  return `${type} is ${truncated(`${status}${reason && `: ${reason}`}`, maxValueLength)}`;
}

function fieldMismatch(object: unknown, { path, equals, atLeast, atMost }: NonNullable<Settings["field"]>) {
  const steps = parseField(path)!;
  const values = valuesAt(object, steps);
  if (values.length === 0) return `${path} is not set`;
  if (values.some((value) => typeof value === "object")) return `${path} is not a single value`;
  const wrong = values.map(String).find((text) => {
    const number = text.trim() === "" ? NaN : Number(text);
    // YAML reads an unquoted True, the status of a condition, as a boolean.
    const compared = typeof equals === "boolean" ? text.toLowerCase() : text;
    return !(
      (equals === undefined || compared === String(equals)) &&
      (atLeast === undefined || number >= atLeast) &&
      (atMost === undefined || number <= atMost)
    );
  });
  if (wrong === undefined) return undefined;
  // Specs, annotations and ConfigMaps often hold passwords.
  return steps[0] === "status"
    ? `${path} is ${truncated(wrong, maxValueLength) || "empty"}`
    : `${path} has another value`;
}

function textAt(data: unknown, ...path: string[]): string {
  return valuesAt(data, path).join();
}
