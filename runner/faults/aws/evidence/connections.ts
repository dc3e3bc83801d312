/** A port that was open from the other side of the cut, and now times out while other machines answer. */
import { listed, matchesPatterns, shortName, type Instance } from "../../../core/index.ts";
import { knockingScript, knockResults, type MachineRef, type TcpResult } from "../../../platform/index.ts";
import { refOfMachine } from "../../undo-records.ts";
import type { ReadContext, Reading, Source, Survey } from "./source.ts";

interface Endpoint {
  readonly id: string;
  readonly name: string;
  readonly host: string;
  readonly port: number;
}

export interface ConnectionsBaseline {
  readonly source: "connections";
  /** The machine that connects; absent if firedrill itself does. */
  readonly from?: MachineRef | undefined;
  readonly targets: readonly Endpoint[];
  /** Machines that aren't hit. If they are silent too, it is the observer that has lost its network. */
  readonly controls: readonly Endpoint[];
}

const timeoutMs = 1_000;
const maxControls = 3;
/** The script tries 32 connections at a time. */
const maxFromPeer = { machines: 7, ports: 3 };

/** @throws Error with the reason, if this can't show the effect */
export async function fromRunner(survey: Survey, port: number): Promise<Source<ConnectionsBaseline>> {
  const host = survey.machines[0]?.address;
  if (host !== undefined && !survey.isAcross(await (await survey.world.tcp()).sourceAddress(host, port)))
    throw new Error("firedrill doesn't run in another zone of the VPC, so its own connections aren't cut");
  const source = await surveyFrom(undefined, survey, [port]);
  if (source.baseline.controls.length === 0)
    throw new Error(`no other machine answers on port ${port}, so silence could be firedrill's own network failing`);
  return { ...source, showsWithinMs: 2 * timeoutMs };
}

/** @throws Error with the reason, if this can't show the effect */
export async function fromPeer(survey: Survey, ports: readonly number[]): Promise<Source<ConnectionsBaseline>> {
  const { others, machines, world } = survey;
  const optIn = world.environment.optIn?.tags ?? {};
  const peers = others.filter(({ address, tags }) => survey.isAcross(address!) && matchesPatterns(tags, optIn));
  if (peers.length === 0) throw new Error("there is no machine on the other side that firedrill may connect from");
  const sample = { ...survey, machines: machines.slice(0, maxFromPeer.machines) };
  const attempt = (peer: Instance) => surveyFrom(refOfMachine(peer), sample, ports.slice(0, maxFromPeer.ports));
  // Security groups often admit another tier, but not a machine's own.
  const second = peers.find(({ group }) => group !== peers[0]!.group) ?? peers[1];
  const source = await attempt(peers[0]!).catch((error: unknown) => {
    if (!second || survey.signal?.aborted) throw error;
    return attempt(second);
  });
  return { ...source, showsWithinMs: 5_000 };
}

async function surveyFrom(
  from: ConnectionsBaseline["from"],
  survey: Survey,
  ports: readonly number[],
): Promise<Source<ConnectionsBaseline>> {
  const endpointsOf = (machines: readonly Instance[]): Endpoint[] =>
    machines.flatMap(({ id, name, address: host }) => (host ? ports.map((port) => ({ id, name, host, port })) : []));
  const hit = endpointsOf(survey.machines);
  const spared = endpointsOf(survey.others.filter(({ id }) => id !== from?.id).slice(0, maxControls));
  const results = await dial(from, [...hit, ...spared], survey);
  const onePerMachine = (all: Endpoint[]) => [...Map.groupBy(all, ({ id }) => id).values()].map(([first]) => first!);
  const targets = onePerMachine(hit.filter((one) => results.get(one) === "open"));
  if (targets.length === 0)
    throw new Error(`${observer(from)} can't connect to these machines on port ${ports.join(" or ")}`);
  const controls = onePerMachine(spared.filter((one) => isAnswer(results.get(one))));
  return {
    baseline: { source: "connections", ...(from && { from }), targets, controls },
    covers: targets.map(({ id }) => id),
    says: `connecting from ${observer(from)} to port ${listed([...new Set(targets.map(({ port }) => String(port)))])}`,
  };
}

/** @throws when the observer can't be reached, or reaches nothing */
export async function readConnections(
  { from, targets, controls }: ConnectionsBaseline,
  context: ReadContext,
): Promise<Reading[]> {
  const round = async (some: readonly Endpoint[]) => {
    const results = await dial(from, [...some, ...controls], context);
    if (controls.length > 0 && ![...results.values()].some(isAnswer))
      throw new Error(`${observer(from)} can't reach the machines that were not hit either`);
    return results;
  };
  const first = await round(targets);
  // A packet may get lost. The script waits long enough for it to be sent again.
  const again = from ? [] : targets.filter((one) => first.get(one) === "timeout");
  const results = new Map([...first, ...(again.length > 0 ? await round(again) : [])]);
  return targets.map((target) => {
    const result = results.get(target)!;
    const where = `${observer(from)} on port ${target.port}`;
    const { isHit, says } = {
      open: { isHit: false, says: `still answers ${where}` },
      timeout: { isHit: true, says: `no longer answers ${where}` },
      refused: { isHit: context.effect === "rebooted", says: `refuses connections from ${where}` },
      error: { isHit: undefined, says: `can't be reached from ${where}` },
    }[result];
    return { id: target.id, isHit, isUp: result === "open", says };
  });
}

const isAnswer = (result: TcpResult | undefined): boolean => result === "open" || result === "refused";

/** Machines of a group share a name. */
const observer = (from: MachineRef | undefined): string =>
  from ? `${shortName(from.name)} (${from.id})` : "firedrill";

async function dial(
  from: MachineRef | undefined,
  endpoints: readonly Endpoint[],
  { world, signal }: Pick<Survey, "world" | "signal">,
): Promise<Map<Endpoint, TcpResult>> {
  const results = from
    ? knockResults((await (await world.machines()).run(from, knockingScript(endpoints), { signal })).output, endpoints)
    : await Promise.all(
        endpoints.map(async ({ host, port }) => (await world.tcp()).dial(host, port, timeoutMs, signal)),
      );
  return new Map(endpoints.map((one, index) => [one, results[index]!]));
}
