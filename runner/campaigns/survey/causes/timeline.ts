import type { JudgedRun, JudgedStream } from "../../../judging/index.ts";

/** A short time in which requests failed. */
export interface FailedWindow {
  readonly fromMs: number;
  readonly toMs: number;
  /** `closed`: refused or reset. `silent`: no answer. `error`: something listened, and gave a bad answer. */
  readonly how: "closed" | "silent" | "error";
}

/** What a run shows about requests and pods. Times count from its first fault. */
export interface Timeline {
  /** In order. */
  readonly failures: readonly FailedWindow[];
  /** When each old pod was told to stop, and when its kubelet reported it unready or gone. */
  readonly stops: readonly { readonly pod: string; readonly atMs: number; readonly downMs: number }[];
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

const windowMs = 250;

/** Undefined if the run broke nothing. */
export function timelineOf({ run, probes, milestones, faults, slos }: JudgedRun): Timeline | undefined {
  const [fault] = faults;
  if (!fault || run.firstFaultAt === null) return undefined;
  const clients = probes.filter(({ service, streams }) => service !== undefined || streams.some((one) => one.requests));
  const changes = milestones.filter(({ facet }) => facet === "pod");
  // A StatefulSet's pods keep their names.
  const pods = [...Map.groupBy(changes, ({ detail }) => detail?.["uid"]).values()].map((own) => ({
    name: own[0]!.subject,
    isNew: own[0]!.state === "created",
    firstMs: (...states: string[]) => own.find(({ state }) => states.includes(state))?.seen ?? Infinity,
  }));
  const old = pods.filter(({ isNew }) => !isNew);
  const faultMs = Date.parse(run.firstFaultAt);
  return {
    failures: clients
      .flatMap(({ streams }) => streams.flatMap(({ segments }) => segments))
      .filter(({ value }) => value === "bad")
      .flatMap(windowsOf)
      .sort((a, b) => a.fromMs - b.fromMs),
    stops: old
      .map(({ name, firstMs }) => ({
        pod: name,
        atMs: firstMs("terminating", "gone"),
        downMs: firstMs("not ready", "gone"),
      }))
      .filter(({ atMs }) => Number.isFinite(atMs)),
    readyMs: pods.flatMap(({ isNew, firstMs }) => (isNew ? [firstMs("ready")] : [])).filter(Number.isFinite),
    unreadyMs: Math.min(...old.map(({ firstMs }) => firstMs("not ready"))),
    injectedMs: fault.injectedMs ?? 0,
    hit: fault.targets.map(({ name }) => name),
    fault: { fromMs: faultMs, toMs: faultMs + (fault.undone?.atMs ?? run.endMs) },
    limitMs: slos
      .filter(({ probe }) => clients.some(({ name }) => name === probe))
      .flatMap(({ slo }) => slo.recoversWithin ?? slo.longestOutage ?? [])[0],
  };
}

function windowsOf({ fromMs, toMs, failure }: JudgedStream["segments"][number]): FailedWindow[] {
  const how = failure ?? "error";
  const length = Math.max(1, Math.round((toMs - fromMs) / windowMs));
  const atMs = (index: number): number => fromMs + ((toMs - fromMs) * index) / length;
  return Array.from({ length }, (_, index) => ({ fromMs: atMs(index), toMs: atMs(index + 1), how }));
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
