/** Who holds a role that is looked up, and who passes a health check. */
import { suggest } from "../../scenarios/nearest.ts";
import {
  listed,
  NothingSelected,
  Refused,
  shortName,
  type Clock,
  type Instance,
  type Inventory,
  type Pod,
  type Refusal,
  type Subject,
  type Target,
} from "../core/index.ts";
import { lookupOf, type Environment, type RoleLookup } from "../environment/index.ts";
import { listedMachines, type AskCandidate, type Candidate, type RoleAnswer, type World } from "../platform/index.ts";
import { isNodeOf, matchPods } from "./pod-selection.ts";
import { describeSelect, matchInstances } from "./select.ts";

/** One slow answer, or the moment between two holders, is no reason to refuse. */
const retry = { attempts: 3, pauseMs: 300 };
/** More would be a selection that is too wide, with a request or a process for each. */
const maxCandidates = 50;

/** Brokers answer as a cluster, which takes a few seconds while one of them hangs. */
export function lookupTimeoutMs({ timeout, broker }: RoleLookup): number {
  return timeout ?? (broker ? 10_000 : 2_000);
}

/** A role has no holder, or may have several. */
export class NoSingleHolder extends Refused {}

/** The part of the drill that needs a role, or the words that introduce a problem with it. */
type Asker = Subject | string;

function problemOf(who: Asker, message: string): Refusal {
  if (typeof who === "string") return { code: "other", message: `${who}: ${message}` };
  return { code: "other", subject: who, message };
}

function nothingSelected(who: Asker, reason: string): NothingSelected {
  const { subject, message } = problemOf(who, reason);
  return new NothingSelected(message, undefined, { subject });
}

/** @throws NothingSelected if the environment doesn't say how to look it up */
export function requireLookup(who: Asker, role: string, environment: Environment): RoleLookup {
  const lookup = lookupOf(role, environment);
  if (lookup) return lookup;
  const known = Object.keys(environment.roleLookups ?? {});
  throw nothingSelected(
    who,
    known.length > 0
      ? `the environment file has no role ${role} under roleLookups; ${suggest(role, known, "roles")}`
      : `the environment file has no roleLookups section; say there how to find who holds the role ${role}`,
  );
}

export function podCandidate(
  pod: Pick<Pod, "uid" | "name" | "address" | "namespace" | "node" | "workload" | "labels">,
): Candidate {
  const { uid: id, name, address, namespace, node, workload, labels } = pod;
  return { id, name, address, namespace, node, workload, labels };
}

export function machineCandidates({ among }: RoleLookup, instances: readonly Instance[]): Candidate[] {
  return matchInstances({ instances }, among).map(({ id, name, address = name }) => ({ id, name, address }));
}

export function candidatesIn(lookup: RoleLookup, inventory: Inventory, environment: Environment): Candidate[] {
  const { kubernetes, instances, machines = [...instances, ...listedMachines(environment)] } = inventory;
  if (lookup.among.namespace === undefined) return machineCandidates(lookup, machines);
  const pods = kubernetes ? matchPods(kubernetes, lookup.among) : [];
  return pods
    .filter(({ phase }) => phase !== "Pending")
    .map((pod) => ({ ...podCandidate(pod), nodeIdentity: kubernetes?.nodes.find(({ name }) => name === pod.node) }));
}

/** The machines of a group share their name, so those get their ids too. */
export function candidateName({ candidate: { id, name } }: RoleAnswer, all: readonly RoleAnswer[]): string {
  const isShared = all.some(({ candidate }) => candidate.id !== id && shortName(candidate.name) === shortName(name));
  return isShared ? `${shortName(name)} ${id}` : shortName(name);
}

/** Whether a fault has hit it, a process on it, its node or machine, its workload, or the one whose place it took. */
export function wasHit(
  { id, name, namespace, node, nodeIdentity, workload }: Candidate,
  hit: readonly Target[],
): boolean {
  return hit.some((target) => {
    if ((target.machine ?? target.id) === id) return true;
    if (target.kind === "pod") return target.name === name && target.namespace === namespace;
    if (target.kind === "workload") return target.workload === workload && target.namespace === namespace;
    if (nodeIdentity && isNodeOf(target, nodeIdentity)) return true;
    return node !== undefined && target.node === node;
  });
}

/**
 * Asks all candidates at once. Their answers are from different moments, so in a clean handover two may say yes. Those
 * are asked again at once: two that both repeat it held the role at the same time, between the two rounds.
 */
export async function askCandidates(
  ask: AskCandidate,
  candidates: readonly Candidate[],
  timeoutMs: number,
  signal?: AbortSignal,
): Promise<RoleAnswer[]> {
  const claimants: Candidate[] = [];
  const rounds: RoleAnswer[][] = [];
  const first = await Promise.all(
    candidates.map(async (candidate) => {
      const answer = await ask(candidate, timeoutMs, signal);
      if (answer.holds && claimants.push(candidate) > 1)
        rounds.push(await Promise.all(claimants.map((one) => ask(one, timeoutMs, signal))));
      return answer;
    }),
  );
  rounds.sort((a, b) => b.length - a.length);
  const second = rounds.find((round) => round.filter(({ holds }) => holds).length > 1) ?? rounds[0] ?? [];
  return first.map((answer) => second.find(({ candidate }) => candidate === answer.candidate) ?? answer);
}

