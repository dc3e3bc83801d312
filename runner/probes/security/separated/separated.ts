import type { z } from "zod";
import type { Select } from "../../../../scenarios/select.ts";
import { ExpectedError, messageOf, type Answer, type Instance } from "../../../core/index.ts";
import { outOfReachSchema } from "../../../environment/index.ts";
import {
  clusterRules,
  defineProbe,
  describeSelect,
  inNamespaces,
  selectsPods,
  type Permissions,
  type ProbeContext,
} from "../../../kinds/index.ts";
import { knockedIn, knockingScript, type FarEnd, type Knocked } from "../../../platform/index.ts";
import { farSide, nearSide, PlaceChoice, type Neighbour, type Place } from "./walls.ts";

type Spec = z.output<typeof outOfReachSchema>;

/** Any more would be a port scan. */
const mostConnections = 256;
/** AWS is polled every second. If its data is older than this, there may be machines that we haven't tried. */
const staleMs = 15_000;

const workloads = ["deployments", "statefulsets", "daemonsets", "replicasets"];
const podRules = [...clusterRules, inNamespaces("", ["pods"], ["list"]), inNamespaces("apps", workloads, ["list"])];

export default defineProbe<Spec>({
  summary: "checks that one part of the platform can't reach another",
  description:
    "It tries to connect to what must be out of reach, over IPv4 and IPv6. By default, one selected machine or pod in each zone makes these attempts. With `pick: all`, every one of them does. A connection that is refused or times out is good. From a pod in a mesh, the result is unknown instead of good, because the pod's connections go through the mesh's proxy. A successful connection is a breach. The verdict then reports the breach first, and the drill can't pass.",
  notes: [
    "Each address of a name in `hosts` is tried. The result is unknown if the name doesn't resolve. firedrill resolves names with `getent` on the machine or pod that connects. Without that program, a timeout could be a DNS failure, so its result is unknown too.",
    "It tries 32 pairs of host and port at a time, for up to 3s each. The default `timeout` is thus enough for 96 pairs that don't answer. Raise it if you have more.",
  ],
  example: { select: { role: "web" }, to: { role: "vault" }, ports: [22, 5432] },
  schema: outOfReachSchema,
  polls: ({ select = {}, to }) => ({ instances: to ? [select, to] : [select] }),
  involves: ({ select = {}, to, hosts }) => [select, ...(to ? [to] : []), ...(hosts ? [{}] : [])],
  selects: ["role", "zone", "notZone", "tags", "names", "namespace", "labels", "owner", "pick"],
  permissions: { iam: ["ec2:DescribeInstances"], eitherPlatform: true },
  traits: {
    wording: {
      failed: "connections got through",
      still: "connections still got through",
      fine: "no forbidden connection got through",
    },
    isSecurityCheck: true,
    detectsBreaches: true,
  },
  requirements({ select = {}, to }) {
    const fromPods = selectsPods(select);
    const toPods = to !== undefined && selectsPods(to);
    const tries: Permissions = { iam: [], rbac: [...podRules, inNamespaces("", ["pods/exec"], ["create", "get"])] };
    return {
      needs: [...(fromPods || toPods ? (["kubernetes"] as const) : []), ...(fromPods ? [] : (["reach"] as const))],
      ...(fromPods && { permissions: tries }),
      ...(toPods && { elsewhere: { namespace: to.namespace, permissions: { iam: [], rbac: podRules } } }),
    };
  },
  sideEffect: () => "runs a script on machines or in pods",
  defaults: { everyMs: 4_000, timeoutMs: 10_000 },

  async preflight(spec, { name, world, inventory: { instances } }) {
    await requireSides(spec, { name, world, instances });
  },

  async open(spec, context) {
    const { name, platform, clock, world, hit } = context;
    const { select = {}, to, hosts = [] } = spec;
    const ports = [spec.ports].flat();
    if (!selectsPods(select)) await world.machines();
    const behind = await requireSides(spec, { name, world, instances: platform?.latest()?.instances ?? [] });
    const choice = new PlaceChoice(select.pick === "all");
    /**
     * Killed machines are still tried at their old addresses until those are reused: that is where a hole would lead.
     */
    const last = new Map(behind.map((one) => [one.id, one]));

    const neighbours = async (instances: readonly Instance[], signal: AbortSignal): Promise<Neighbour[]> => {
      const now = to ? await farSide(to, { world, instances, signal }) : [];
      for (const one of now) last.set(one.id, one);
      const killed = new Set(hit().flatMap(({ id, survives }) => (survives ? [] : [id])));
      const taken = new Set([
        ...now.flatMap((one) => one.hosts),
        ...instances.flatMap(({ state, address }) =>
          address !== undefined && state !== "terminated" ? [address] : [],
        ),
      ]);
      const gone = [...last.values()].filter(
        ({ id, hosts: own }) =>
          killed.has(id) && !now.some((one) => one.id === id) && !own.some((host) => taken.has(host)),
      );
      return [...now, ...gone, ...hosts.map((host) => ({ id: host, name: host, hosts: [host] }))];
    };

    const ask = async (signal: AbortSignal): Promise<Answer> => {
      const view = platform?.latest();
      const { instances = [] } = view ?? {};
      const [places, others] = await Promise.all([
        nearSide(select, { world, instances, signal }),
        neighbours(instances, signal),
      ]);
      const ends = endsOf(others, ports);
      const chosen = choice.choose(
        places.filter(({ id }) => !others.some((one) => one.id === id)),
        hit(),
      );
      if (ends.length === 0) return { value: "unknown", why: `nothing matches ${describeSelect(to)}` };
      if (ends.length > mostConnections)
        return { value: "unknown", why: `more than ${mostConnections} connections would have to be tried` };
      if (chosen.length === 0) return { value: "unknown", why: "there is nothing to connect from" };
      const doubt = await firstBreach(chosen, ends, { signal, choice });
      if (typeof doubt === "object") return doubt;
      const isStale = view !== undefined && clock.now() - view.seenMs > staleMs;
      const why = doubt ?? (isStale ? "the list of machines from AWS is out of date" : undefined);
      return why === undefined ? { value: "good" } : { value: "unknown", why };
    };
    return {
      // Only a breach is bad.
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

/**
 * Tries every end from every place. A breach is reported at once, as another place may never answer. @returns the
 * breach, or why the result is unknown
 */
async function firstBreach(
  places: readonly Place[],
  ends: readonly FarEnd[],
  { signal, choice }: { readonly signal: AbortSignal; readonly choice: PlaceChoice },
): Promise<Answer | string | undefined> {
  const { promise: breach, resolve } = Promise.withResolvers<Answer>();
  const doubts = places.map(async (place): Promise<string | undefined> => {
    let knocked: Knocked;
    try {
      knocked = knockedIn(await place.run(knockingScript(ends, place.isMeshed), signal), ends);
    } catch (error) {
      return choice.failed(place, error);
    }
    const [first] = knocked.open;
    const far = first && (first.host === first.name ? first.name : `${first.name} (${first.host})`);
    if (first)
      resolve({
        value: "bad",
        why: `${place.name} reached ${far} on port ${first.port}`,
        detail: { from: place.name, to: first.name, address: first.host, port: first.port },
      });
    return knocked.doubt && `from ${place.name}: ${knocked.doubt}`;
  });
  const all = Promise.all(doubts).then((found) => found.find((why) => why !== undefined));
  // If a breach and the last unknown result arrive together, the breach wins.
  return Promise.race([breach, all]);
}

function endsOf(neighbours: readonly Neighbour[], ports: readonly number[]): FarEnd[] {
  return neighbours.flatMap(({ name, hosts }) =>
    hosts.flatMap((host) => ports.map((one) => ({ name, host, port: one }))),
  );
}

/** Returns everything behind the wall. */
async function requireSides(
  { select = {}, to, hosts = [], ports }: Spec & { readonly select?: Select | undefined },
  { name, world, instances }: Pick<ProbeContext, "name" | "world"> & { readonly instances: readonly Instance[] },
): Promise<Neighbour[]> {
  const refuse = (why: string): never => {
    throw ExpectedError.ofProbe(name, why);
  };
  if (to === undefined && hosts.length === 0)
    refuse("say what must be out of reach: give to, such as { role: vault }, or hosts");
  if (select.pick !== undefined && select.pick !== "all" && select.pick !== "one-per-zone")
    refuse(`pick is ${select.pick}; give all, or one-per-zone (the default)`);
  const behind = to ? await farSide(to, { world, instances }) : [];
  if (to && behind.length === 0) refuse(`to ${describeSelect(to)} matches nothing`);
  const places = (await nearSide(select, { world, instances })).filter(
    ({ id }) => !behind.some((one) => one.id === id),
  );
  if (places.length === 0) refuse(`${describeSelect(select)} matches nothing to connect from`);
  const tries = endsOf(behind, [ports].flat()).length + hosts.length * [ports].flat().length;
  if (tries > mostConnections)
    refuse(
      `${tries} connections would be tried from each place, but the maximum is ${mostConnections}; list fewer ports, or select fewer targets in to`,
    );
  return behind;
}
