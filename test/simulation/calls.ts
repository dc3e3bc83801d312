import type { Rng } from "../../runner/core/rng.ts";
import type { Clock } from "../../runner/core/clock.ts";
import { codeOf } from "../../runner/platform/aws/api.ts";
import { explain } from "../../runner/platform/aws/sdk.ts";
import { asChange } from "../../runner/platform/changes.ts";
import { failure } from "../runner/faults/kubernetes/fake-kubernetes.ts";
import type { Moment, Weather } from "./life.ts";
import type { SimulatedProcess } from "./process.ts";

export interface Manner {
  /** The read-only methods. */
  readonly looks: ReadonlySet<string>;
  /** As in the real clients. */
  readonly maxAttempts: number;
  /** The timeout of a call. */
  readonly deadlineMs: number;
  readonly throttled: () => Error;
  /** The error for a lost answer, whether or not the call took effect. */
  readonly lost: () => Error;
  readonly denied: () => Error;
  readonly expired: () => Error;
  /** Whether the client retries. */
  isPassing(error: unknown): boolean;
  /** The error as the client reports it. */
  explain(error: unknown, action: string): unknown;
}

export const awsManner: Manner = {
  looks: new Set([
    "regions",
    "instances",
    "volumes",
    "isProtected",
    "tagged",
    "subnets",
    "networkAcls",
    "securityGroups",
    "networkInterfaces",
    "launchTemplates",
    "launchBasics",
    "groups",
    "activities",
    "failedRefresh",
    "accountId",
    "endsBefore",
    "targetGroups",
    "balancers",
    "targets",
    "attributes",
    "tags",
    "acls",
    "rules",
    "zoneIds",
    "balancerAddresses",
    "movedFrom",
    "active",
    "template",
    "experiment",
    "experiments",
    "chosen",
    "examples",
    "mayWe",
  ]),
  maxAttempts: 5,
  deadlineMs: Infinity,
  throttled: () => named("RequestLimitExceeded", "Request limit exceeded."),
  lost: () => named("ECONNRESET", "socket hang up"),
  denied: () => named("UnauthorizedOperation", "You are not authorized to perform this operation."),
  expired: () => named("ExpiredToken", "The security token included in the request is expired"),
  isPassing: (error) => ["RequestLimitExceeded", "ECONNRESET"].includes(codeOf(error) ?? ""),
  explain: (error, action) => explain(error, action, { region: "eu-west-1", accountId: "123456789012" }),
};

export const kubernetesManner: Manner = {
  looks: new Set(["nodes", "cluster", "clusterUid", "namespaces", "find", "all", "podUid"]),
  maxAttempts: 1,
  deadlineMs: 10_000,
  throttled: () => failure(429, "TooManyRequests"),
  lost: () => failure(0, ""),
  denied: () => failure(403, "Forbidden"),
  expired: () => failure(401, "Unauthorized"),
  isPassing: () => false,
  explain: (error) => error,
};

const never = new Promise<never>(() => {});

export interface CallsInput {
  readonly manner: Manner;
  readonly machine: Clock;
  readonly process: SimulatedProcess;
  readonly weather: Weather;
  readonly rng: Rng;
  /** Numbers a call that changes something. The result is called at each of its moments; the process may die there. */
  beginChange(action: string): (moment: Moment) => void;
  changed(): void;
  counted(): void;
}

/** A request, named after the client's method, as the weather and accidents know it. */
export interface Sent {
  readonly action: string;
  readonly isChange: boolean;
}

export interface Gate {
  /** Throws when the weather refuses the request. */
  pass(): void;
  done(): void;
}

/** Carries a request to the platform and its answer back, with delays and weather. The answer may be lost. */
export async function carry<T>(
  input: CallsInput,
  { action, isChange }: Sent,
  arrive: (gate: Gate) => Promise<T>,
): Promise<{ readonly answer: T; readonly isLost: boolean }> {
  const { manner, machine, process, weather, rng } = input;
  const legMs = (): number =>
    rng.next() < weather.slowShare ? 1_000 + rng.next() * 8_000 : 1 + (rng.next() * weather.answersWithinMs) / 2;
  input.counted();
  const at = isChange ? input.beginChange(action) : undefined;
  at?.("before");
  if (process.isDead()) return never;
  const sentMs = process.clock.now();
  at?.("sent");
  // A sent request arrives even if its sender dies.
  const gate: Gate = {
    pass() {
      if (machine.now() >= weather.expiresAtMs && machine.now() < weather.expiresAtMs + weather.expiredForMs)
        throw manner.expired();
      if (rng.next() < weather.throttledShare) throw manner.throttled();
      if (action === weather.denied) throw manner.denied();
    },
    done() {
      if (isChange) input.changed();
      at?.("meanwhile");
    },
  };
  const answer = await process.hears(
    machine.sleep(process.isDead() ? rng.next() * 3_000 : legMs()).then(() => arrive(gate)),
  );
  await process.clock.sleep(legMs());
  const isLost = rng.next() < weather.lostShare || process.clock.now() - sentMs > manner.deadlineMs;
  if (!isLost) at?.("after");
  return process.isDead() ? never : { answer, isLost };
}

/** Wraps a platform client in one process's delays and weather. */
export function throughWeather<T extends object>(client: T, input: CallsInput): T {
  const { manner, process, rng } = input;
  const call = async (
    action: string,
    make: () => Promise<unknown>,
    signal: AbortSignal | undefined,
  ): Promise<unknown> => {
    const isChange = !manner.looks.has(action);
    /** The result of a request whose answer was lost: the retry has the same token. */
    let token: { readonly answer: unknown } | undefined;
    const attempt = async (): Promise<unknown> => {
      const { answer, isLost } = await carry(input, { action, isChange }, async (gate) => {
        gate.pass();
        if (token && action === "createSecurityGroup")
          throw named("InvalidGroup.Duplicate", "The security group already exists for VPC vpc-1");
        // As in the real client, a retry doesn't take the machines that it terminated for somebody else's doing.
        if (token && (action.startsWith("create") || action === "terminate")) return token.answer;
        token = { answer: await make() };
        gate.done();
        return token.answer;
      });
      if (isLost) throw manner.lost();
      return answer;
    };
    const trying = async (): Promise<unknown> => {
      for (let tries = 1; ; tries += 1) {
        signal?.throwIfAborted();
        try {
          return await (isChange ? asChange(attempt) : attempt());
        } catch (error) {
          if (tries === manner.maxAttempts || !manner.isPassing(error)) throw manner.explain(error, action);
        }
        await process.clock.sleep(rng.next() * 100 * 2 ** tries, signal);
      }
    };
    if (!signal) return trying();
    const { promise: aborted, reject } = Promise.withResolvers<never>();
    const onAbort = (): void => reject(signal.reason);
    signal.addEventListener("abort", onAbort, { once: true });
    return Promise.race([trying(), aborted]).finally(() => signal.removeEventListener("abort", onAbort));
  };
  return new Proxy(client, {
    get(target, action: string) {
      const method = (target as Record<string, unknown>)[action];
      if (typeof method !== "function") return method;
      return (...args: unknown[]) => call(action, async () => method.apply(target, args) as unknown, signalIn(args));
    },
  });
}

function signalIn(args: readonly unknown[]): AbortSignal | undefined {
  const last = args.at(-1);
  if (last instanceof AbortSignal) return last;
  return typeof last === "object" && last !== null && "signal" in last && last.signal instanceof AbortSignal
    ? last.signal
    : undefined;
}

function named(name: string, message: string): Error {
  return Object.assign(new Error(message), { name });
}
