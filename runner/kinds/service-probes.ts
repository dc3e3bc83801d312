/** Lets a probe name a Kubernetes Service in place of its address. Planning fills the address in. */
import { z } from "zod";
import type { ProbeSpec } from "../../scenarios/schema.ts";
import { parseService, serviceHelp, serviceHost, serviceSchema, type ServiceRef } from "../../scenarios/service.ts";
import type { PodMesh } from "../core/index.ts";
import { policyTypes, type PodAddress } from "../platform/index.ts";
import { cannotTell, throughPods, throughServices } from "./affects.ts";
import { matchPods } from "./pod-selection.ts";
import type { OpenProbe, Probe } from "./probe.ts";
import { inNamespaces } from "./rbac.ts";
import type { ServiceSupport } from "./service-requests.ts";
import type { PlannedWays } from "./ways-in.ts";

/** What planning adds to a probe that named a Service, as its `serviceRoute`. */
export interface ServiceRoute {
  /** `shop/web` */
  readonly service: string;
  /** Of its observers' pods. */
  readonly namespace?: string;
  readonly mesh?: PodMesh;
  /** Asked in place of its name; in brackets if it is IPv6. */
  readonly clusterIp?: string;
  /** What may keep its requests from arriving, with the remedy. */
  readonly obstacle?: string;
  /** Each is asked at its own address, on connections that are kept. */
  readonly pods?: readonly PodAddress[];
  readonly ways?: PlannedWays;
}

export function routeOf(spec: ProbeSpec): ServiceRoute | undefined {
  return spec["serviceRoute"] as ServiceRoute | undefined;
}

/** The Service that a recorded probe asked, or its host if that looks like a Service's name or cluster IP. */
export function destinationOf(spec: ProbeSpec, hasCluster: boolean): { service?: string; internalHost?: string } {
  const route = routeOf(spec);
  if (route) return { service: route.service };
  const { url, address, observers, proxy, via } = spec as Readonly<Record<string, string | undefined>>;
  const host = URL.parse(url ?? `http://${address ?? ""}`)?.hostname;
  if (!host || host === "localhost" || observers || proxy || via === "node-local") return {};
  const isShortOrPrivate = /^[\w-]+(\.[\w-]{4,})?$|^(10|172\.(1[6-9]|2\d|3[01]))\.[\d.]+$/.test(host);
  return /\.svc(\.|$)/.test(host) || (hasCluster && isShortOrPrivate) ? { internalHost: host } : {};
}

/** The Service that a probe names; undefined once it has an address. */
export function serviceNamedBy(spec: object, kind: Pick<Probe, "service"> | undefined): ServiceRef | undefined {
  const keys = spec as Readonly<Record<string, unknown>>;
  if (!kind?.service || keys[kind.service.key] !== undefined) return undefined;
  return parseService(keys["service"] as string);
}

/** The Service that a probe with a URL asks, before or after it is planned. */
export function serviceAskedBy(spec: ProbeSpec): ServiceRef | undefined {
  const service = routeOf(spec)?.service ?? (spec["service"] as string | undefined);
  return service === undefined ? undefined : parseService(service);
}

const rbac = [
  inNamespaces("", ["services"], ["get"]),
  inNamespaces("", ["pods"], ["get", "list"]),
  inNamespaces("discovery.k8s.io", ["endpointslices"], ["list"]),
];
const optionalRbac = [
  inNamespaces("networking.k8s.io", ["networkpolicies"], ["list"]),
  ...policyTypes.map(({ group, name }) => inNamespaces(group, [name], ["list"])),
];

const mesh = z
  .boolean()
  .optional()
  .describe(
    "With `service`: whether to send the checks from an observer pod inside the Service's mesh. By default, firedrill does so if it can",
  );

const waysIn = z
  .boolean()
  .optional()
  .describe(
    "With `service`: by default, the probe also tries the other addresses that users may use, such as a node port or the DNS names of a StatefulSet's pods. Set this key to `false` to check only the Service's own name. The verdict then lists the other addresses as not tested",
  );

