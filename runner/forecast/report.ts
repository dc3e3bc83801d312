import { formatWorkloadId } from "../core/index.ts";
import { claimsOf, settle, type Claim, type ProvingRun } from "./claims.ts";
import { outlookOf, type Outlook, type ServiceForecast } from "./forecast.ts";
import type { Mesh } from "./mesh.ts";
import type { Place } from "./places.ts";
import type { Risk } from "./risk.ts";
import { risksOf } from "./risks.ts";
import type { Part, SeenMesh, Snapshot } from "./snapshot.ts";

export interface Forecast {
  readonly environment: string;
  /** UTC. */
  readonly seenAt: string;
  readonly unread: Snapshot["unread"];
  /** The only namespaces that were read; absent if all were. */
  readonly namespaces?: readonly string[];
  /** Parts that were never read, as in a snapshot that an older version saved. */
  readonly unasked?: readonly Part[];
  readonly zones: readonly string[];
  readonly roles: readonly string[];
  /** The daemon through which each node's pods call other services; absent if none is seen. */
  readonly mesh?: Mesh;
  /** The installations of Linkerd 2 and Istio that pods are in; absent if there is none. */
  readonly meshes?: readonly SeenMesh[];
  /** Workloads behind a Service that have no preStop hook; absent if there is none. */
  readonly withoutPreStop?: readonly string[];
  /** The control plane's nodes, and how many it needs for a majority; absent if the cluster shows none. */
  readonly controlPlane?: { readonly nodes: readonly string[]; readonly needs: number };
  /** Machines on which no service is known, by the names of their places; absent if there is none. */
  readonly unjudged?: readonly string[];
  readonly places: readonly Place[];
  readonly services: readonly ServiceForecast[];
  readonly risks: readonly Risk[];
  readonly claims: readonly Claim[];
}

/** Makes a forecast from a snapshot. Pure: the same snapshot gives the same forecast anywhere. */
export function forecast(snapshot: Snapshot, outlook = outlookOf(snapshot)): Forecast {
  const { places, forecasts, control, mesh } = outlook;
  const { environment, seenAt, unread, meshes = [] } = snapshot;
  const withoutPreStop = withoutPreStopIn(snapshot);
  const unjudged = unjudgedIn(snapshot, outlook);
  const risks = risksOf(snapshot, outlook);
  const claims = claimsOf(
    snapshot,
    outlook.services.map((service, index) => ({ service, forecast: forecasts[index]! })),
    risks,
  );
  const unasked = (Object.keys(since) as (keyof typeof since)[]).filter((part) => snapshot[since[part]] === undefined);
  return {
    environment,
    seenAt,
    unread,
    ...(snapshot.namespaces && { namespaces: snapshot.namespaces }),
    ...(unasked.length > 0 ? { unasked } : {}),
    zones: places.zones,
    roles: places.roles,
    ...(mesh ? { mesh } : {}),
    ...(meshes.length > 0 && { meshes }),
    ...(withoutPreStop.length > 0 && { withoutPreStop }),
    ...(control ? { controlPlane: { nodes: control.places.map(({ name }) => name), needs: control.needs } } : {}),
    ...(unjudged.length > 0 && { unjudged }),
    places: places.all,
    services: forecasts,
    risks,
    claims,
  };
}

function unjudgedIn({ machines, etcd, targetGroups = [], brokers = [] }: Snapshot, { places }: Outlook): string[] {
  const members = [...(etcd?.members ?? []), ...targetGroups.flatMap(({ targets = [] }) => targets), ...brokers];
  const used = new Set(members.map(({ on }) => on));
  return machines
    .filter(({ id, group }) => group === undefined && !used.has(id))
    .map(({ id }) => places.byKey.get(id)!)
    .flatMap(({ kind, name }) => (kind === "node" ? [] : [name]));
}

/** No risk by itself: a program may keep serving for a while after SIGTERM, as those of the platform do. */
function withoutPreStopIn({ services, workloads, meshes = [] }: Snapshot): string[] {
  const platform = new Set(["kube-system", ...meshes.map(({ namespace }) => namespace)]);
  const served = new Set(services.flatMap((one) => one.workloads.map((ref) => formatWorkloadId(one.namespace, ref))));
  return workloads
    .filter(({ namespace, preStop }) => preStop === false && !platform.has(namespace))
    .map(({ namespace, ref }) => formatWorkloadId(namespace, ref))
    .filter((id) => served.has(id));
}

/** The keys that older files lack, by part. */
const since = {
  balancers: "targetGroups",
  topics: "topics",
  databases: "dataStores",
  subnets: "subnets",
  certificates: "certificates",
  webhooks: "webhooks",
  "mesh certificates": "meshes",
  // Those files don't say which Services select only some pods either.
  services: "meshes",
  autoscalers: "stuckAutoscalers",
} as const satisfies Partial<Record<Part, keyof Snapshot>>;

/** Adds what drills have shown. @param runs the newest first */
export function withProofs(made: Forecast, runs: readonly ProvingRun[]): Forecast {
  const claims = settle(made.claims, runs, made.environment);
  const proven = new Map(claims.flatMap((claim) => (claim.proven ? [[claim.id, claim.proven]] : [])));
  return {
    ...made,
    claims,
    risks: made.risks.map((risk) => (proven.has(risk.id) ? { ...risk, proven: proven.get(risk.id)! } : risk)),
  };
}
