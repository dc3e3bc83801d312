// Runs the real engine and judge in simulated time, against a service whose every answer the caller decides.
import { seeded } from "../../../../runner/core/rng.ts";
import type { JudgedRun, Outage } from "../../../../runner/judging/index.ts";
import type { Probe } from "../../../../runner/kinds/index.ts";
import { valueOfWindow, type Sender } from "../../../../runner/platform/index.ts";
import type { Scenario, Slo } from "../../../../scenarios/schema.ts";
import { judge } from "../../../judged.ts";
import { runDrill, Service, serviceKinds } from "../../engine.ts";

export interface Request {
  /** The time since the fault began; undefined before that. */
  readonly atMs: number | undefined;
  readonly sinceStartMs: number;
  /** Counts from 0. */
  readonly n: number;
  /** Uniform between 0 and 1. */
  readonly chance: number;
}

export interface Scene {
  fails(request: Request): boolean;
  /** How long a request or a check takes, by default 5 ms. */
  takesMs?(request: Request): number | undefined;
  /** Names the client of the n-th request, if the probe can tell. */
  readonly clientOf?: (n: number) => string;
  readonly slos: readonly Partial<Slo>[];
  readonly faultMs: number;
  readonly seed?: number;
  /** By default 10, as for the `http` probe. */
  readonly perSecond?: number;
  /** Single checks, as the `tcp` probe makes them, instead of windows of requests. */
  readonly isChecks?: boolean;
  readonly drill?: Partial<Scenario>;
}

const latencyMs = 5;

export async function play(scene: Scene): Promise<JudgedRun> {
  const { perSecond = 10, seed = 1, clientOf } = scene;
  const service = new Service();
  const rng = seeded(seed);
  const { faults, probes } = serviceKinds(service);
  let faultAtMs: number | undefined;
  const stop: (typeof faults)[string] = {
    ...faults["stop"]!,
    inject: (settings, context) => ((faultAtMs = context.clock.now()), faults["stop"]!.inject(settings, context)),
  };
  const users: Probe = {
    ...probes["ping"]!,
    traits: {
      wording: { failed: "requests failed", still: "requests were still failing", fine: "no request failed" },
      ...(!scene.isChecks && { countsRequests: true }),
    },
    async open(_spec, { name, clock }) {
      const startMs = clock.now();
      let count = 0;
      const next = (): { isBad: boolean; client: string | undefined; takesMs: number } => {
        const [n, nowMs] = [count++, clock.now()];
        const atMs = faultAtMs === undefined ? undefined : nowMs - faultAtMs;
        const request = { atMs, sinceStartMs: nowMs - startMs, n, chance: rng.next() };
        return { isBad: scene.fails(request), client: clientOf?.(n), takesMs: scene.takesMs?.(request) ?? latencyMs };
      };
      const sender: Sender = {
        send(done, _isBehind, sentTo) {
          const { isBad, client, takesMs } = next();
          if (client !== undefined) sentTo?.(client);
          return clock.schedule(clock.now() + takesMs, () => done(isBad ? "5xx" : "ok"));
        },
        close() {},
      };
      const check = async () => {
        const { isBad, client, takesMs } = next();
        await clock.sleep(takesMs);
        const answer = isBad ? ({ value: "bad", why: "503" } as const) : ({ value: "good" } as const);
        return { ...answer, ...(client !== undefined && { detail: { client } }) };
      };
      const close = async (): Promise<void> => {};
      if (scene.isChecks) return { streams: [{ name, check }], close };
      return { streams: [], requests: [{ name, sender, perSecond, answerOf: (one) => valueOfWindow(one, 0) }], close };
    },
  };
  const drill: Partial<Scenario> = {
    probes: { p: { kind: "http", every: 100, timeout: 1_000 } },
    baseline: { for: 3_000, within: 60_000 },
    faults: [{ id: "f", kind: "stop", at: 0, for: scene.faultMs }],
    slos: scene.slos.map((slo, index) => ({ name: `objective ${index + 1}`, probe: "p", ...slo })),
    recovery: { timeout: 60_000, stableFor: 2_000, undoTimeout: 10_000 },
    undoEarly: false,
    ...scene.drill,
  };
  return judge((await runDrill(service, drill, { faults: { stop }, probes: { http: users } })).entries);
}

export const outagesOf = (run: JudgedRun): Outage[] => run.probes[0]!.streams.flatMap(({ outages }) => outages);

export const isBetween = ({ atMs = -1 }: Request, fromMs: number, toMs: number): boolean =>
  atMs >= fromMs && atMs < toMs;
