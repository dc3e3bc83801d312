/** What a survey's rows asked, what they were answered, and how much that proves. */
import { parseNamespacedName } from "../../runner/core/workload-ref.ts";
import type {
  EndpointRoute,
  PlannedCell,
  Statuses,
  SurveyCell,
  SurveyPlan,
  SurveyResult,
  SurveyService,
} from "../../runner/campaigns/index.ts";
import { listedInProse } from "../../runner/core/counts.ts";
import { quoted } from "../../scenarios/shell.ts";
import { lookOf } from "./looks.ts";
import { aside, said, type Maybe } from "./sentences.ts";

/** A plan's cells have no answers yet. */
type Cell = PlannedCell & Pick<SurveyCell, "requests" | "statuses" | "entryUrls" | "scaling" | "qualifications">;

const endpointOf = (service: SurveyService) => (service.kind === "workload" ? service.endpoint : undefined);
const codesOf = (all: readonly (Statuses | undefined)[]): string[] =>
  [...new Set(all.flatMap((statuses) => Object.keys(statuses ?? {})))].sort();
const isSuccess = (status: string): boolean => status.startsWith("2");

/** Neither its settings nor its readiness probe name the path, so even a 404 is good. */
function isGuessed(service: SurveyService): boolean {
  const endpoint = endpointOf(service);
  return endpoint?.protocol === "http" && !endpoint.isHealthCheck && service.settings["path"] === undefined;
}

/** Its own, and those to the entry URLs. */
export function failedRequests({ requests, entryUrls = [] }: Cell): number {
  return entryUrls.reduce((sum, { failed }) => sum + failed, requests?.failed ?? 0);
}

/** All that a cell has seen, unless some real request succeeded in it: `only 404`, `health check`, `TCP only`. */
export function shallowEvidence(service: SurveyService, cell: Cell): string | undefined {
  const { requests, statuses, entryUrls = [], scaling } = cell;
  if (scaling && scaling !== "scaled") return scaling === "stopped" ? "scaling stopped" : "no scaling";
  const { caveat } = lookOf({
    value: "held",
    qualifications: cell.qualifications?.filter(({ code }) => code !== "no-requests"),
  });
  if (caveat !== "") return caveat;
  if (codesOf(entryUrls.map((one) => one.statuses)).some(isSuccess)) return undefined;
  if (!requests?.sent) return "recovered";
  if (service.measures === "connections") return "TCP only";
  const codes = codesOf([statuses]);
  if (codes.length > 0 && !codes.some(isSuccess)) return `only ${codes[0]}`;
  if (endpointOf(service)?.isHealthCheck) return "health check";
  // Older surveys didn't record statuses.
  return !statuses && isGuessed(service) ? "maybe 404" : undefined;
}

/** `GET shop.example.com/cart → 200, 502`, then a line for each entry URL that its cells requested. */
export function askedLines(service: SurveyService, cells: readonly Cell[]): string[] {
  const own = cells.flatMap(({ requests, statuses }) => (requests && statuses ? { ...requests, statuses } : []));
  const entries = Map.groupBy(
    cells.flatMap(({ entryUrls = [] }) => entryUrls),
    ({ name }) => name,
  );
  return [
    ownRequest(service) + answersOf(own),
    ...[...entries].map(([name, answers]) => `entry URL ${name}${answersOf(answers)}`),
  ];
}

function answersOf(all: readonly { sent: number; statuses: Statuses }[]): string {
  const answered = ({ statuses }: (typeof all)[0]): number => Object.values(statuses).reduce((a, b) => a + b, 0);
  const codes = codesOf(all.map(({ statuses }) => statuses));
  const answers = all.some((one) => one.sent > answered(one))
    ? [...codes, codes.length > 0 ? "and sometimes no response" : "no response"]
    : codes;
  return answers.length > 0 ? ` → ${answers.join(", ")}` : "";
}

function ownRequest(service: SurveyService): string {
  const { measures, settings } = service;
  const endpoint = endpointOf(service);
  if (measures === "writes") return "writes";
  if (measures === "targets") return "health of targets only";
  if (measures === "replicas") return "replicas only";
  if (measures === "connections") return `TCP connections${endpoint ? ` to port ${endpoint.port}` : ""} only`;
  if (!endpoint) return settings["url"] ? `${settings["method"] ?? "GET"} ${settings["url"]}` : "requests";
  const { protocol, method = "GET", headers, path, isHealthCheck, route } = endpoint;
  if (protocol === "grpc") return "gRPC health check";
  const sources = said(
    route && !route.unused && `${route.kind} ${parseNamespacedName(route.name).name}`,
    isHealthCheck && "health check",
  );
  return `${method} ${headers?.["host"] ?? ""}${path}${aside(sources.join(", "))}`;
}

