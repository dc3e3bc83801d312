/** Whether each Service still leads to pods that listen on its ports. */
import { servicePortId, targetPortOf, type Link, type LinkedObject } from "../../../../kubernetes-model/index.ts";
import { isAuxiliaryName } from "../../../../platform/index.ts";
import { identify } from "../../../risk.ts";
import { findIn, type Draft } from "../draft.ts";
import { blame } from "./blame.ts";
import { pairsWith, serviceIdOf, type Graph, type Pair } from "./graph.ts";

type Port = NonNullable<LinkedObject["service"]>["ports"][number];
const fields = /^spec\.selector|\.ports|template\.metadata\.labels/;

/** A monitoring system follows such a port wherever it goes, and no request fails without it. */
const isForMetrics = ({ name = "" }: Port, { name: own, service }: LinkedObject): boolean =>
  /\b(metrics|pprof|debug)\b/.test(name) ||
  (/-metrics(-service)?$/.test(own) && (service!.ports.length === 1 || isAuxiliaryName(name)));

/** Whether this Service, or this port of it, is for anything but monitoring. */
export function carriesTraffic(graph: Graph, address: string, portId?: string): boolean {
  const object = graph.objects.get(address);
  const ports = object?.service?.ports.filter((port) => portId === undefined || servicePortId(port) === portId) ?? [];
  const isRouted = ({ name, port }: Port): boolean =>
    graph.to(address, "routes").some(({ part }) => part === name || part === String(port));
  return ports.length === 0 || ports.some((port) => isRouted(port) || !isForMetrics(port, object!));
}

/** The links by which a workload gets requests. */
export function trafficTo(graph: Graph, workload: string): Link[] {
  return graph.to(workload, "selects").filter(({ from, part }) => carriesTraffic(graph, from, part));
}

export function checkServices(draft: Draft): void {
  for (const pair of pairsWith("service", draft.links)) {
    const { address, was, is } = pair;
    if (!was?.service || !carriesTraffic(draft.links.before, address)) continue;
    const known = draft.risks.length;
    for (const old of was.service.ports) {
      const id = servicePortId(old);
      if (!carriesTraffic(draft.links.before, address, id)) continue;
      const port = is.service!.ports.find((one) => servicePortId(one) === id);
      if (port) checkPort(pair, old, port, draft);
      else
        blame(draft, [address], fields).worse(
          identify("port-closed", `${is.namespace}/${is.name}`),
          `${address} no longer has port ${id}`,
          {
            leads: "Whatever still calls that port fails.",
            fix: "Keep the old port beside the new ones until its callers have moved.",
          },
        );
    }
    if (draft.risks.length === known) checkMembers(pair, draft);
  }
}

const isBatch = ({ target }: Link): boolean => ["Job", "CronJob", "Pod"].includes(target.kind);

function checkPort({ address, is }: Pair, oldPort: Port, port: Port, draft: Draft): void {
  const { before, after, renamed, changes } = draft.links;
  const linksIn = (graph: Graph) => graph.from(address, "selects").filter(({ part }) => part === servicePortId(port));
  const [old, now] = [linksIn(before), linksIn(after)];
  const target = port.targetPort || port.port;
  const isRetargeted = target !== (oldPort.targetPort || oldPort.port);
  if (isRetargeted && now.length === 0)
    blame(draft, [address], fields).unknown(`it is not known whether its pods listen on port ${target}`);
  for (const link of now) {
    const { to, targetPort, problem } = link;
    // A Job often has a new name in each release.
    const same = old.find((one) => one.to === (renamed.get(to) ?? to) || (isBatch(link) && isBatch(one)));
    const report = blame(draft, [address, to], fields);
    const workload = after.objects.get(to)!;
    if (!problem) {
      const running = before.objects.get(to)?.pods?.ports ?? [];
      const meanwhile = targetPortOf(port, running);
      if (isRetargeted && same && !same.problem && !running.some((one) => one.containerPort === meanwhile))
        draft
          .notesOn(changes.get(address)!)
          .disrupt("spec.ports", `sends requests to port ${target}, which the running pods lack`, {
            workload: serviceIdOf(workload),
            count: Infinity,
          });
      continue;
    }
    if (same?.problem && same.targetPort === targetPort) continue;
    // Pods that lack a named port get none of its requests.
    if (targetPort === undefined && !same && now.some((one) => !one.problem)) continue;
    const says = `${address} sends requests to port ${target} of ${to}, which declares no such port`;
    // A program may listen on a port without declaring it.
    const mayListen =
      old.every((one) => one.problem) || (same?.targetPort === targetPort && workload.pods!.ports.length === 0);
    if (targetPort !== undefined && mayListen) report.unknown(says);
    else
      report.worse(identify("wrong-port", `${is.namespace}/${is.name}`), says, {
        leads: `${now.every((one) => one.problem) ? "All" : "Some"} requests to its port ${port.port} fail.`,
        fix: "Make its selector and targetPort fit the pods that serve it. If these do listen there, declare the containerPort.",
      });
  }
}

function checkMembers({ address, was, is }: Pair, draft: Draft): void {
  const { before, after, renamed } = draft.links;
  const membersIn = (graph: Graph): string[] => [
    ...new Set(
      graph
        .from(address, "selects")
        .filter((link) => !isBatch(link) && (!link.problem || link.targetPort !== undefined))
        .map(({ to }) => to),
    ),
  ];
  const programIn = (graph: Graph, one: string) => graph.objects.get(one)!.pods!.containers[0]?.program ?? one;
  const [old, now] = [membersIn(before), membersIn(after)];
  if (old.length === 0 && !findIn(draft.before.services, is)?.ready) return;
  const gained = now.filter((one) => !old.includes(renamed.get(one) ?? one));
  for (const one of gained)
    if (was!.service!.ports.length === 0 || !old.some((other) => programIn(before, other) === programIn(after, one)))
      blame(draft, [address, one], fields).unknown(
        `${address} starts to send requests to ${one}, which may not serve them`,
      );
  for (const one of old.filter((member) => after.objects.has(member))) {
    const report = blame(draft, [address, one], fields);
    const [had, has] = [before, after].map(({ objects }) => objects.get(one)!.pods?.ports ?? []);
    const didServe = before.from(address, "selects").some(({ to, problem }) => to === one && !problem);
    if (!now.includes(one)) {
      // With none left, the forecast itself finds that it has no address.
      if (didServe && now.length > 0 && !gained.some((other) => !before.objects.has(other)))
        report.unknown(`${address} no longer selects ${one}, whose requests go to other pods`);
    } else if (
      was!.service!.ports.length === 0 &&
      had!.some(
        ({ name, containerPort }) =>
          !has!.some((own) => own.containerPort === containerPort && (!name || own.name === name)),
      )
    )
      report.unknown(`a port is removed, renamed or renumbered, and callers of ${address} may still use it`);
  }
}
