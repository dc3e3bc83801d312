/** Real observers and a real run, on simulated clocks and lines, compared with what truly happened. */
import { z } from "zod";
import type { Clock } from "../../runner/core/clock.ts";
import { seeded } from "../../runner/core/rng.ts";
import { observer } from "../../runner/execution/observers/observer.ts";
import { ordersFile, type Call, type Orders } from "../../runner/execution/observers/protocol.ts";
import type { OpenProbe, Probe } from "../../runner/kinds/probe.ts";
import { valueOfWindow, type Sender } from "../../runner/platform/http/request.ts";
import type { ObserversClient } from "../../runner/platform/observers/client.ts";
import type { Slo } from "../../scenarios/schema.ts";
import { judge } from "../judged.ts";
import { checked, contradictionsIn } from "../reports/invariants.ts";
import { runDrill, Service } from "../runner/engine.ts";
import type { SimulatedClock } from "../runner/simulated-clock.ts";

/** What happens to one observer. Times count from the fault. */
export interface Fate {
  /** It can't reach the service while the fault lasts. */
  readonly isCutOff?: boolean;
  /** firedrill can't reach it for this long. */
  readonly unheardMs?: number;
  readonly diesMs?: number;
  readonly replacedMs?: number;
  /** Calls take this long on the way there, and no time on the way back. */
  readonly lagMs?: number;
  readonly drift?: number;
  /** Its machine is suspended for this long, and its clock with it. */
  readonly pausedMs?: number;
  /** Acknowledgements get lost, so it hands batches over again. */
  readonly repeats?: boolean;
}

interface Fleet {
  readonly fates: readonly Fate[];
  readonly faultMs: number;
  readonly slo: Partial<Slo>;
  readonly timeoutMs?: number;
}

export const perSecond = 20;

export async function liveFleet(fleet: Fleet) {
  const lived = await runFleet(fleet);
  checked(lived.run);
  return lived;
}

async function runFleet({ fates, faultMs, slo, timeoutMs = 1_000 }: Fleet) {
  const service = new Service();
  /** By observer, on the true clock. */
  const sent = fates.map((): number[] => []);
  let [zeroMs, exits, isRemoved] = [Infinity, 0, false];
  service.isActive = async ({ targets, clock }) => {
    zeroMs = Math.min(zeroMs, clock.now());
    return targets.map(({ id }) => ({ id, active: true, says: "it is hit" }));
  };
  const asking = (send: Sender["send"]): OpenProbe => ({
    streams: [],
    requests: [
      {
        name: "pay",
        perSecond: perSecond * fates.length,
        sender: { send, close() {} },
        answerOf: (window) => valueOfWindow(window, 0),
      },
    ],
    close: async () => {},
  });

  const client = (clock: SimulatedClock): ObserversClient => ({
    mayHaveQuota: async () => false,
    mayHavePolicy: async () => false,
    preflight: async () => ({ isMeshed: false, obstacle: undefined }),
    async start({ names: [name] }, { files }) {
      const index = Number(name!.slice(1));
      const {
        isCutOff,
        pausedMs = 0,
        unheardMs = pausedMs,
        diesMs = Infinity,
        replacedMs = Infinity,
        lagMs = 1,
        drift = 0,
        repeats,
      } = fates[index]!;
      const sinceMs = (): number => clock.now() - zeroMs;
      const boot = (id: string, lives: () => boolean) => {
        const [offsetMs, rate] = [7e6 * (index + id.length), 1 + drift];
        const lostMs = (atMs: number): number => Math.max(0, Math.min(atMs - zeroMs, pausedMs));
        const own: Clock = {
          ...clock,
          now: () => (clock.now() - lostMs(clock.now())) * rate + offsetMs,
          schedule(atMs, task) {
            const dueMs = (atMs - offsetMs) / rate + 1e-6;
            return clock.schedule(dueMs + (dueMs > zeroMs ? pausedMs : 0), () => lives() && task());
          },
        };
        const send: Sender["send"] = (done) => {
          sent[index]!.push(clock.now());
          const outcome = isCutOff && service.broken.size > 0 ? "refused" : "ok";
          return clock.schedule(clock.now() + 2, () => lives() && done(outcome));
        };
        const orders = JSON.parse(files[ordersFile]!) as Orders;
        return observer({
          orders,
          clock: own,
          boot: id,
          open: async () => asking(send),
          exit: () => void (exits += 1),
        });
      };
      const first = boot("first", () => !(sinceMs() >= diesMs));
      let second: typeof first | undefined;
      const call = async (request: object): Promise<unknown> => {
        await clock.sleep(lagMs);
        if (sinceMs() >= 0 && sinceMs() < unheardMs) throw new Error("no route");
        if (sinceMs() >= diesMs && sinceMs() < replacedMs) throw new Error("its pod is gone");
        const answer = sinceMs() >= replacedMs ? (second ??= boot("second", () => true)) : first;
        const { after } = request as Call;
        return structuredClone(await answer({ ...(request as Call), after: repeats ? Math.max(0, after - 2) : after }));
      };
      return [{ call, place: () => ({}), deadlineMs: 3_000, mostBytes: 4_000 }];
    },
    remove: async () => void (isRemoved = true),
    left: async () => [],
  });

  const requests: Probe = {
    summary: "",
    example: {},
    schema: z.strictObject({}),
    selects: [],
    permissions: { iam: [] },
    defaults: { everyMs: 250, timeoutMs: 1_000 },
    open: async () => asking(() => () => {}),
  };
  const { entries } = await runDrill(
    service,
    {
      probes: { pay: { kind: "requests", timeout: timeoutMs, observers: { machines: {} } } },
      faults: [{ id: "f", kind: "stop", at: 0, for: faultMs }],
      slos: [{ name: "customers can pay", probe: "pay", outageUntilUndo: "expected", ...slo }],
      recovery: { timeout: 25_000, stableFor: 1_000 },
    },
    {
      probes: { requests },
      environment: {
        machines: fates.map((_, index) => ({ name: `m${index}`, zone: "z" })),
        reach: { local: {} },
        observers: {},
      },
      world: (clock) => ({ version: "0", observers: async () => client(clock) }),
    },
  );
  return { entries, run: judge(entries), sent: sent.map((times) => times.map((ms) => ms - zeroMs)), exits, isRemoved };
}

