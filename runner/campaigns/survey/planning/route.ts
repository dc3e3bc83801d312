/** Which of the Ingresses and HTTPRoutes that lead to a Service its requests follow. */
import { credentialsAt, hasLogin, type Environment } from "../../../environment/index.ts";
import type { FoundService } from "../../../kinds/index.ts";
import { routeReachesPort } from "../../../kubernetes-model/index.ts";
import { isAuxiliaryName, type IngressRoute, type V1Service } from "../../../platform/index.ts";
import type { EndpointRoute } from "../result.ts";
import type { Platform } from "./read.ts";

type UsableRoute = IngressRoute & { readonly unusable?: undefined };

/** A route that leads to a port which the Service has, by that port's number. */
type PortRoute = IngressRoute & { readonly port: number };

/** Those that lead to a Service, best first. A headless one has no port of its own to ask. */
export function routesTo({ metadata, spec }: V1Service, { routes }: Pick<Platform, "routes">): PortRoute[] {
  const ports = spec?.clusterIP === "None" ? [] : (spec?.ports ?? []);
  return (routes.get(`${metadata?.namespace}/${metadata?.name}`) ?? [])
    .flatMap((route) => {
      const found = ports.find((one) => routeReachesPort(route.port, one));
      return found && !isAuxiliaryName(found.name ?? "") ? { ...route, port: found.port } : [];
    })
    .sort((a, b) => rankOf(a) - rankOf(b) || a.name.localeCompare(b.name));
}

/** Prefers a real host, no headers, which usually select a special case, and a path that is known to exist. */
function rankOf(route: IngressRoute): number {
  if (route.unusable) return 8;
  return 4 * Number(route.isWildcard) + 2 * Math.sign(Object.keys(route.headers).length) + Number(!route.isExact);
}

/**
 * @param routes those to this Service, best first
 * @returns the one to follow, if any, and what the row says about it
 */
export function chooseRoute(
  routes: readonly IngressRoute[],
  { host, port, protocol, mesh }: FoundService,
  { credentials }: Environment,
): { used?: UsableRoute; route?: EndpointRoute } {
  const best = routes.find((one) => one.port === port);
  if (!best) return {};
  const route = { kind: best.kind, name: best.name };
  if (best.unusable) return { route: { ...route, unused: best.unusable } };
  if (protocol === "grpc" || protocol === "https") return { route: { ...route, unused: "not-http" } };
  // Whoever can write a route must not decide where a login is sent.
  if (credentialsAt(`${host}:${port}`, credentials).some(([, login]) => hasLogin(login)))
    return { route: { ...route, unused: "login" } };
  // A mesh routes by the Host header.
  return { used: mesh ? { ...best, host: undefined } : best, route };
}
