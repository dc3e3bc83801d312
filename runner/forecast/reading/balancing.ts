import { fewAtOnce } from "../../core/index.ts";
import type { LoadBalancingClient, RegisteredTarget, TargetGroup, World } from "../../platform/index.ts";
import type { SeenTargetGroup } from "../snapshot.ts";
import type { Attempt } from "./cluster.ts";
import type { Finder } from "./whereabouts.ts";

const askedAtOnce = 8;
const crossZone = "load_balancing.cross_zone.enabled";

/** A target group whose targets have not been located yet. */
export interface Balanced extends Omit<SeenTargetGroup, "targets"> {
  readonly targetType: string;
  readonly targets?: readonly RegisteredTarget[];
}

/**
 * Reads the target groups that load balancers send to. Lambda targets have no machines, and a load balancer behind
 * another has its own target groups, so both are left out.
 */
export async function readBalancing(
  world: World,
  attempt: Attempt,
  signal: AbortSignal | undefined,
): Promise<Balanced[]> {
  if (!world.environment.aws) return [];
  const ask = <T>(read: (client: LoadBalancingClient) => Promise<T>, otherwise: T): Promise<T> =>
    attempt("balancers", async () => read(await world.loadBalancing()), otherwise);
  const groups = (await ask((client) => client.targetGroups(signal), [])).filter(
    ({ targetType, balancers }) => balancers.length > 0 && (targetType === "instance" || targetType === "ip"),
  );
  if (groups.length === 0) return [];
  const [balancers, targets, crossing] = await Promise.all([
    ask((client) => client.balancers(signal), []),
    ask(
      (client) => ofEach(groups, ({ arn }) => client.targets(arn, signal)),
      new Map<TargetGroup, RegisteredTarget[]>(),
    ),
    ask((client) => ofEach(groups, (group) => crossesZones(group, client, signal)), new Map<TargetGroup, boolean>()),
  ]);
  const byArn = new Map(balancers.map((balancer) => [balancer.arn, balancer]));
  return groups.map((group) => {
    const own = group.balancers.flatMap((arn) => byArn.get(arn) ?? []);
    const [registered, crosses] = [targets.get(group), crossing.get(group)];
    return {
      name: group.name,
      targetType: group.targetType,
      balancers: own.map(({ name }) => name),
      zones: [...new Set(own.flatMap(({ zones }) => zones))].sort(),
      ...(crosses === undefined ? {} : { crossZone: crosses }),
      ...(registered === undefined ? {} : { targets: registered }),
    };
  });
}

async function ofEach<T extends object, Answer>(
  all: readonly T[],
  ask: (one: T) => Promise<Answer>,
): Promise<Map<T, Answer>> {
  const answers = new Map<T, Answer>();
  const [failure] = await fewAtOnce(all, askedAtOnce, async (one) => void answers.set(one, await ask(one)));
  if (failure !== undefined) throw failure instanceof Error ? failure : new Error(String(failure));
  return answers;
}

/** The target group decides, or defers to its load balancer; an Application Load Balancer always sends across zones. */
async function crossesZones(
  { arn, balancers: [balancer = ""] }: TargetGroup,
  client: LoadBalancingClient,
  signal: AbortSignal | undefined,
): Promise<boolean> {
  const own = (await client.attributes(arn, signal)).get(crossZone);
  if (own === "true" || own === "false") return own === "true";
  return (
    balancer.includes(":loadbalancer/app/") || (await client.attributes(balancer, signal)).get(crossZone) === "true"
  );
}

/** The same, with the place of each target. */
export function placed(groups: readonly Balanced[], find: Finder): SeenTargetGroup[] {
  return groups.map(({ targetType, targets, ...group }) => ({
    ...group,
    ...(targets && {
      // Draining targets no longer count.
      targets: targets
        .filter(({ state }) => state !== "draining")
        .map(({ id, state, zone }) => {
          const found = targetType === "instance" ? { on: id } : find([id]);
          const pod = found && "pod" in found ? found.pod : undefined;
          return {
            id,
            state,
            ...(found ? { on: found.on } : {}),
            ...(zone === undefined || zone === "all" ? {} : { zone }),
            ...(pod ? { workload: `${pod.namespace}/${pod.workload ?? `pod/${pod.name}`}` } : {}),
          };
        }),
    }),
  }));
}
