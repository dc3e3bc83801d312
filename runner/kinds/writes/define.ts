/** Makes a whole probe of two functions: one that writes an id, and one that reads ids back. */
import { z } from "zod";
import type { ProbeSpec, Slo } from "../../../scenarios/schema.ts";
import { formatRate, positiveDuration, rate } from "../../../scenarios/values.ts";
import { DeadlineExceeded, ExpectedError, slackMs, time, withDeadline } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { valueOfWindow } from "../../platform/index.ts";
import { defineProbe, type OpenProbe, type Probe, type ProbeContext, type ProbeDefinition } from "../probe.ts";
import { requireRequests } from "../request-rate.ts";
import { recordWrites, type ReadBack } from "../write-record.ts";
import { readAll, verifyReads } from "./reader.ts";
import type { Throttle, WriteStore } from "./store.ts";
import { idPrefix, maxWriteMs, reasonOf, Writer } from "./writer.ts";

export const writesShape = {
  rate: rate.prefault("10/s").describe("The rate of new writes, such as `50/s` or `30/m`"),
  retries: z
    .int()
    .min(0)
    .max(10)
    .default(0)
    .describe(
      "How often an unacknowledged write is sent again, with the same id. A write whose first attempt fails counts towards an outage, even if a retry succeeds",
    ),
  noun: z
    .string()
    .regex(/^\p{L}[\p{L} -]{0,39}$/u, { error: "give a noun in the singular, such as payment" })
    .default("write")
    .describe("What reports call one write, such as `payment`"),
  maxLag: positiveDuration
    .prefault("10s")
    .describe("How far reads may lag behind writes. The probe retries missing ids and failed reads for this long"),
  readTimeout: positiveDuration
    .prefault("2m")
    .describe("The time limit for reading everything back. firedrill adds twice `maxLag` to it"),
};
export type WritesSettings = z.output<z.ZodObject<typeof writesShape>>;

type Derived = "open" | "checkOnce" | "traffic" | "sideEffect" | "streamRate" | "footprint" | "cannotDecide";

interface WritesDefinition<P extends object> extends Omit<ProbeDefinition<P & WritesSettings>, Derived> {
  /** @param throttle to call before each read request, if the probe has `hosts` */
  connect(spec: ProbeSpec & P & WritesSettings, context: ProbeContext, throttle: Throttle): Promise<WriteStore>;
  /** For the plan: where the writes go and what becomes of them, such as `in a table that it drops afterwards`. */
  leaves(spec: P, environment: Environment): string;
  /** Set if its store may not see duplicates. */
  readonly duplicates?: {
    /** `false` if its settings alone show that it doesn't. */
    maySee(spec: P): boolean;
    readonly remedy: string;
  };
  /** The `host:port`s that the environment's `traffic` must allow. */
  hosts?(spec: P): readonly string[];
}

const wording = {
  failed: "writes failed",
  stalled: "writes stalled",
  still: "writes were still failing",
  fine: "no write failed",
};
export const writesDefaults = { everyMs: 100, timeoutMs: 2_000 };
const maxReadsPerSecond = 200;

/** Every attempt, and one read for each write. */
const requestRate = (spec: WritesSettings): number => spec.rate * (spec.retries + 2);
const maxSelfTestMs = ({ maxLag, readTimeout }: WritesSettings): number => maxLag + readTimeout / 4;
const maxReadBackMs = ({ readTimeout, maxLag, retries }: WritesSettings, timeoutMs: number): number =>
  maxWriteMs(timeoutMs, retries) + 2 * maxLag + readTimeout;

