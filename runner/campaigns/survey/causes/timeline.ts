import { downtimeLimitMs } from "../../../../scenarios/slo-forms.ts";
import { probesOfEntryUrl } from "../../../environment/index.ts";
import type { Milestone } from "../../../journal/index.ts";
import type { JudgedRun, JudgedStream } from "../../../judging/index.ts";

/** A short time in which requests failed. */
export interface FailedWindow {
  readonly fromMs: number;
  readonly toMs: number;
  /** `closed`: refused or reset. `silent`: no answer. `error`: something listened, and gave a bad answer. */
  readonly how: "closed" | "silent" | "error";
  /** On kept connections, or at an entry URL. Absent for new connections to the Service. */
  readonly via?: "kept" | "entry";
  /** The pod whose kept connections failed, if it was only one. */
  readonly pod?: string;
  /** A kept connection was reset during a request. One that is closed in good order is only opened again. */
  readonly wasCut?: true;
}

export interface Exit {
  readonly container: string;
  /** To within a second. */
  readonly atMs: number;
  readonly exitCode: number;
  /** The grace period, if it was killed at the end of that. */
  readonly killedAfterSeconds?: number;
}

/** The end of an old pod. */
export interface Stop {
  readonly pod: string;
  /** When it was told to stop. */
  readonly atMs: number;
  /** When its kubelet reported it unready or gone. */
  readonly downMs: number;
  /** Of the containers whose end its kubelet reported. */
  readonly exits?: readonly Exit[];
}

/** What a run shows about requests and pods. Times count from its first fault. */
export interface Timeline {
  /** In order. */
  readonly failures: readonly FailedWindow[];
  /** The median latency of successful requests on new connections, for about each second. */
  readonly latencies?: readonly { readonly atMs: number; readonly p50: number }[];
  readonly stops: readonly Stop[];
  /** When each new pod became ready. */
  readonly readyMs: readonly number[];
  /** When a pod that was hit first became unready; infinite if none did. */
  readonly unreadyMs: number;
  /** When the first fault was in force. A freeze may have to start a container first. */
  readonly injectedMs: number;
  /** The names of the pods that the first fault hit. */
  readonly hit: readonly string[];
  /** The first fault's time, in milliseconds since the epoch. */
  readonly fault: { readonly fromMs: number; readonly toMs: number };
  /** For how long requests were allowed to fail. */
  readonly limitMs: number | undefined;
}

/** Whether pods get their grace period in this failure. */
export const isGraceful = (failure: string): boolean => failure === "evicted" || failure === "rollout";

const windowMs = 250;

/** Undefined if the run broke nothing. */
export function timelineOf(
  { run, probes, milestones, faults, slos }: JudgedRun,
  entryUrlNames: readonly string[],
): Timeline | undefined {
  const [fault] = faults;
  if (!fault || run.firstFaultAt === null) return undefined;
  const clients = probes.filter(({ service, streams }) => service !== undefined || streams.some((one) => one.requests));
  const changes = milestones.filter(({ facet }) => facet === "pod");
  // A StatefulSet's pods keep their names.
  const pods = [...Map.groupBy(changes, ({ detail }) => detail?.["uid"]).values()].map((own) => ({
    name: own[0]!.subject,
    isNew: own[0]!.state === "created",
    exits: own.filter(({ state }) => state === "exited"),
    firstMs: (...states: string[]) => own.find(({ state }) => states.includes(state))?.seen ?? Infinity,
  }));
  const old = pods.filter(({ isNew }) => !isNew);
  const entryProbes: string[] = entryUrlNames.flatMap(probesOfEntryUrl);
  const viaOf = (probe: string) => (probe === "kept" ? "kept" : entryProbes.includes(probe) ? "entry" : undefined);
  const faultMs = Date.parse(run.firstFaultAt);
  return {
    failures: clients
      .flatMap(({ name, streams }) => streams.flatMap((stream) => failuresOf(viaOf(name), stream)))
      .sort((a, b) => a.fromMs - b.fromMs),
    latencies: clients.find(({ name }) => !viaOf(name))?.streams[0]?.latency ?? [],
    stops: old
      .map(({ name, firstMs, exits }) => ({
        pod: name,
        atMs: firstMs("terminating", "gone"),
        downMs: firstMs("not ready", "gone"),
        exits: exits.map((exit) => exitOf(exit, firstMs("terminating"))),
      }))
      .filter(({ atMs }) => Number.isFinite(atMs)),
    readyMs: pods.flatMap(({ isNew, firstMs }) => (isNew ? [firstMs("ready")] : [])).filter(Number.isFinite),
    unreadyMs: Math.min(...old.map(({ firstMs }) => firstMs("not ready"))),
    injectedMs: fault.injectedMs ?? 0,
    hit: fault.targets.map(({ name }) => name),
    fault: { fromMs: faultMs, toMs: faultMs + (fault.undone?.atMs ?? run.endMs) },
    limitMs: slos
      .filter(({ probe }) => clients.some(({ name }) => name === probe))
      .flatMap(({ slo }) => downtimeLimitMs(slo) ?? [])[0],
  };
}

