/** Which failures of a Service's callers a drill asks for, and how many others it tolerates. */
import type { Slo } from "../../../scenarios/schema.ts";
import { toleranceOf } from "../../../scenarios/slo-forms.ts";
import { faultTraits, parseNamespacedName } from "../../core/index.ts";
import { faultBar, injectionsOf, planOf } from "../fault-times.ts";
import type { SloFacts } from "../judged-run.ts";
import { isMeasured, type History, type ProbeHistory } from "../run-history.ts";
import type { Window } from "../slo/finding.ts";

/** A fault makes this share of the requests fail, in one of these ways. */
export interface Injected extends Window {
  readonly kinds: readonly string[];
  readonly share: number;
}

export type Limit = Window & { readonly slo?: string } & ({ readonly share: number } | { readonly outageMs: number });

const wholeRun = { fromMs: 0, toMs: Infinity };
const noFailure: Limit = { ...wholeRun, share: 0 };

/** The Service that a probe asks, by its name or its host, as `namespace/name`. */
export function askedService({ service, internalHost = "" }: ProbeHistory["destination"] = {}): string | undefined {
  const host = /([^.]+)\.([^.]+)\.svc\b/.exec(internalHost);
  return service ?? (host ? `${host[2]}/${host[1]}` : undefined);
}

/** Whether the drill hits or probes it. Others are only watched because the whole mesh may be affected. */
export function isSubject(service: string, { callers, probes }: History): boolean {
  const isHit = callers.hit.some((one) => one === service || one === `${parseNamespacedName(service).namespace}/*`);
  return isHit || probes.some(({ destination }) => askedService(destination) === service);
}

export function injectedInto(service: string, { faults, started, plan, rules }: History): Injected[] {
  return faults.flatMap((fault) => {
    const kinds = faultTraits(fault.kind, started).failsRequests;
    const { namespace, service: name, percent } = fault.undoRecord ?? {};
    if (!kinds || [namespace, name].join("/") !== service) return [];
    const more = planOf(fault, { plan, rules })?.alsoFailsRequests ?? [];
    return {
      kinds: [...new Set([...kinds, ...more])],
      share: Number(percent) / 100,
      // A request that was given up is dated as early as it can have been sent.
      fromMs: fault.intentMs,
      toMs: fault.undone?.atMs ?? Infinity,
    };
  });
}

/** Each caller has to keep all of them. */
export function limitsFor(service: string, history: History, slos: readonly SloFacts[]): Limit[] {
  const { faults, probes, started } = history;
  const injected = injectedInto(service, history);
  // Its SLOs then make room for the injected failures, and for no others.
  if (injected.length > 0 && faults.every(({ kind }) => faultTraits(kind, started).failsRequests)) return [noFailure];
  const reserved = Math.max(0, ...injected.map(({ share }) => share));
  const of = (is: (probe: ProbeHistory) => boolean): Limit[] =>
    slos
      .filter((slo) => probes.some((probe) => probe.name === slo.probe && is(probe)))
      .flatMap(({ slo, part }) => limitOf(slo, (slo.during ?? "all") === "all" ? wholeRun : part, history) ?? [])
      .map((one) => ("share" in one ? { ...one, share: Math.max(0, one.share - reserved) } : one));

  const own = of(({ destination }) => askedService(destination) === service);
  if (own.length > 0) return own;
  if (isSubject(service, history)) {
    // The drill says nothing about these requests, so they may fail for as long as anything may take to recover.
    const deadlines = slos.flatMap(({ slo }) => (toleranceOf(slo).recoveryMs ? limitOf(slo, wholeRun, history)! : []));
    return deadlines.sort((a, b) => b.fromMs - a.fromMs).slice(0, 1);
  }
  // A bystander may fare no worse than what the drill is about.
  const borrowed = of(({ destination, traits }) => Boolean(askedService(destination) ?? traits.countsRequests));
  return borrowed.length > 0 || faults.some(isMeasured) ? borrowed : [noFailure];
}

function limitOf(slo: Slo, window: Window | undefined, { faults, endMs }: History): Limit | undefined {
  if (!window) return undefined;
  const { failedShare, outageMs, totalOutageMs, recoveryMs } = toleranceOf(slo);
  const named = { ...window, slo: slo.name };
  if (failedShare !== undefined) return { ...named, share: failedShare };
  if (outageMs !== undefined) return { ...named, outageMs };
  if (totalOutageMs !== undefined)
    return { ...named, share: totalOutageMs / Math.max(1, Math.min(endMs, window.toMs) - window.fromMs) };
  if (recoveryMs === undefined) return undefined;
  const timed = slo.from === undefined ? faults : injectionsOf(slo.from, faults);
  const lastMs = Math.max(0, ...timed.map((one) => faultBar(one).max));
  const nextMs = Math.min(...faults.map(({ intentMs }) => intentMs).filter((ms) => ms > lastMs));
  return { ...named, share: 0, fromMs: lastMs + recoveryMs, toMs: nextMs };
}