/** `schema` has only the probe's own keys. */
export function defineWritesProbe<P extends object>(definition: WritesDefinition<P>): Probe<P & WritesSettings> {
  const { connect, leaves, hosts, duplicates, defaults = writesDefaults, ...own } = definition;
  const cannotCount = (slo: Slo, seesDuplicates: boolean): string | undefined =>
    slo.duplicates === undefined || seesDuplicates
      ? undefined
      : `can't tell one copy of a write from two; ${duplicates?.remedy ?? "remove the SLO"}`;
  return defineProbe<P & WritesSettings>({
    ...own,
    schema: own.schema.extend(writesShape),
    defaults,
    isClient: true,
    recordsWrites: true,
    traits: { wording, ...own.traits },
    streamRate: (spec) => spec.rate,
    ...(hosts && { traffic: (spec) => ({ hosts: hosts(spec), perSecond: requestRate(spec) }) }),
    sideEffect: () => "writes data",
    footprint: (spec, environment, takesMs) =>
      `up to ${Math.ceil((spec.rate * takesMs) / 1_000)} writes at ${formatRate(spec.rate)}, ${leaves(spec, environment)}; their ids start with ${idPrefix}`,
    async preflight(spec, context) {
      requireRequests(context.name, spec.rate, spec.every ?? defaults.everyMs);
      const limits = (await own.preflight?.(spec, context)) ?? {};
      return {
        ...limits,
        extraMs: (limits.extraMs ?? 0) + maxSelfTestMs(spec) + maxReadBackMs(spec, context.timeoutMs),
      };
    },
    cannotDecide: (spec, slo) => cannotCount(slo, duplicates?.maySee(spec) ?? true),
    open: (spec, context) => open(spec, context, (throttle) => connect(spec, context, throttle), cannotCount),
  });
}

async function open(
  spec: WritesSettings,
  context: ProbeContext,
  connect: (throttle: Throttle) => Promise<WriteStore>,
  cannotCount: (slo: Slo, seesDuplicates: boolean) => string | undefined,
): Promise<OpenProbe> {
  const { name, clock, timeoutMs, world } = context;
  const { noun, rate: perSecond, maxLag: maxLagMs } = spec;
  const [openedMs, limitMs] = [clock.now(), maxReadBackMs(spec, timeoutMs)];
  const reads = { count: 0, max: Infinity, perSecond, nextMs: -Infinity };
  const store = await connect(async (signal) => {
    if (++reads.count > reads.max)
      throw new Error("it would take more requests than were planned; raise readTimeout to allow more");
    const atMs = Math.max(clock.now(), reads.nextMs);
    reads.nextMs = atMs + 1_000 / reads.perSecond;
    await clock.sleep(atMs - clock.now(), signal);
  });
  const record = recordWrites(context, noun);
  // The planned traffic has this much to spare beyond one read for each write. Half is left for repeated reads.
  const maxFollowUps = (requestRate(spec) * limitMs) / 1_000 / 2;
  const writer = new Writer(store, record, { retries: spec.retries, maxFollowUps }, context);
  const reader = { store, writer, noun, maxLagMs, clock, timeoutMs, spacingMs: 1_000 / perSecond };
  let result: ReadBack | undefined;
  context.note(`probe ${name} writes ids that start with ${writer.prefix}`);

  /** @returns why it failed, if it did */
  async function tryReading(work: (signal: AbortSignal) => Promise<void>, withinMs: number, stop: AbortSignal) {
    const untilMs = clock.now() + withinMs - slackMs;
    try {
      return void (await withDeadline(clock, withinMs, name, work, stop));
    } catch (error) {
      stop.throwIfAborted();
      return error instanceof DeadlineExceeded && clock.now() >= untilMs
        ? `it took more than ${time(withinMs)}; raise readTimeout`
        : reasonOf(error, context);
    }
  }

  return {
    streams: [],
    requests: [{ name, sender: writer.sender, perSecond, answerOf: (window) => valueOfWindow(window, 0) }],
    async selfTest(stop) {
      const error = await tryReading((signal) => verifyReads({ ...reader, signal }), maxSelfTestMs(spec), stop);
      if (error !== undefined) throw new ExpectedError(`probe ${name} can't read its writes back: ${error}`);
    },
    cannotDecide: (slo) => cannotCount(slo, store.seesDuplicates),
    async readBack(stop) {
      context.note(`probe ${name} is reading its writes back`);
      const found = new Map<string, number>();
      const allowed = (requestRate(spec) * (clock.now() - openedMs + limitMs)) / 1_000;
      const error = await tryReading(
        async (signal) => {
          await writer.settle();
          // Nothing else is sent any more, so the reads may use the whole rate.
          reads.perSecond = Math.min(
            world.environment.traffic?.maxRate ?? Infinity,
            Math.max(maxReadsPerSecond, 4 * perSecond),
          );
          reads.max = allowed - writer.attempts;
          await readAll({ ...reader, signal }, found);
        },
        limitMs,
        stop,
      );
      result = { found, countsCopies: store.seesDuplicates, error };
    },
    async close() {
      try {
        await writer.abandon();
        record.finish(result);
      } finally {
        await store.close();
      }
    },
  };
}
