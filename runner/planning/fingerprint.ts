import { asTracked, type Scenario } from "../../scenarios/schema.ts";
import { hashOf, type Plan, type PlannedFault } from "../core/index.ts";
import { commandDigest, platformIdentity, type Environment } from "../environment/index.ts";
import type { Identity } from "../platform/index.ts";

export interface Fingerprinted {
  readonly scenario: Scenario;
  readonly environment: Environment;
  readonly identity: Identity;
  readonly plan: Plan;
  readonly seed: number;
}

/**
 * Identifies what a drill would hit and how: the resolved drill, the platform's identity, the environment file, and
 * each fault's targets and originals. It starts with the seed, so that the same targets can be drawn again. Never
 * shorten it: finding two drills with the same 64 bits takes only 2^32 tries.
 *
 * @returns `<seed>-<SHA-256>`
 */
export function fingerprint({ scenario, environment, identity, plan, seed }: Fingerprinted): string {
  return `${seed}-${hashOf([whatItDoes(scenario), platformIdentity(environment), whatItSays(environment), environment.watchdog ?? null, identity, plan.zones, plan.faults.map(essence), ...(plan.responses ? [plan.responses.map(essence)] : [])])}`;
}

/**
 * Identifies a resolved drill on one platform, whatever targets it draws. Its selections and limits are included.
 *
 * @returns `<name>-<SHA-256>`
 */
export function drillFingerprint(scenario: Scenario, environment: Environment): string {
  return `${scenario.name}-${hashOf([whatItDoes(scenario), platformIdentity(environment), whatItSays(environment)])}`;
}

/** Without the descriptive text. */
function whatItDoes({ title: _title, why: _why, failsWhen: _tests, ...drill }: Scenario): unknown {
  return { ...drill, slos: drill.slos.map(asTracked) };
}

/**
 * Everything in an environment that affects what a run does, including keys added later. Excludes what may differ
 * between two people who mean the same: how they log in, where their files are, and who is notified. Clusters and
 * accounts are identified by id. The watchdog counts only for a plan: a schedule generated for a cluster adds one, and
 * must keep its drills' approvals.
 */
function whatItSays(environment: Environment): unknown {
  const { aws, etcd, kubernetes, events, prometheus, reach, traffic, commands = {} } = environment;
  return {
    ...without(
      environment,
      "requireApproval",
      "signingKey",
      "lock",
      "watchdog",
      "notify",
      "reportUrl",
      "opentelemetry",
    ),
    aws: without(aws, "profile", "credentials", "passRoles", "policy"),
    etcd: without(etcd, "endpoints", "tls", "username", "password"),
    kubernetes: without(kubernetes, "kubeconfig", "context", "auditLog"),
    events: { ...events, nats: events?.nats?.servers, kafka: events?.kafka?.brokers },
    prometheus: prometheus?.url,
    reach: { ...reach, ssh: without(reach?.ssh, "user", "config") },
    traffic: without(traffic, "ca"),
    commands: Object.fromEntries(Object.entries(commands).map(([name, command]) => [name, commandDigest(command)])),
  };
}

function without<T extends object>(part: T | undefined, ...keys: readonly (keyof T)[]): object | undefined {
  return part && Object.fromEntries(Object.entries(part).filter(([key]) => !keys.includes(key as keyof T)));
}

/** The seed of a fingerprint; undefined if the text isn't one. */
export function seedOf(print: string): number | undefined {
  const seed = Number(/^(\d{1,10})-[0-9a-f]{64}$/.exec(print)?.[1]);
  return Number.isInteger(seed) && seed < 2 ** 32 ? seed : undefined;
}

/** Whether a replanned fault is unchanged: the same targets, settings and originals. */
export function isSameFault(one: PlannedFault, other: PlannedFault): boolean {
  return hashOf(essence(one)) === hashOf(essence(other));
}

/**
 * Only the identity of targets counts. Their other details, such as who leads or a pod's node, may change at any time.
 */
function essence({ id, kind, targets, undo, settings }: PlannedFault): unknown {
  return [
    id,
    kind,
    targets.map((target) => [target.kind, target.id, target.name, target.namespace].join(" ")).sort(),
    undo,
    settings ?? null,
  ];
}
