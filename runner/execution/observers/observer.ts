import { messageOf, rounded, type Clock, type TimedSurge } from "../../core/index.ts";
import type { Journal } from "../../journal/index.ts";
import type { OpenProbe } from "../../kinds/index.ts";
import { asker, recordBlindness } from "../ask-probe.ts";
import { aloneAfterMs, type Batch, type Begin, type Call, type Handover, type Orders } from "./protocol.ts";

export interface ObserverInput {
  readonly orders: Pick<Orders, "probes" | "lastsMs">;
  readonly clock: Clock;
  readonly boot: string;
  open(probe: string): Promise<OpenProbe>;
  /** Called at the run's deadline. */
  exit(): void;
}

const lookEveryMs = 1_000;

/** Asks probes as firedrill itself would, and keeps the answers until firedrill has them. */
export function observer({ orders, clock, boot, open, exit }: ObserverInput): (call: Call) => Promise<Handover> {
  const kept: Batch[] = [];
  const stops: (() => Promise<void>)[] = [];
  let [count, share, calledMs] = [0, 1, clock.now()];
  const surges = { all: [] as readonly TimedSurge[] };
  let begun = Promise.resolve();
  let offsetInUseMs: number | undefined;
  let ended: Promise<void> | undefined;
  let failure: string | undefined;
  let keepRunning = clock.schedule(clock.now() + orders.lastsMs, exit);

  /** What isn't sent for lack of contact is recorded as unknown. */
  const rationed = (): (() => boolean) => {
    let lookedMs = -Infinity;
    return () => {
      const nowMs = clock.now();
      if (nowMs - calledMs > aloneAfterMs && nowMs - lookedMs < lookEveryMs) return false;
      lookedMs = nowMs;
      return true;
    };
  };
  const obedient = ({ streams, requests = [], close }: OpenProbe): OpenProbe => ({
    close,
    streams: streams.map((stream) => {
      const may = rationed();
      const unasked = { value: "unknown", why: "not asked, for lack of contact" } as const;
      return { ...stream, check: (signal, tell) => (may() ? stream.check(signal, tell) : Promise.resolve(unasked)) };
    }),
    requests: requests.map(({ sender, ...stream }) => {
      const may = rationed();
      const send: typeof sender.send = (done, ...rest) =>
        may() ? sender.send(done, ...rest) : (done("unknown"), () => {});
      return { ...stream, sender: { send, close: () => sender.close() } };
    }),
  });

  const stopAll = async (): Promise<void> => void (await Promise.all(stops.splice(0).map((stop) => stop())));
  const begin = async ({ offsetMs, untilMs, parts }: Begin): Promise<void> => {
    if (offsetMs === offsetInUseMs || failure !== undefined) return;
    await stopAll();
    kept.length = 0;
    keepRunning();
    keepRunning = clock.schedule(untilMs - offsetMs, exit);
    const journal: Pick<Journal, "append" | "runTime"> = {
      runTime: (ms) => rounded(ms + offsetMs, 3),
      append: (type, body) => void kept.push({ n: (count += 1), type, body } as Batch),
    };
    const ask = asker({ journal, clock, blind: recordBlindness(journal, () => {}), share: () => share, surges });
    const opened = await Promise.all(
      Object.entries(orders.probes).map(async ([name, { kind, every: everyMs, timeout: timeoutMs }]) => ({
        name,
        kind,
        everyMs,
        timeoutMs,
        isWall: false,
        probe: obedient(await open(name)),
      })),
    );
    for (const one of opened) stops.push(ask(one, parts[one.name]).stop);
    offsetInUseMs = offsetMs;
  };

  return async (call) => {
    const nowMs = clock.now();
    if (call.boot === boot) {
      [calledMs, share] = [nowMs, call.share];
      surges.all = call.surges ?? [];
      kept.splice(0, kept.findLastIndex(({ n }) => n <= call.after) + 1);
      if (call.end) await (ended ??= begun.then(stopAll));
      else if (call.begin && !ended)
        await (begun = begun
          .then(() => begin(call.begin!))
          .catch((error: unknown) => void (failure = messageOf(error))));
    }
    const batches: Batch[] = [];
    let bytes = 0;
    for (const batch of kept) {
      bytes += JSON.stringify(batch).length;
      if (bytes > call.mostBytes && batches.length > 0) break;
      batches.push(batch);
    }
    const hasMore = batches.length < kept.length;
    return { kind: "Handover", boot, nowMs, offsetMs: offsetInUseMs, failure, batches, hasMore };
  };
}