interface HolderContext {
  readonly world: World;
  readonly clock?: Clock | undefined;
  readonly signal?: AbortSignal | undefined;
  /** What this run has hit, and so may be silent. Any other silent candidate could be a second holder. */
  readonly hit?: readonly Target[] | undefined;
}

/** One round of answers, with the lookup's own timeout. @throws ExpectedError if its command can't be run */
export async function askAll(
  purpose: "role" | "health-check",
  lookup: RoleLookup,
  candidates: readonly Candidate[],
  { world, signal }: HolderContext,
): Promise<RoleAnswer[]> {
  const ask = await (await world.roles()).open(lookup, purpose);
  const timeoutMs = lookupTimeoutMs(lookup);
  return purpose === "role"
    ? askCandidates(ask, candidates, timeoutMs, signal)
    : Promise.all(candidates.map((one) => ask(one, timeoutMs, signal)));
}

/** @throws Refused with the answers of the members that fail */
export async function requireHealthy(
  name: string,
  lookup: RoleLookup,
  members: readonly Candidate[],
  context: HolderContext & { readonly clock: Clock },
): Promise<void> {
  if (members.length > maxCandidates && !lookup.label)
    throw new Refused([
      `healthChecks.${name}.among matches ${members.length} members, and at most ${maxCandidates} are asked; narrow it`,
    ]);
  for (let attempt = 1; ; attempt += 1) {
    const failing = (await askAll("health-check", lookup, members, context)).filter(({ holds }) => !holds);
    if (failing.length === 0) return;
    if (attempt === retry.attempts)
      throw new Refused([
        `health check ${name} fails before any fault: ${describeAnswers(failing)}; check the service, and healthChecks.${name} in the environment file`,
      ]);
    await context.clock.sleep(retry.pauseMs, context.signal);
  }
}

/**
 * The one holder of a role, and the candidates that said that they don't hold it.
 *
 * @throws NoSingleHolder with each candidate's answer; NothingSelected if there are no candidates
 */
export async function findHolder(
  who: Asker,
  role: string,
  candidates: readonly Candidate[],
  { world, clock, signal, hit = [] }: HolderContext,
): Promise<{ holder: Candidate; others: Candidate[]; port?: number | undefined }> {
  const lookup = requireLookup(who, role, world.environment);
  const among = `roleLookups.${role}.among ${describeSelect(lookup.among)} matches`;
  if (candidates.length === 0) throw nothingSelected(who, `${among} no ${lookup.among.namespace ? "pod" : "machine"}`);
  if (candidates.length > maxCandidates && !lookup.label && !lookup.broker)
    throw new Refused([
      problemOf(who, `${among} ${candidates.length} candidates, and at most ${maxCandidates} are asked; narrow it`),
    ]);
  for (let attempt = 1; ; attempt += 1) {
    const answers = await askAll("role", lookup, candidates, { world, signal });
    const saying = (holds?: boolean): Candidate[] =>
      answers.flatMap((one) => (one.holds === holds ? one.candidate : []));
    const holders = saying(true);
    const isComplete = saying(undefined).every((one) => wasHit(one, hit));
    if (holders.length === 1 && isComplete) {
      const { port } = answers.find(({ holds }) => holds)!;
      return { holder: holders[0]!, others: saying(false), ...(port !== undefined && { port }) };
    }
    if (holders.length > 1 || attempt === retry.attempts || lookup.label || !clock) {
      // All brokers have the same answer, which says what is wrong.
      if (lookup.broker && holders.length === 0) {
        const names = answers.map((one) => candidateName(one, answers));
        const reason = `the ${role} was not found among ${listed(names, 5)}: ${[...new Set(answers.map(({ says }) => says))].join("; ")} (roleLookups.${role} in the environment file)`;
        throw new NoSingleHolder([problemOf(who, reason)]);
      }
      const problem =
        holders.length > 1
          ? `${holders.length} candidates hold the role ${role}`
          : holders.length === 0
            ? `no candidate says that it holds the role ${role}`
            : `a candidate that can't be asked may hold the role ${role} too`;
      const reason = `${problem}: ${describeAnswers(answers)}; check the service, and roleLookups.${role} in the environment file`;
      throw new NoSingleHolder([problemOf(who, reason)]);
    }
    await clock.sleep(retry.pauseMs, signal);
  }
}

function describeAnswers(answers: readonly RoleAnswer[]): string {
  const verb = ({ holds }: RoleAnswer) => (holds === undefined ? "can't be asked" : holds ? "says yes" : "says no");
  return answers.map((one) => `${candidateName(one, answers)} ${verb(one)} (${one.says})`).join(", ");
}