/** Those with a container that was killed at the end of its grace period. */
export function countKilledPods({ milestones }: JudgedRun): number {
  return new Set(milestones.filter(({ detail }) => detail?.["wasKilled"]).map(({ detail }) => detail!["uid"])).size;
}

/** A kubelet reports exits only once all containers have ended, so the cluster's own times may be the better ones. */
function exitOf({ seen, detail = {} }: Milestone, stopMs: number): Exit {
  const { container, exitCode, finishedAt, requestedAt, graceSeconds, wasKilled } = detail;
  const atMs = stopMs + Math.max(0, Date.parse(String(finishedAt)) - Date.parse(String(requestedAt)));
  return {
    container: String(container),
    atMs: atMs < seen ? atMs : seen,
    exitCode: Number(exitCode),
    ...(wasKilled === true && { killedAfterSeconds: Number(graceSeconds) }),
  };
}

function failuresOf(via: FailedWindow["via"], { segments, requests }: JudgedStream): FailedWindow[] {
  const resets = via === "kept" ? (requests?.slices ?? []).filter(({ failed }) => failed["reset"]) : [];
  const wasCut = ({ how, fromMs, toMs }: FailedWindow): boolean =>
    how === "closed" && resets.some(({ atMs, forMs }) => toMs >= atMs - forMs / 2 && fromMs <= atMs + forMs / 2);
  return segments
    .filter(({ value }) => value === "bad")
    .flatMap(windowsOf)
    .map((window) => ({ ...window, ...(via && { via }), ...(wasCut(window) && { wasCut: true }) }));
}

function windowsOf({ fromMs, toMs, failure, pod }: JudgedStream["segments"][number]): FailedWindow[] {
  const how = failure ?? "error";
  const length = Math.max(1, Math.round((toMs - fromMs) / windowMs));
  const atMs = (index: number): number => fromMs + ((toMs - fromMs) * index) / length;
  return Array.from({ length }, (_, index) => ({
    fromMs: atMs(index),
    toMs: atMs(index + 1),
    how,
    ...(pod && { pod }),
  }));
}

/** How long a change of a pod may take to reach every proxy; kube-proxy alone waits up to a second. */
export const propagationMs = 2500;

/** The failures that begin at a moment, up to the first pause. A watch may report it a little after the proxies act. */
export function failuresFrom(atMs: number, failures: readonly FailedWindow[]): FailedWindow[] {
  const found: FailedWindow[] = [];
  for (const one of failures.filter(({ toMs }) => toMs > atMs - 100)) {
    if (one.fromMs > (found.at(-1)?.toMs ?? atMs) + propagationMs) break;
    found.push(one);
  }
  return found;
}