function drawFleet(seed: number): Fleet {
  const { next } = seeded(seed);
  const fates = Array.from({ length: 3 }, (): Fate => {
    const diesMs = next() < 0.12 ? 3_000 * next() : undefined;
    return {
      isCutOff: next() < 0.4,
      unheardMs: next() < 0.3 ? 9_000 * next() : 0,
      lagMs: next() < 0.3 ? 600 * next() : 1,
      drift: 0.000_8 * (next() - 0.5),
      repeats: next() < 0.3,
      ...(diesMs !== undefined && { diesMs, replacedMs: next() < 0.5 ? diesMs + 12_000 * next() : Infinity }),
    };
  });
  return { fates, faultMs: 1_000 + Math.round(8_000 * next()), slo: { longestOutage: 5_000 } };
}

/** How the report of a drawn fleet differs from the truth. */
export async function untruthsOf(seed: number): Promise<string[]> {
  const fleet = drawFleet(seed);
  const { fates, faultMs } = fleet;
  const { run, sent, isRemoved } = await runFleet(fleet);
  const { verdict } = run.slos[0]!;
  const isTooLong = faultMs > 5_000 && fates.some(({ isCutOff }) => isCutOff);
  const wasAway = fates.some(({ diesMs, replacedMs = 0 }) => diesMs !== undefined && replacedMs - diesMs > 5_000);
  const found: Record<string, boolean> = {
    "held, though an observer was cut off for too long": verdict === "held" && isTooLong,
    "held, though an observer was gone": verdict === "held" && wasAway,
    "broken, though no outage was too long": verdict === "broken" && !isTooLong,
    "the observers were left running": !isRemoved,
  };
  for (const [index, { isCutOff, diesMs }] of fates.entries()) {
    const { good, bad, outages } = run.probes[0]!.streams.find(({ name }) => name === `pay/m${index}`)!;
    const { length } = sent[index]!;
    found[`m${index} has more answers than requests`] = good + bad > length;
    if (diesMs !== undefined) continue;
    // The last request may have been in flight.
    found[`answers of m${index} were lost`] = good + bad < length - 1;
    const { start, end } = outages[0] ?? {};
    const isWithin = start && end && start.min <= 0 && 0 <= start.max && end.min <= faultMs && faultMs <= end.max;
    found[`the outages of m${index} aren't the true ones`] = isCutOff
      ? outages.length !== 1 || !isWithin
      : outages.length > 0;
  }
  if (fates.every(({ diesMs }) => diesMs === undefined))
    found["one outage counts as several"] = run.observers!.outages.length > 1;
  for (const contradiction of contradictionsIn(run)) found[contradiction] = true;
  return Object.entries(found).flatMap(([what, isSo]) => (isSo ? [`seed ${seed}: ${what}`] : []));
}
