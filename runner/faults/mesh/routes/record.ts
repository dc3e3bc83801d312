import { z } from "zod";
import {
  routeKinds,
  routeResource,
  writtenRouteTypes,
  type KubernetesObject,
  type RouteType,
} from "../../../platform/index.ts";
import { backendOf, ruleSchema, upstreamsOf, withDetour, withFault, type Edit, type Rule } from "./rules.ts";

/** A route that the fault changes. One that it creates has no name yet, and `before` routes as if it weren't there. */
const routeSchema = z.strictObject({
  type: z.enum(writtenRouteTypes),
  version: z.string().regex(/^v\w+$/),
  name: z.string().optional(),
  uid: z.string().optional(),
  before: z.array(ruleSchema),
});
export type RecordedRoute = z.output<typeof routeSchema>;

/** Stored on each route and on the helper's Job, so that any of them is enough for a sweep. */
export const leftSchema = z.strictObject({
  service: z.string(),
  port: z.number(),
  mesh: z.enum(["linkerd", "istio", "istio-ambient"]),
  percent: z.number(),
  delayMs: z.number().optional(),
  routes: z.array(routeSchema),
});

export const recordSchema = leftSchema.extend({ namespace: z.string() });
export type RouteRecord = z.output<typeof recordSchema>;

export interface ParentRef {
  readonly kind?: string;
  readonly name: string;
  readonly namespace?: string;
  readonly port?: number;
  readonly sectionName?: string;
}

export interface RouteObject extends KubernetesObject {
  readonly spec?: {
    readonly parentRefs?: readonly ParentRef[];
    readonly rules?: Rule[];
    readonly hosts?: readonly string[];
    readonly gateways?: readonly string[];
    readonly http?: Rule[];
  };
}

export const isVirtualService = (type: RouteType): boolean => routeKinds[type].kind === "VirtualService";
export const rulesKeyOf = (type: RouteType) => (isVirtualService(type) ? "http" : "rules");
export const rulesOf = (type: RouteType, object: RouteObject | undefined): Rule[] =>
  object?.spec?.[rulesKeyOf(type)] ?? [];

/** Only Linkerd sends a rule without backends to the Service itself. */
function parentOf({ mesh, service, port }: RouteRecord) {
  return mesh === "linkerd" ? backendOf(service, port) : undefined;
}

/** Where the slow backend passes requests on to; empty if the fault needs none. */
export function slowUpstreams(record: RouteRecord) {
  if (record.delayMs === undefined) return [];
  const rules = record.routes.flatMap(({ type, before }) => (isVirtualService(type) ? [] : before));
  return upstreamsOf(rules, parentOf(record));
}

/** @param own the name of all that the fault creates */
export function editsOf(record: RouteRecord, own: string) {
  const detour = { ...record, name: own, parent: parentOf(record), upstreams: slowUpstreams(record) };
  return record.routes.map(({ type, version, name = own, uid, before }) => {
    const isNew = uid === undefined;
    // The further rule of a new route is for the Service's other ports.
    const after: Edit["after"] = before.map((rule, index) =>
      isNew && index > 0 ? rule : isVirtualService(type) ? withFault(rule, record) : withDetour(rule, detour),
    );
    const ref = { resource: routeResource(type, version), namespace: record.namespace, name };
    return { type, ref, uid, isNew, before, after, title: `${routeKinds[type].kind} ${name}` };
  });
}
export type RouteEdit = ReturnType<typeof editsOf>[number];

/** The object for a Service that has no route. */
export function newRoute({ type, ref, after }: RouteEdit, { service, port, mesh }: RouteRecord, metadata: object) {
  // Linkerd documents the core group by this name, and Istio by none.
  const parent = { group: mesh === "linkerd" ? "core" : "", kind: "Service", name: service, port };
  return {
    apiVersion: ref.resource.base.replace("/apis/", ""),
    kind: routeKinds[type].kind,
    metadata: { name: ref.name, ...metadata },
    // Istio completes a short host with the cluster's domain.
    spec: isVirtualService(type) ? { hosts: [service], http: after } : { parentRefs: [parent], rules: after },
  };
}
