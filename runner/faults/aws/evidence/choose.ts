/** Finds out, right before a fault, what will be able to show its effect. */
import { formatDuration } from "../../../../scenarios/duration.ts";
import { byName, messageOf, withDeadline, type Instance, type Target } from "../../../core/index.ts";
import type { PlanContext } from "../../../kinds/index.ts";
import { denialOfMachine } from "../../../undoing/index.ts";
import { inRanges } from "./address-ranges.ts";
import { fromPeer, fromRunner, type ConnectionsBaseline } from "./connections.ts";
import { surveyNodes, type NodesBaseline } from "./nodes.ts";
import type { Effect, Source, Survey, Verification } from "./source.ts";
import { surveyTargetHealth, type TargetHealthBaseline } from "./target-health.ts";

type Baseline = ConnectionsBaseline | TargetHealthBaseline | NodesBaseline;
type AnySource = Source<Baseline>;

export interface SourceEvidence {
  readonly by: "sources";
  readonly effect: Effect;
  /** The ids of the machines that at least one source can tell about. */
  readonly covered: readonly string[];
  readonly baselines: readonly Baseline[];
}

export interface Expected {
  readonly effect: Effect;
  /** From the drill. */
  readonly port?: number | undefined;
  /** For `split`: the ranges of the other zones. */
  readonly across?: readonly string[];
  /** The ids of machines that can't be judged by the others. */
  readonly required?: readonly string[];
  /** The ids of machines whose main address stays reachable. */
  readonly stillReachable?: readonly string[];
}

const surveyDeadlineMs = 12_000;
const kubeletPort = 10_250;
/** For an API to report what it saw, and for us to ask. */
const reportedWithinMs = 60_000;

/**
 * Prefers the most direct source that is sure to show the effect in time. Failing that, it keeps all that might, and
 * the plan is `unobservable` as well: if they show nothing, a probe still can.
 */
export async function chooseEvidence(
  targets: readonly Target[],
  expected: Expected,
  context: PlanContext,
): Promise<Verification<SourceEvidence>> {
  const { inventory, world, clock, signal, lastsMs } = context;
  const { effect, port, required = [] } = expected;
  const { reach } = world.environment;
  const survey = surveyOf(targets, expected, context);
  const found: AnySource[] = [];
  const failures: string[] = [];
  const attempt = async <T extends AnySource>(what: string, ask: (survey: Survey) => Promise<T | undefined>) => {
    try {
      const source = await (clock
        ? withDeadline(clock, surveyDeadlineMs, what, (deadline) => ask({ ...survey, signal: deadline }), signal)
        : ask(survey));
      if (source) found.push(source);
      return source;
    } catch (error) {
      signal?.throwIfAborted();
      return void failures.push(messageOf(error));
    }
  };
  const isSure = (source: AnySource | undefined): boolean =>
    (source?.showsWithinMs ?? Infinity) < lastsMs && required.every((id) => source?.covers.includes(id));
  const by = (...sources: AnySource[]): Verification<SourceEvidence> => ({
    evidence: {
      by: "sources",
      effect,
      covered: sources.flatMap(({ covers }) => covers),
      baselines: sources.map(({ baseline }) => baseline),
    },
    verifiedBy: sources.map(({ says }) => says).join(", or "),
    effectWithinMs:
      reportedWithinMs + Math.max(...sources.map(({ showsWithinMs = reportedWithinMs }) => showsWithinMs)),
  });

  // Private addresses may lead anywhere from outside the VPC, so firedrill itself only dials what it was told to.
  const sshPort = reach?.ssh && (reach.ssh.port ?? 22);
  const ownPort = port ?? sshPort;
  const direct = ownPort === undefined ? undefined : await attempt("connecting", (one) => fromRunner(one, ownPort));
  if (isSure(direct)) return by(direct!);

  const nodes = await attempt("Kubernetes", surveyNodes);
  const health = await attempt("the load balancers", (one) => surveyTargetHealth(one, inventory.groups));
  const hasPeers = reach !== undefined && !reach.local && effect !== "rebooted";
  const checked = health?.baseline.targets.flatMap(({ checkPort }) => checkPort ?? []) ?? [];
  const ports =
    port === undefined ? [...new Set([...(nodes ? [kubeletPort] : []), ...checked, sshPort ?? 22])] : [port];
  const peer = hasPeers ? await attempt("connecting from another machine", (one) => fromPeer(one, ports)) : undefined;
  const sure = [peer, nodes, health].find(isSure);
  if (sure) return by(sure);

  const slow = found.flatMap(({ says, showsWithinMs: ms = 0 }) =>
    ms < lastsMs ? [] : [`${says} can take ${formatDuration(ms)}, and the fault only lasts ${formatDuration(lastsMs)}`],
  );
  const unobservable = [
    `nothing ${found.length > 0 ? "is sure to" : "can"} show that the machines ${effect === "rebooted" ? "restart" : "are cut off"}`,
    ...slow,
    ...failures,
    ...advice(expected, reach !== undefined && !reach.local),
  ].join("; ");
  return { ...(found.length > 0 && by(...found)), unobservable };
}

function advice({ effect, port }: Expected, hasReach: boolean): string[] {
  const addReach = "add reach to the environment file";
  if (effect === "split" && !hasReach)
    return [`${addReach}, so that a machine in another zone can check, or use scope: all`];
  const ways = [
    ...(port === undefined ? ["give the fault a port that they listen on, such as port: 8080"] : []),
    ...(hasReach ? [] : [addReach]),
  ];
  return ways.length > 0 ? [ways.join(", or ")] : [];
}

function surveyOf(
  targets: readonly Target[],
  { effect, across, stillReachable = [] }: Expected,
  { inventory: { instances }, world, signal }: PlanContext,
): Survey {
  const byId = new Map(instances.map((one) => [one.id, one]));
  const hit = new Set(targets.map(({ id }) => id));
  const machines = [...hit].flatMap((id) => (stillReachable.includes(id) ? [] : (byId.get(id) ?? [])));
  const [groups, roles] = [
    new Set(machines.flatMap((one) => one.group ?? [])),
    new Set(machines.flatMap((one) => one.roles)),
  ];
  const likeness = ({ group = "", roles: own }: Instance): number =>
    Number(groups.has(group)) + Number(own.some((role) => roles.has(role))) + Number(own.length > 0);
  const others = instances
    .filter((one) => one.state === "running" && one.address !== undefined && !hit.has(one.id))
    .filter((one) => !one.isOutOfScope && denialOfMachine(world.environment, one) === undefined)
    .sort((a, b) => likeness(b) - likeness(a) || byName(a, b));
  return { effect, machines, others, isAcross: across ? inRanges(across) : () => true, world, signal };
}
