/** Connections that stay with each pod of a Service, as those of a proxy's or a client library's pool do. */
import type { OnReadOpts, Socket } from "node:net";
import type { Clock } from "../../core/index.ts";
import { closedEarly } from "./errors.ts";
import { OverlapMonitor } from "./overlap.ts";
import { slowEveryMs, type PerPod, type PodAddress, type SentTo } from "./request.ts";
import { sendSlowly, type Delayed, type SlowOptions } from "./slow-request.ts";
import {
  headerOf,
  type Connect,
  type Connections,
  type Failure,
  type HttpRequest,
  type OnResult,
} from "./transport.ts";

export interface PerPodOptions extends PerPod, Pick<SlowOptions, "serialize" | "origin"> {
  /** Takes the requests of a pod that has left, as a caller would reconnect. */
  readonly service: Connections;
  readonly clock: Clock;
  connect(pod: PodAddress, onread?: OnReadOpts): Socket;
  openPool(connect: Connect): Connections;
}

/** So that a slow request has reached the server before the previous one ends. */
const overlapMs = 250;
/** The address of a pod that has ended may swallow packets. */
const connectWithinMs = 300;

/**
 * The pods take turns. Each is asked at its own address for as long as it keeps connections open, and has a slow request
 * in flight all that time.
 */
export function openPerPod(options: PerPodOptions): Connections {
  /** Slow requests that have failed. Each takes the place of the next request. */
  const losses: { readonly pod: string; readonly failure: Failure }[] = [];
  const pods = options.pods.map((pod) => followPod(pod, options, (failure) => losses.push({ pod: pod.name, failure })));
  // At a low rate, the first round may take longer than a baseline. None begins until it is over.
  const uncounted = options.perSecond < 2 * pods.length ? pods.length : 0;
  let turn = 0;
  return {
    send(request, onResult, isBehind, sentTo) {
      for (const pod of pods) pod.sendSlowIfDue(request);
      const lost = losses.shift();
      const report: OnResult = turn < uncounted ? () => onResult({ outcome: "unknown" }, false) : onResult;
      if (!lost) return pods[turn++ % pods.length]!.send(request, report, isBehind, sentTo);
      sentTo?.(lost.pod);
      onResult(lost.failure, false);
      return () => {};
    },
    closeIdle: () => [...pods, options.service].forEach((one) => one.closeIdle()),
    close: () => [...pods, options.service].forEach((one) => one.close()),
  };
}

