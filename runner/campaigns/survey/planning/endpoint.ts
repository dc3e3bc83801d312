/** What can honestly be measured of a workload, decided by the code that aims the probe of each run. */
import { valueOf } from "../../../../scenarios/parameters.ts";
import { parseHeaders } from "../../../../scenarios/traffic.ts";
import { ExpectedError, formatWorkloadId, parseRef, type Pod } from "../../../core/index.ts";
import { findService, httpService, servicesOfWorkload, type Backends } from "../../../kinds/index.ts";
import { matchesHost } from "../../../planning/index.ts";
import { isAuxiliaryName, resources, type ObjectRef } from "../../../platform/index.ts";
import type { SurveyService, WorkloadService } from "../result.ts";
import type { Platform } from "./read.ts";
import { chooseRoute, routesTo } from "./route.ts";
import type { Settings } from "./settings.ts";

export interface Measurement extends Pick<WorkloadService, "measures" | "noRequests" | "endpoint"> {
  /** The pods behind its Service, which may include those of other workloads. */
  readonly serving?: readonly Pod[];
  /** The container that answers the requests, unless it could be any of several. */
  readonly container?: string | undefined;
  /** Why requests may never go to the pod that is hit. */
  readonly partial?: string | undefined;
  /** A setting names something that isn't there. */
  readonly problem?: string;
}

const without = (noRequests: NonNullable<Measurement["noRequests"]>): Measurement => ({
  measures: "replicas",
  noRequests,
});

/** @param backends the Services that lead to this workload, with all their pods */
export async function measurementOf(
  workload: string,
  backends: Backends<Pod>,
  settings: Settings,
  platform: Platform,
): Promise<Measurement> {
  const { environment, services, samples } = platform;
  const { namespace } = backends;
  const { port, method } = settings;
  const names = servicesOfWorkload(workload, backends);
  const routesOf = (service: string) => routesTo(services.get(`${namespace}/${service}`) ?? {}, platform);
  // Users arrive where a route leads, but a path that was set is meant for the usual Service and port.
  const routedPort = (service: string): number | undefined =>
    settings.path === undefined ? routesOf(service).find(({ unusable }) => !unusable)?.port : undefined;
  const isRouted = (service: string): boolean => !isAuxiliaryName(service) && routedPort(service) !== undefined;
  const name = settings.service ?? (port === undefined ? names.find(isRouted) : undefined) ?? names[0];
  if (name === undefined || name === "none") return without("no-service");
  if (!names.includes(name))
    return { ...without("no-service"), problem: `no Service ${name} selects the pods of ${workload}` };

  const find = async <T>({ resource }: ObjectRef) =>
    (resource === resources.pods
      ? samples.get(formatWorkloadId(namespace, workload))
      : services.get(`${namespace}/${name}`)) as T;
  try {
    const ref = { namespace, name, port: port === undefined ? routedPort(name) : (valueOf(port) as string | number) };
    const found = await findService(ref, backends, { find }, httpService.prefers);
    if ((settings.service ?? port) === undefined) {
      // A failed scrape is no outage.
      if ((found.isAuxiliary || isAuxiliaryName(name)) && !isAuxiliaryName(parseRef(workload).name))
        return without("no-service");
      // Its clients choose pods themselves, so requests would only measure a DNS cache.
      if (found.isHeadless) return without("headless");
    }
    if (!environment.traffic?.hosts.some((pattern) => matchesHost(`${found.host}:${found.port}`, pattern)))
      return without("not-allowed");

    const { used, route } = chooseRoute(routesOf(name), found, environment);
    const path = settings.path ?? used?.path;
    const headers = {
      ...(settings.path === undefined && used?.headers),
      ...(used?.host && { host: used.host }),
      ...headersOf(settings),
    };
    // Not a kind: the protocol to try first.
    const { spec } = httpService.aim({ kind: "http", tcpFallback: true, path }, found, environment);
    const protocol = spec.kind as "http" | "grpc" | "tcp";
    const isHealthCheck = !settings.path && found.readiness && (path === undefined || path === found.readiness.path);
    const slices = backends.slices.filter(({ service }) => service === name);
    const uids = new Set(slices.flatMap(({ endpoints }) => endpoints.map(({ podUid }) => podUid)));
    const leavesOut = backends.pods.some((pod) => pod.workload === workload && pod.ready && !uids.has(pod.uid));
    const limitedBy = found.pinnedBy ?? (leavesOut ? "selector" : undefined);
    return {
      ...(protocol === "tcp" ? { measures: "connections", noRequests: "not-http" } : { measures: "requests" }),
      endpoint: {
        service: name,
        port: found.port,
        protocol,
        ...(protocol === "http" && { path: path ?? found.readiness?.path ?? "/" }),
        ...(protocol !== "tcp" && isHealthCheck && { isHealthCheck }),
        ...(protocol === "http" && method && { method }),
        ...(protocol === "http" && Object.keys(headers).length > 0 && { headers }),
        ...(route && { route }),
      },
      // A guessed path is no place for a write.
      ...(method && !settings.path && { problem: `method is ${method}, but no path is set; set path as well` }),
      container: found.container,
      serving: backends.pods.filter(({ uid, ready }) => ready && uids.has(uid)),
      partial:
        limitedBy &&
        `requests may never go to the pod that is hit, because of the ${limitedBy} of Service ${name}; set service to another one, or to none`,
    };
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    // It has no such TCP port, or a mesh would accept the connections in its place.
    return { ...without("not-http"), ...(port !== undefined && { problem: error.message }) };
  }
}

function headersOf({ headers, host }: Settings): Record<string, string> {
  return { ...(headers && parseHeaders(headers)), ...(host && { host }) };
}

/** The parameters that make a drill send the request of a service's row. */
export function requestParameters(service: Pick<SurveyService, "settings"> & Pick<WorkloadService, "endpoint">) {
  const { settings, endpoint } = service;
  const isRouted = endpoint?.route !== undefined && !endpoint.route.unused && settings["path"] === undefined;
  const headers = Object.entries(endpoint ? (endpoint.headers ?? {}) : headersOf(settings));
  return {
    ...(endpoint && {
      port: isRouted ? endpoint.port : settings["port"],
      path: isRouted ? endpoint.path : settings["path"],
    }),
    "http-method": settings["method"],
    "http-headers": headers.map(([name, value]) => `${name}: ${value}`).join(", ") || undefined,
    "http-any-status": isRouted ? "true" : undefined,
  };
}
