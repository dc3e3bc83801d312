/** What a run drilled. A drill's name doesn't say: the same one is run for many services and zones. */
import { trackedDrill } from "../../scenarios/former-names.ts";
import type { FaultSpec } from "../../scenarios/schema.ts";
import { isMapping, pathKeys } from "../../scenarios/yaml-tree.ts";
import { idInDrill, inKeyOrder, serviceKey, servicesHit, type Revision, type ServiceRef } from "../core/index.ts";
import { withoutCredentials } from "../environment/index.ts";
import type { JudgedRun } from "../judging/index.ts";
import { fingerprintOf } from "./baseline.ts";

/** The sections of a drill that decide what is hit or asked. */
const acting = new Set(["faults", "probes", "load", "respond"]);

export interface Subject {
  /** The services that its faults aimed at. */
  readonly services: readonly string[];
  /** Those that decide what is hit or asked, with the zone that was drawn in place of `any`. */
  readonly parameters: Readonly<Record<string, string>>;
}

export function subjectOf({ scenario, plan, responses }: JudgedRun): Subject {
  // Secrets are masked, so drills that differ only in a header's value are compared as if they were one drill.
  // The journals of earlier versions have header values that today's don't.
  const parameters = Object.entries(withoutCredentials(scenario).parameters)
    .filter(([, { value, usedAt }]) => value !== "" && usedAt.some((place) => acting.has(pathKeys(place)[0]!)))
    .map(([name, { value, formerly = name }]) => [formerly, String(value)] as const);
  const services = plan?.faults.flatMap(({ targets }) =>
    servicesHit(targets).map(({ service }) => serviceKey(service)),
  );
  return {
    services: [...new Set(services)].sort(),
    parameters: { ...Object.fromEntries(parameters), ...plan?.zones, ...(responses?.leftOut && { responses: "none" }) },
  };
}

/** The same for runs of one drill against the same thing, in one environment. */
export function subjectKey(run: { drill: string; environment: string; subject: Subject }): string {
  return JSON.stringify([run.drill, run.environment, inKeyOrder(run.subject)]);
}

/** A fingerprint of faults, probes and SLOs. A zone counts the same whether it was drawn or named. */
export function askedOf({ scenario, plan, measured }: JudgedRun): string {
  const { faults, probes, load, slos } = trackedDrill(withoutCredentials(scenario));
  const asked = [faults, probes, load, slos, ...(measured?.of === "command" ? [measured.says] : [])];
  const text = JSON.stringify(asked, (key, value: unknown) =>
    (key === "zone" || key === "notZone") && isMapping(value) ? (plan?.zones[String(value["any"])] ?? value) : value,
  );
  return fingerprintOf(JSON.parse(text) as object);
}

/**
 * Returns a function that labels each of these runs with what sets it apart from the others of its drill:
 * `deployment/web in shop, zone=eu-west-1a`. Parameters that are the same for all runs against a service are left out.
 */
export function subjectLabels<Run extends { drill: string; subject: Subject }>(
  runs: readonly Run[],
): (run: Run) => string {
  const keyOf = ({ drill, subject }: Run): string => JSON.stringify([drill, subject.services]);
  const varying = new Map(
    [...Map.groupBy(runs, keyOf)].map(([key, own]) => {
      const all = own.map(({ subject }) => subject.parameters);
      const names = [...new Set(all.flatMap((one) => Object.keys(one)))];
      return [key, names.filter((name) => all.some((one) => one[name] !== all[0]![name]))];
    }),
  );
  return (run) => {
    const { services, parameters } = run.subject;
    const names = varying.get(keyOf(run))!.filter((name) => name in parameters);
    return [...services, ...names.map((name) => `${name}=${parameters[name]}`)].join(", ");
  };
}

/** One fault that was injected, or one step of a rolling fault, against one service. */
export interface Hit {
  readonly fault: FaultSpec;
  /** Absent if it has no targets, as with a command. */
  readonly service?: ServiceRef;
  readonly targets: number;
  /** The service's, just before the run. */
  readonly revision?: Revision;
}

export function hitsIn({ faults, scenario, run }: JudgedRun): Hit[] {
  return faults.flatMap((injected): Hit[] => {
    const { injectedMs, targets } = injected;
    const fault = scenario.faults.find(({ id }) => id === idInDrill(injected));
    if (!fault || injectedMs === null) return [];
    if (targets.length === 0) return [{ fault, targets: 0 }];
    return servicesHit(targets).map(({ service, targets: own }) => {
      const revision = run.revisions?.[serviceKey(service)];
      return { fault, service, targets: own.length, ...(revision && { revision }) };
    });
  });
}

/** Runs that held although a repeat in the same gate, survey or game day broke. They were lucky, and prove nothing. */
export function luckyRuns<Run extends { verdict: string; asked: string; campaign?: string | undefined }>(
  ofOneSubject: readonly Run[],
): Set<Run> {
  const keyOf = ({ campaign, asked }: Run): string => `${campaign} ${asked}`;
  const broken = new Set(ofOneSubject.filter(({ verdict, campaign }) => campaign && verdict === "broken").map(keyOf));
  return new Set(ofOneSubject.filter((run) => run.verdict === "held" && broken.has(keyOf(run))));
}