function followPod(pod: PodAddress, options: PerPodOptions, onFailure: (failure: Failure) => void) {
  const { service, clock } = options;
  const everyMs = slowEveryMs(options);
  /**
   * - `new`: it hasn't answered yet, so every failure counts.
   * - `away`: it has asked us to leave, or failed; a request that isn't counted finds out whether it is back.
   * - `recycling`: it has asked us to leave, but came back before, as a server does that limits the requests of a
   *   connection. Its slow requests go on, and their answers tell whether it is back.
   * - `gone`: its address may be another pod's by now.
   */
  let state: "new" | "kept" | "away" | "recycling" | "gone" = "new";
  /** Since it last closed a new connection. */
  let hasReturned = false;
  /** Undefined until the server has answered a slow request. */
  let delayed: Delayed | undefined;
  let slowDueMs = -Infinity;
  const overlap = new OverlapMonitor(clock);
  const slowSockets = new Set<Socket>();
  const pool = options.openPool((onread) => {
    const socket = options.connect(pod, onread);
    if (state === "new") return socket;
    const cancel = clock.schedule(clock.now() + connectWithinMs, () => socket.connecting && socket.destroy());
    return socket.once("connect", cancel).once("close", cancel);
  });

  const takesSlow = (): boolean => (state === "kept" || state === "recycling") && delayed !== "nothing";

  function leave(as: "away" | "recycling" = "away"): void {
    if (state === "gone") return;
    state = as;
    pool.closeIdle();
  }

  async function exchange(request: HttpRequest, part: Delayed) {
    const socket = options.connect(pod);
    slowSockets.add(socket);
    const turn = overlap.beginSlow(part === "body" && options.origin === undefined);
    let wasHeld = false;
    const result = await sendSlowly({
      ...options,
      socket,
      request,
      delayed: part,
      minDelayMs: everyMs + overlapMs,
      onArrived: turn.takeOver,
      mayComplete() {
        if (!takesSlow() || turn.isRelieved()) return true;
        wasHeld = true;
        return false;
      },
    });
    slowSockets.delete(socket);
    turn.takeOver();
    return { ...result, wasHeld };
  }

  async function hasStopped(request: HttpRequest): Promise<boolean> {
    return state === "gone" || (await exchange(request, "nothing")).outcome !== "answered";
  }

  async function checkIfBack(request: HttpRequest): Promise<void> {
    const result = await exchange(request, "nothing");
    if (result.outcome !== "answered") state = "gone";
    else if (result.keepsAlive && state === "away") [state, hasReturned] = ["kept", true];
  }

  async function sendSlow(request: HttpRequest): Promise<void> {
    const isTrial = delayed === undefined;
    const wasRecycling = state === "recycling";
    const result = await exchange(request, delayed ?? "body");
    if (result.outcome === "answered" && !result.keepsAlive) hasReturned = false;
    if (state === "recycling") state = result.outcome === "answered" && result.keepsAlive ? "kept" : "away";
    // It was draining after all, so no caller would have sent this one.
    if (wasRecycling && !hasReturned) return;
    if (result.wasHeld) {
      // The server has waited for it, and its own timeout may have ended it. So it only counts if the pod is gone.
      if (result.outcome === "answered") delayed ??= "body";
      else if (result.outcome === "dropped" && (await hasStopped(request))) onFailure(closedEarly);
    } else if (result.outcome === "answered") {
      // It didn't wait for the body, so nothing is in flight.
      if (delayed !== "head" && result.next === "head") slowDueMs = -Infinity;
      delayed = result.next;
    }
    // A server that can't read such a request hangs up on the first one.
    else if (result.outcome === "dropped" && isTrial && delayed === undefined) delayed = "nothing";
    else if (result.outcome === "dropped") onFailure(closedEarly);
  }

  return {
    sendSlowIfDue(request: HttpRequest): void {
      const nowMs = clock.now();
      if (nowMs < slowDueMs || !(state === "away" || takesSlow())) return;
      slowDueMs = nowMs + everyMs;
      const sending = state === "away" ? checkIfBack(request) : sendSlow(request);
      sending.catch((error: Error) => onFailure({ outcome: "unknown", error }));
    },
    send(request: HttpRequest, onResult: OnResult, isBehind?: boolean, sentTo?: SentTo): () => void {
      if (state !== "new" && state !== "kept") return service.send(request, onResult, isBehind);
      sentTo?.(pod.name);
      let cancelResent: (() => void) | undefined;
      const ended = overlap.beginDirect();
      const onDirect: OnResult = (result, wasResent) => {
        ended("status" in result ? result : undefined);
        if ("status" in result) {
          if (/\bclose\b/i.test(headerOf(result, "connection") ?? ""))
            leave(hasReturned && takesSlow() ? "recycling" : "away");
          else if (state === "new") state = "kept";
        } else if (result.isOnNewConnection && state !== "new") {
          // Callers open new connections through the Service, which no longer leads to a pod that is stopping.
          leave();
          // Without a slow request, this is the only sign of a server such as Tomcat, which keeps its connections open
          // while it stops, and hangs up on whatever arrives there. A proxy doesn't send a POST again.
          if (wasResent && delayed === "nothing") return onResult(closedEarly, false);
          sentTo?.(undefined);
          cancelResent = service.send(request, (again) => onResult(again, true));
          return;
        }
        onResult(result, wasResent);
      };
      const cancel = pool.send(request, onDirect, isBehind);
      return () => {
        if (cancelResent) return cancelResent();
        cancel();
        ended();
        // It has timed out. The kernel would go on accepting connections for a frozen process.
        if (state === "kept") leave();
      };
    },
    closeIdle: () => pool.closeIdle(),
    close(): void {
      state = "gone";
      pool.close();
      for (const socket of slowSockets) socket.destroy();
    },
  };
}
