import { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { ExpectedError, messageOf, NothingSelected, type Answer, type Instance } from "../../../core/index.ts";
import { defineProbe, describeSelect, inNamespaces, selectsPods, type ProbeContext } from "../../../kinds/index.ts";
import { resources, type V1NetworkPolicy, type World } from "../../../platform/index.ts";
import { isOfExperiment } from "../../../undoing/index.ts";
import { annotationOf, ownershipTagKeys } from "../../../undoing/index.ts";
import {
  fieldDrift,
  flatFields,
  packetDrift,
  packetPolicies,
  readBuckets,
  readerOfRoles,
  type Things,
} from "./policies.ts";
import { machinesOf } from "../../aws/fleet/instances.ts";

const pauseMs = 250;
/** A stopped AWS FIS experiment restores the network soon, but not at once. */
const experimentEndsMs = 60_000;

interface Comparison {
  /** @returns a function that lists the drift, leaving out what firedrill is known to have changed by then */
  look(signal: AbortSignal): Promise<() => readonly string[]>;
}

const schema = z.strictObject({
  buckets: z
    .array(z.string().min(1))
    .min(1)
    .optional()
    .describe(
      "S3 buckets whose policy and public access block are compared. Without `select`, nothing else is compared",
    ),
});
type Spec = z.output<typeof schema> & { readonly select?: Select | undefined };

const ofMachines = [
  "ec2:DescribeInstances",
  "ec2:DescribeNetworkAcls",
  "ec2:DescribeNetworkInterfaces",
  "ec2:DescribeRouteTables",
  "ec2:DescribeSecurityGroups",
  "iam:GetInstanceProfile",
  "iam:GetPolicy",
  "iam:GetRolePolicy",
  "iam:ListAttachedRolePolicies",
  "iam:ListRolePolicies",
];
const ofBuckets = ["s3:GetBucketPolicy", "s3:GetBucketPublicAccessBlock"];

/** Without a selection, all machines are compared, unless the drill names something else. */
const machinesMeant = ({ select, buckets }: Spec): Select | undefined =>
  select === undefined && buckets ? undefined : selectsPods(select ?? {}) ? undefined : (select ?? {});

export default defineProbe<z.output<typeof schema>>({
  summary: "checks that access rules are the same as at the start",
  description:
    "For the selected machines and their replacements, it compares security groups, network ACLs, route tables and the role of their instance profile with its policies. With `select: { namespace: … }`, it compares the network policies of that namespace. Drift is reported by field. Changes made by firedrill itself are ignored.",
  example: { select: { role: "vault" } },
  schema,
  polls: (spec) => ({ instances: [machinesMeant(spec) ?? []].flat() }),
  selects: ["role", "zone", "notZone", "tags", "names", "namespace"],
  traits: {
    wording: {
      failed: "access rules were different from before",
      still: "access rules were still different from before",
    },
    isSecurityCheck: true,
  },
  requirements(spec) {
    const iam = [...(machinesMeant(spec) ? ofMachines : []), ...(spec.buckets ? ofBuckets : [])];
    if (!selectsPods(spec.select ?? {})) return { permissions: { iam } };
    return {
      needs: ["kubernetes"],
      permissions: { iam, rbac: [inNamespaces("networking.k8s.io", ["networkpolicies"], ["list"])] },
    };
  },
  defaults: { everyMs: 3_000, timeoutMs: 15_000 },

  async preflight(spec, { name, world, inventory: { instances } }) {
    const machines = machinesMeant(spec);
    // Find out before breaking anything whether this can be read at all.
    if (machines) await readerOfRoles(world, () => requireMachines(instances, machines, name))();
    if (spec.buckets) await requireBuckets(spec.buckets, world, name);
  },

  async open(spec, context) {
    const { name, clock, hit } = context;
    const compared = await Promise.all(comparisonsOf(spec, context));
    const ask = async (signal: AbortSignal): Promise<Answer> => {
      const looks = await Promise.allSettled(compared.map((one) => one.look(signal)));
      const drifted = (): string[] => looks.flatMap((look) => (look.status === "fulfilled" ? look.value() : []));
      // One of firedrill's own changes may be visible before its call returns.
      while (drifted().length > 0 && hit().some(({ isUnsure }) => isUnsure)) await clock.sleep(pauseMs, signal);
      const [first, ...more] = drifted();
      if (first !== undefined)
        return { value: "bad", why: more.length > 0 ? `${first} (and ${more.length} more)` : first };
      const failed = looks.find((look) => look.status === "rejected");
      return failed ? { value: "unknown", why: messageOf(failed.reason) } : { value: "good" };
    };
    return {
      streams: [
        {
          name,
          indirect: true,
          check: (signal) => ask(signal).catch((error: unknown) => ({ value: "unknown", why: messageOf(error) })),
        },
      ],
      close: async () => {},
    };
  },
});

function comparisonsOf(spec: Spec, context: ProbeContext): Promise<Comparison>[] {
  const { world, platform, name } = context;
  const { select = {}, buckets } = spec;
  const machines = machinesMeant(spec);
  return [
    ...(machines
      ? [
          comparePackets(machines, context),
          compareThings(readerOfRoles(world, () => machinesOf(platform?.latest()?.instances ?? [], machines))),
        ]
      : []),
    ...(selectsPods(select) ? [compareThings(readerOfPolicies(select, context))] : []),
    ...(buckets
      ? [
          requireBuckets(buckets, world, name).then(() =>
            compareThings((signal) => readBuckets(world, buckets, signal)),
          ),
        ]
      : []),
  ];
}

async function compareThings(read: (signal?: AbortSignal) => Promise<Things>): Promise<Comparison> {
  const before = await read();
  return {
    async look(signal) {
      const now = await read(signal);
      const drift = [...new Set([...before.keys(), ...now.keys()])]
        .sort()
        .flatMap((thing) => fieldDrift(thing, before.get(thing), now.get(thing)));
      return () => drift;
    },
  };
}

/** Without the bucket there would be nothing to compare. */
async function requireBuckets(buckets: readonly string[], world: World, probe: string): Promise<void> {
  const there = await readBuckets(world, buckets);
  const missing = buckets.find((bucket) => !there.has(`bucket ${bucket}`));
  if (missing !== undefined) throw ExpectedError.ofProbe(probe, `there is no bucket ${missing}`);
}

async function comparePackets(
  select: Select,
  { name, world, platform, changes, inForce, clock }: ProbeContext,
): Promise<Comparison> {
  const ec2 = await world.ec2();
  const before = await packetPolicies(ec2, requireMachines(platform?.latest()?.instances ?? [], select, name));
  const own = (): string[] =>
    changes().flatMap(({ act, target }) => (act?.during === "inject" ? target.split(", ") : []));
  return {
    async look(signal) {
      const instances = platform ? (await platform.next(signal)).instances : [];
      const now = await packetPolicies(ec2, machinesOf(instances, select), { known: before.vpcs, signal });
      const ofExperiments = now.acls.filter(isOfExperiment).map(({ id }) => id);
      // A command of the drill may start an experiment, too.
      const isOurs = (): boolean =>
        ["fis-experiment", "command"].some((kind) =>
          inForce(kind)?.some(({ toMs }) => clock.now() < toMs + experimentEndsMs),
        );
      return () => packetDrift(before, now, new Set([...own(), ...(isOurs() ? ofExperiments : [])]));
    },
  };
}

/** Without machines there would be nothing to compare. */
function requireMachines(instances: readonly Instance[], select: Select, probe: string): Instance[] {
  const found = machinesOf(instances, select);
  if (found.length === 0)
    throw NothingSelected.ofProbe(probe, `select ${describeSelect(select)} matches no running instance`);
  return found;
}

function readerOfPolicies(
  { namespace }: Select,
  { world, run }: ProbeContext,
): (signal?: AbortSignal) => Promise<Things> {
  return async (signal) => {
    const found = await (
      await world.kubernetes()
    ).all<V1NetworkPolicy, readonly [string, Readonly<Record<string, string>>]>(
      resources.networkpolicies,
      { namespace },
      (policy) =>
        policy.metadata?.annotations?.[annotationOf(ownershipTagKeys.run)] === run.id
          ? undefined
          : [
              `network policy ${policy.metadata?.namespace}/${policy.metadata?.name}`,
              flatFields({ spec: policy.spec }),
            ],
      { signal },
    );
    return new Map(found);
  };
}