/** Adds `service`, `mesh` and `waysIn` to a kind. If it has a `service` of its own, that applies whenever an address is given. */
export function withService<P extends object>(kind: Probe<P>, support: ServiceSupport): Probe<P> {
  const { key, shape = {} } = support;
  const { [key]: address, service: own } = kind.schema.shape as Record<string, z.ZodType>;
  const about = `In place of \`${key}\`: a Kubernetes Service, such as \`shop/web\`, \`shop/web:8080\` or \`{ namespace: shop, workload: deployment/web }\``;
  const named = (spec: object) => serviceNamedBy(spec, { service: support });
  /** The Service that it asks, however its address is given. */
  const asked = (spec: ProbeSpec): ServiceRef | undefined => {
    const [, name, namespace] =
      /^(?:\w+:\/\/)?([a-z\d-]+)\.([a-z\d-]+)\.svc(?:\.cluster\.local)?(?:[:/]|$)/.exec(String(spec[key])) ?? [];
    const route = routeOf(spec);
    return route
      ? parseService(route.service)
      : (named(spec) ?? (namespace === undefined ? undefined : { namespace, name }));
  };
  /** For what is asked of a probe before it is planned. */
  const provisional = <T extends object>(spec: T, ref = named(spec)): T => {
    if (!ref) return spec;
    const path = "path" in spec && String(spec.path).startsWith("/") ? String(spec.path) : "";
    return { ...spec, service: undefined, [key]: key === "url" ? `http://${hostOf(ref)}${path}` : hostOf(ref) };
  };

  function problemOf(written: Readonly<Record<string, unknown>>): ReturnType<NonNullable<ServiceSupport["validate"]>> {
    const { service } = written;
    if (written[key] === undefined) {
      if (service === undefined) return [key, `give ${key}, or a Kubernetes Service such as service: shop/web`];
      return own && !serviceSchema.safeParse(service).success
        ? ["service", `add ${key}, or ${serviceHelp}`]
        : support.validate?.(written);
    }
    if (service !== undefined && !own?.safeParse(service).success) return ["service", `give either service or ${key}`];
    const stray = ["mesh", "waysIn", ...Object.keys(shape)].find((one) => written[one] !== undefined);
    return stray === undefined ? undefined : [stray, `it only applies to a Kubernetes Service, not with ${key}`];
  }

  return {
    ...kind,
    service: support,
    schema: kind.schema.extend({
      [key]: address!.optional().describe(address!.description!),
      service: own
        ? z.union([serviceSchema, own]).optional().describe(`${about}. ${own.description}`)
        : serviceSchema.optional().describe(about),
      ...shape,
      mesh,
      waysIn,
    }),
    async open(spec, context) {
      const { asked } = routeOf(spec)?.ways ?? {};
      // A request keeps its URL whichever way it takes, so its sender chooses among them.
      if (!asked || key === "url") return kind.open(spec, context);
      const own = String(spec[key]);
      const ways = [
        { client: own.replace(/:\d+$/, ""), to: own },
        ...asked.map((way) => ({
          client: way.name,
          to: `${way.address.includes(":") ? `[${way.address}]` : way.address}:${way.port}`,
        })),
      ];
      const open = async ({ client, to }: (typeof ways)[number]) => ({
        client,
        probe: await kind.open({ ...spec, [key]: to }, context),
      });
      return takingTurns(await Promise.all(ways.map(open)));
    },
    validate(entry, path) {
      const [at, remedy] = problemOf(entry as Record<string, unknown>) ?? [];
      if (at === undefined)
        return kind.validate?.(key in entry ? entry : provisional(entry, { namespace: "default" }), path) ?? [];
      const where = [...path, at];
      return [
        at in entry
          ? [where, "key", `${where.join(".")}: ${remedy}`]
          : [path, "key", `${where.join(".")} is missing; ${remedy}`],
      ];
    },
    requirements(spec) {
      const { namespace } = named(spec) ?? {};
      if (namespace === undefined) return kind.requirements?.(spec) ?? {};
      return { needs: ["kubernetes"], elsewhere: { namespace, permissions: { iam: [], rbac, optionalRbac } } };
    },
    traffic(spec, observers) {
      const traffic = kind.traffic!(provisional(spec), observers);
      const { service = "", clusterIp } = routeOf(spec as ProbeSpec) ?? {};
      if (clusterIp === undefined) return traffic;
      // traffic.hosts allows a Service by its name.
      const name = serviceHost(parseService(service));
      const byName = (host: string): string =>
        host.startsWith(`${clusterIp}:`) ? host.replace(clusterIp, name) : host;
      return { ...traffic, hosts: traffic.hosts.map(byName) };
    },
    involves(spec) {
      const ref = asked(spec);
      return [
        ref ? { namespace: ref.namespace, ...(ref.workload && { owner: ref.workload }), service: ref.name ?? "*" } : {},
      ];
    },
    affectedBy(spec, context) {
      const { inventory } = context;
      const { namespace, name, workload: owner } = asked(spec) ?? {};
      if (namespace === undefined || !inventory.kubernetes) return kind.affectedBy?.(spec, context) ?? cannotTell;
      return name === undefined
        ? throughPods(matchPods(inventory.kubernetes, { namespace, owner }), inventory)
        : throughServices(namespace, [name], context);
    },
    requests: (spec) => kind.requests?.(provisional(spec)),
    sideEffect: (spec, environment) => kind.sideEffect?.(provisional(spec), environment),
  };
}

function hostOf({ namespace, name = "service", port }: ServiceRef): string {
  return `${serviceHost({ namespace, name })}:${typeof port === "number" ? port : 80}`;
}

/**
 * Joins probes that each check one way in. They take turns, so the rate stays that of one.
 *
 * @param ways each with a single stream
 */
function takingTurns(ways: readonly { readonly client: string; readonly probe: OpenProbe }[]): OpenProbe {
  let turn = 0;
  return {
    streams: [
      {
        ...ways[0]!.probe.streams[0]!,
        async check(signal, report) {
          const { client, probe } = ways[turn++ % ways.length]!;
          report?.({ client });
          const answer = await probe.streams[0]!.check(signal);
          return { ...answer, detail: { ...answer.detail, client } };
        },
      },
    ],
    close: async () => void (await Promise.all(ways.map(({ probe }) => probe.close()))),
  };
}