/** Where a cell that held proves less than it seems to, and how to prove more. */
export function measureNotes(plan: SurveyPlan<Cell> & Pick<SurveyResult, "dependencies">): string[] {
  const cellsOf = Map.groupBy(
    plan.cells.filter(({ skipped }) => !skipped),
    ({ service }) => service,
  );
  const tried = plan.services.filter(({ id }) => cellsOf.has(id));
  const notes = [noRequestsNote, shallowNote, unusedRouteNote].flatMap((noteOf) => {
    // Services whose notes differ only in their names share one, with the remedy for the first.
    const alike = Map.groupBy(tried, (service) => noteOf({ ...service, id: "" }, "", cellsOf.get(service.id)!));
    return [...alike.values()].map((same) =>
      noteOf(same[0]!, listedInProse(same.map(({ id }) => id)), cellsOf.get(same[0]!.id)!),
    );
  });
  const lacksRoute = tried.some((one) => endpointOf(one) && !endpointOf(one)!.route && !one.settings["path"]);
  return said(
    ...(plan.entryUrls ?? []).map(
      ({ name, method, url, host }) =>
        `Every cell also requests the entry URL ${name}: ${method} ${url}${host ? `, with host ${host}` : ""}.`,
    ),
    ...notes,
    !plan.entryUrls &&
      !tried.every(getsRequests) &&
      "To see what users get, name survey.entryUrls in the environment file.",
    lacksRoute &&
      plan.unreadRoutes &&
      `To take hosts and paths from routes, grant the right to list ${listedInProse(plan.unreadRoutes)}.`,
    ...softButFailing(plan),
  );
}

export const setOn = (service: string, setting: string): string => `--set ${quoted(`${service}.${setting}`)}`;
const getsRequests = ({ measures }: SurveyService): boolean => measures === "requests" || measures === "writes";

function noRequestsNote(service: SurveyService, names: string): Maybe {
  const { id, noRequests } = service;
  const remedies = {
    "no-service": "There is no Service to send them to.",
    "not-http": `If the port speaks HTTP, add ${setOn(id, "path=/")}.`,
    "no-url": `To send some, add ${setOn(id, "url=URL")}.`,
    headless: `To ask a headless Service anyway, add ${setOn(id, "service=NAME")}.`,
    "not-allowed": `To send some, add ${service.kind === "workload" ? `*.${service.namespace}.svc` : "the host"} to the environment's traffic.hosts.`,
  };
  return !getsRequests(service) && `No requests are sent to ${names}.${noRequests ? ` ${remedies[noRequests]}` : ""}`;
}

function shallowNote(service: SurveyService, names: string, cells: readonly Cell[]): Maybe {
  const endpoint = endpointOf(service);
  if (!endpoint || !getsRequests(service)) return undefined;
  const hostToo = endpoint.headers?.["host"] ? "" : `, and ${setOn(service.id, "host=HOST")} if it routes by host`;
  const remedy = `To request real work, add ${setOn(service.id, "path=/PATH")}`;
  const codes = codesOf(cells.map(({ statuses }) => statuses));
  if (codes.length > 0 && !codes.some(isSuccess))
    return `Requests to ${names} only got ${listedInProse(codes)}. ${remedy}${hostToo}.`;
  if (endpoint.isHealthCheck) return `Only the health check of ${names} is requested. ${remedy}.`;
  if (codes.length > 0 || !isGuessed(service)) return undefined;
  return `No path is known to work for ${names}, so even a 404 counts as good. ${remedy}${hostToo}.`;
}

const whyUnused: Readonly<Record<NonNullable<EndpointRoute["unused"]>, string>> = {
  method: "it takes no GET requests",
  pattern: "no request follows from its regular expression",
  "secret-header": "it matches on a secret",
  "not-http": "the port doesn't speak plain HTTP",
  login: "the Service has a login, which only goes to a path that you set",
};

function unusedRouteNote(service: SurveyService, names: string): string | undefined {
  const route = endpointOf(service)?.route;
  return route?.unused && service.settings["path"] === undefined
    ? `Requests to ${names} don't follow ${route.kind} ${route.name}: ${whyUnused[route.unused]}.`
    : undefined;
}

/** A dependency's strength is about the service's own request, which may not be what users send. */
function softButFailing({ dependencies = [], cells }: SurveyPlan<Cell> & Pick<SurveyResult, "dependencies">): string[] {
  const byId = new Map(cells.map((cell) => [cell.id, cell]));
  return dependencies.flatMap(({ service, name, strength, cell }) => {
    const failing = (byId.get(cell)?.entryUrls ?? []).filter(({ failed }) => failed > 0).map((one) => one.name);
    return strength === "hard" || failing.length === 0
      ? []
      : `Users need ${name}: while ${service} was without it, requests to ${listedInProse(failing)} failed. Its strength is only about the request in the row of ${service}.`;
  });
}
