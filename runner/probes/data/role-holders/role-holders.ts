import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { type Target, ExpectedError, type Answer } from "../../../core/index.ts";
import { lookupOf } from "../../../environment/index.ts";
import {
  candidateName,
  candidatePods,
  candidatesIn,
  defineProbe,
  findHolder,
  inNamespaces,
  requireLookup,
  wasHit,
  watchRole,
  type HitTarget,
} from "../../../kinds/index.ts";
import type { RoleAnswer } from "../../../platform/index.ts";

/** Each check is a request or a process for every candidate. */
const minEveryMs = 100;
/** A candidate's share of a check's timeout, which has to cover a second round. */
const roundShare = 0.4;

export default defineProbe<{ role: string }>({
  summary: "checks that at most one machine or pod holds a role",
  description:
    "Two holders at the same time are bad. Each check asks every machine or pod that could hold the role (a candidate) whether it does. The role has recovered once it has exactly one holder, and every candidate answers. Candidates that were killed, or are still under a fault, don't have to answer. The report shows who held the role when.",
  notes: [
    "Define the role under `roleLookups` in the environment file. It must have exactly one holder when the drill starts.",
    "Each candidate has 40% of `timeout` to answer. If a candidate doesn't answer, the check is unknown. The check is not unknown if a fault has hit that candidate, or if the candidate appeared during the run. If the drill passes, the verdict names the candidates that didn't answer.",
    "The environment file's `roleLookups` says how the candidates are asked. For a database, ask the server itself, and not an agent beside it. For example, PostgreSQL may still accept writes while its agent Patroni hangs.",
  ],
  example: { role: "primary" },
  schema: z.strictObject({ role: z.string().min(1).describe("Its name under `roleLookups` in the environment file") }),
  needs: ["roleLookups"],
  defaults: { everyMs: 500, timeoutMs: 5000 },
  traits: {
    wording: { failed: "there was a split brain", still: "there was still a split brain" },
    isSecurityCheck: true,
    hidesLatency: true,
  },

  requirements({ role }, environment) {
    const { among, onMachine } = lookupOf(role, environment) ?? {};
    if (among?.namespace === undefined)
      return {
        needs: onMachine ? ["reach"] : [],
        permissions: { iam: environment?.aws ? ["ec2:DescribeInstances"] : [] },
      };
    const permissions = { iam: [], rbac: [inNamespaces("", ["pods"], ["list", "watch"])] };
    return { needs: ["kubernetes"], elsewhere: { namespace: among.namespace, permissions } };
  },
  address: ({ role }, environment) => lookupOf(role, environment)?.url,

  // A lookup that never says yes would pass every check.
  affectedBy({ role }, { inventory, world: { environment } }) {
    const lookup = lookupOf(role, environment);
    const candidates = lookup ? candidatesIn(lookup, inventory, environment) : [];
    // A candidate's machine also runs processes that have nothing to do with the role.
    const isCandidate = (target: Target): boolean =>
      target.kind !== "process" && candidates.some((one) => wasHit(one, [target]));
    return (target) => (target.holds === role || isCandidate(target) ? "yes" : "unknown");
  },

  async preflight({ role, every = minEveryMs }, { name, world, clock, inventory, kubernetes }) {
    if (every < minEveryMs)
      throw new ExpectedError(`probe ${name} asks every candidate; give every: ${formatDuration(minEveryMs)} or more`);
    const lookup = requireLookup({ kind: "probe", id: name }, role, world.environment);
    if (lookup.broker)
      throw new ExpectedError(
        `probe ${name} could never fail, as brokers only name one ${role}; use an events probe with lossless`,
      );
    const { namespace } = lookup.among;
    const candidates =
      namespace === undefined
        ? candidatesIn(lookup, inventory, world.environment)
        : candidatePods(lookup, await kubernetes!.list({ collection: "pods", namespace }));
    await findHolder({ kind: "probe", id: name }, role, candidates, { world, clock });
    return candidates.length > 1 ? {} : { caveats: [`has only one candidate to ask (roleLookups.${role}.among)`] };
  },

  async open({ role }, context) {
    const { name, world, timeoutMs } = context;
    const lookup = requireLookup({ kind: "probe", id: name }, role, world.environment);
    const source = `probe ${name}`;
    const watch = await watchRole(role, lookup, { source, timeoutMs: Math.round(roundShare * timeoutMs) }, context);
    const original = new Set<string>();

    async function check(signal: AbortSignal): Promise<Answer> {
      const isBaseline = context.hit().length === 0;
      const answers = await watch.check(signal);
      if (typeof answers === "string") return { value: "unknown", why: answers };
      if (isBaseline) for (const { candidate } of answers) original.add(candidate.id);
      return answerOf(role, answers, context.hit(), original);
    }
    return { streams: [{ name, indirect: true, check }], close: watch.close };
  },
});

/** @param original the ids of the candidates before the first fault; others are replacements, which start silent */
function answerOf(
  role: string,
  answers: readonly RoleAnswer[],
  hit: readonly HitTarget[],
  original: ReadonlySet<string>,
): Answer {
  const holders = answers.filter(({ holds }) => holds).map((one) => candidateName(one, answers));
  if (holders.length > 1) return { value: "bad", why: `${holders.join(" and ")} held the role ${role} at once` };
  const silent = answers.filter(({ holds }) => holds === undefined);
  const whySilent = (one: RoleAnswer): string => `${candidateName(one, answers)} can't be asked: ${one.says}`;
  const unexplained = silent.find(({ candidate }) => original.has(candidate.id) && !wasHit(candidate, hit));
  if (unexplained) return { value: "unknown", why: whySilent(unexplained) };
  if (silent.length === answers.length) return { value: "unknown", why: "no candidate can be asked" };
  if (holders.length === 0) return { value: "good", inProgress: true, why: `nobody holds the role ${role}` };
  // The run must not end before an old holder is back, as it may claim the role again.
  const inForce = hit.filter(({ restoredMs }) => restoredMs === undefined);
  const awaited = silent.find(({ candidate }) => !wasHit(candidate, inForce));
  return awaited ? { value: "good", inProgress: true, why: whySilent(awaited) } : { value: "good" };
}
