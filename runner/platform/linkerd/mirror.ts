/** A relay hides its callers' identities, so it has to admit the same callers as the port behind it. Pure. */
import { isDeepStrictEqual } from "node:util";
import type { Labels } from "../../core/index.ts";
import { includesIdentity, type Authorization, type Inbound } from "./authorization.ts";
import { newServer } from "./denials.ts";
import { isKind, referenceTo, titleOf, type PolicyObject } from "./policies.ts";
import { matchesOf } from "./route-matching.ts";

type Route = Inbound["routes"][number];

function includes(all: readonly Authorization[], { identity, networks }: Authorization): boolean {
  return all.some(
    (one) => includesIdentity(one.identity, identity) && (!one.networks || isDeepStrictEqual(one.networks, networks)),
  );
}

/** Whether these clients may send any request that has a route. */
export function admitsEverywhere({ authorizations, routes }: Inbound, clients: Authorization): boolean {
  return (
    includes(authorizations, clients) ||
    (routes.length > 0 && routes.every((route) => includes(route.authorizations, clients)))
  );
}

function sameRoute({ routes }: Inbound, route: Route): Route | undefined {
  const scopeOf = ({ object }: Route) => [object.spec.hostnames ?? [], matchesOf(object)];
  return routes.find((other) => isDeepStrictEqual(scopeOf(other), scopeOf(route)));
}

/** Of routes with the same matches, only the oldest gets requests. */
const usedRoutes = (inbound: Inbound): Route[] => inbound.routes.filter((one) => sameRoute(inbound, one) === one);

/** What one port admits and the other doesn't. @param anybody stands for an authorization that asks for no identity */
function beyond(one: Inbound, other: Inbound, anybody?: string): Authorization[] {
  const lacking = (all: readonly Authorization[], route?: Route) =>
    all
      .map((clients) => ({ ...clients, identity: clients.identity ?? anybody }))
      .filter((clients) => !admitsEverywhere(other, clients) && !includes(route?.authorizations ?? [], clients));
  return [
    ...lacking(one.authorizations),
    ...usedRoutes(one).flatMap((route) => lacking(route.authorizations, sameRoute(other, route))),
  ];
}

/** @returns whether the relay lacks something, and the titles of the objects that it must not have */
export function compareInbound(relay: Inbound, upstream: Inbound): { isLacking: boolean; excess: string[] } {
  const excess = [
    ...beyond(relay, upstream).flatMap(({ source }) => source ?? []),
    ...relay.routes.flatMap((route) => (sameRoute(upstream, route) ? [] : route.object)),
  ];
  // The requests of a missing route would take another, with other authorizations.
  const lacksRoute = relay.routes.length > 0 && upstream.routes.some((route) => !sameRoute(relay, route));
  // Only callers in the mesh are sent to a relay.
  return {
    isLacking: lacksRoute || beyond(upstream, relay, "*").length > 0,
    excess: [...new Set(excess.map(titleOf))],
  };
}

/** A Server for the relay's port, with copies of the upstream's routes and authorizations. */
export function mirrorOf(
  upstream: Inbound,
  { name, namespace, labels, port }: { name: string; namespace: string; labels: Labels; port: number },
): PolicyObject[] {
  const plain = newServer({ name, namespace }, labels, port);
  const server = {
    ...plain,
    apiVersion: (upstream.server ?? plain).apiVersion,
    spec: { ...plain.spec, ...(upstream.policy !== "deny" && { accessPolicy: upstream.policy }) },
  };
  const copy = ({ apiVersion, kind, metadata }: PolicyObject, spec: PolicyObject["spec"]): PolicyObject => ({
    apiVersion,
    kind,
    metadata: { name: `${name}-${metadata.name}`, namespace },
    spec,
  });
  const copiesFor = (target: PolicyObject, authorizations: readonly Authorization[]) =>
    [...new Set(authorizations.flatMap(({ source }) => source ?? []))].flatMap((source) => {
      const { spec } = source;
      if (spec.server) return copy(source, { ...spec, server: { name } });
      // One for the whole namespace covers the new Server too.
      return spec.targetRef && !isKind(spec.targetRef, "Namespace")
        ? copy(source, { ...spec, targetRef: referenceTo(target) })
        : [];
    });
  const routes = usedRoutes(upstream).flatMap(({ object, authorizations }) => {
    // Without its filters, which would apply twice.
    const rules = (object.spec.rules ?? [{}]).map(({ matches }) => ({ ...(matches && { matches }) }));
    const route = copy(object, { ...object.spec, parentRefs: [referenceTo(server)], rules });
    return [route, ...copiesFor(route, authorizations)];
  });
  return [server, ...copiesFor(server, upstream.authorizations), ...routes];
}
