import { open, readdir, stat } from "node:fs/promises";
import { basename, dirname, extname, join } from "node:path";
import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { duration } from "../../../../scenarios/schema.ts";
import { ExpectedError, messageOf, type Answer } from "../../../core/index.ts";
import type { Environment } from "../../../environment/index.ts";
import { defineProbe, type ProbeContext, type ProbeStream } from "../../../kinds/index.ts";
import { done, linesOf, unless, type Change } from "../../../platform/index.ts";

/** How long a call may take to appear: CloudTrail promises 15 minutes, a log file has it at once. */
const usualPatienceMs = { cloudtrail: 15 * 60_000, kubernetes: 30_000 } as const;
/** How far AWS's clock may be from ours. */
const clockToleranceMs = 5 * 60_000;

type Audited = Change & { readonly requestId: string };

export default defineProbe<{ patience?: number }>({
  summary: "checks that audit logs record the faults' API calls",
  description:
    "It looks in CloudTrail and the Kubernetes audit log for firedrill's own successful calls that injected or undid a fault. The result is unknown if the faults make no such calls, as with faults over ssh.",
  notes: [
    "CloudTrail may take 15 minutes, so raise the example's `recoversWithin` to 20m for it, and `recovery.timeout` beyond that. AWS allows two lookups a second per account and region, so keep `every` at several seconds.",
    "For Kubernetes, the environment file needs `kubernetes.auditLog`.",
  ],
  example: { patience: "20m" },
  schema: z.strictObject({
    patience: duration
      .optional()
      .describe(
        "How long a change may take to appear; defaults to 15m for CloudTrail and 30s for the Kubernetes audit log",
      ),
  }),
  permissions: { iam: ["cloudtrail:LookupEvents"], eitherPlatform: true },
  defaults: { everyMs: 5_000, timeoutMs: 30_000 },
  traits: {
    wording: {
      failed: "changes were missing from the audit log",
      still: "changes were still missing from the audit log",
    },
  },

  async preflight(_spec, { name, world: { environment } }) {
    const { auditLog } = requireLogs(environment, name).kubernetes ?? {};
    if (auditLog !== undefined) await opened(auditLog, "", name);
  },

  async open({ patience }, context) {
    const { aws, kubernetes } = requireLogs(context.world.environment, context.name);
    const streams: ProbeStream[] = [];
    const closing = new AbortController();
    if (aws) streams.push(await cloudTrailStream(context, patience ?? usualPatienceMs.cloudtrail, closing.signal));
    if (kubernetes)
      streams.push(await kubernetesStream(context, kubernetes.auditLog, patience ?? usualPatienceMs.kubernetes));
    return {
      streams: streams.map((stream) => unknownWithoutCalls(stream, context)),
      close: async () => closing.abort(new Error("the probe is closed")),
    };
  },
});

/** No call is missing if the faults made none, as over ssh, but that shows nothing about the logs. */
function unknownWithoutCalls(stream: ProbeStream, { areFaultsOver, changes }: ProbeContext): ProbeStream {
  // Probes are opened before the first fault.
  const hasFaults = areFaultsOver?.() === false;
  if (!hasFaults) return stream;
  return {
    ...stream,
    check: async (signal) =>
      areFaultsOver() && audited(changes(), () => true).length === 0
        ? { value: "unknown", why: "the faults made no API call that an audit log would record" }
        : stream.check(signal),
  };
}

function requireLogs(environment: Environment, probe: string): Pick<Environment, "aws" | "kubernetes"> {
  if (environment.aws || environment.kubernetes) return environment;
  const reason = `environment ${environment.name} has no aws section and no kubernetes section, so there is no audit log`;
  throw ExpectedError.ofProbe(probe, reason);
}

async function cloudTrailStream(
  { world, clock, name, changes }: ProbeContext,
  patienceMs: number,
  closing: AbortSignal,
): Promise<ProbeStream> {
  const trail = await world.cloudTrail();
  const found = new Set<string>();
  const utc = (clockMs: number): number => clock.wall() - clock.now() + clockMs;
  const missing = (): Audited[] =>
    audited(changes(), (service) => service !== "kubernetes").filter(({ requestId }) => !found.has(requestId));
  /** Lookups are rate-limited, so concurrent checks share the one in progress. */
  let lookingUp: Promise<void> | undefined;
  const lookUp = async (): Promise<void> => {
    for (const [action, calls] of Map.groupBy(missing(), (call) => call.action)) {
      const sent = calls.map(({ sentMs }) => utc(sentMs));
      const window = { fromMs: Math.min(...sent) - clockToleranceMs, toMs: Math.max(...sent) + clockToleranceMs };
      for (const id of await trail.requestIds(action, window, closing)) found.add(id);
    }
  };
  return {
    name: `${name}/cloudtrail`,
    indirect: true,
    async check() {
      try {
        await (lookingUp ??= lookUp().finally(() => (lookingUp = undefined)));
      } catch (error) {
        return { value: "unknown", why: `CloudTrail: ${messageOf(error)}` };
      }
      return answer("CloudTrail", missing(), patienceMs, clock.now());
    },
  };
}

async function kubernetesStream(
  { clock, name, run, changes }: ProbeContext,
  path: string | undefined,
  patienceMs: number,
): Promise<ProbeStream> {
  const log = path === undefined ? undefined : await opened(path, `run/${run.id}`, name);
  return {
    name: `${name}/kubernetes`,
    indirect: true,
    async check(signal) {
      const calls = audited(changes(), (service) => service === "kubernetes");
      if (!log)
        return calls.length === 0
          ? { value: "good" }
          : { value: "unknown", why: "the environment file does not say where the audit log is: kubernetes.auditLog" };
      try {
        const found = await log.read(signal);
        return answer(
          "the Kubernetes audit log",
          calls.filter(({ requestId }) => !found.has(requestId)),
          patienceMs,
          clock.now(),
        );
      } catch (error) {
        return { value: "unknown", why: `the Kubernetes audit log: ${messageOf(error)}` };
      }
    },
  };
}

async function opened(path: string, mark: string, name: string): Promise<Awaited<ReturnType<typeof followAuditLog>>> {
  try {
    return await followAuditLog(path, mark);
  } catch (error) {
    throw ExpectedError.ofProbe(name, `kubernetes.auditLog can't be read: ${messageOf(error)}`, undefined, {
      cause: error,
    });
  }
}

/** The calls that injected or undid faults. Refused or unanswered calls may not be logged, so they are left out. */
function audited(changes: readonly Change[], isOfThisLog: (service: Change["service"]) => boolean): Audited[] {
  return changes.filter(
    (change): change is Audited =>
      isOfThisLog(change.service) &&
      change.outcome === done &&
      change.requestId !== null &&
      (change.act?.during === "inject" || change.act?.during === "undo"),
  );
}

function answer(log: string, missing: readonly Audited[], patienceMs: number, nowMs: number): Answer {
  const [overdue] = missing.filter(({ endedMs }) => nowMs - endedMs > patienceMs);
  if (overdue) {
    const { service, action, target, requestId } = overdue;
    const call = service === "kubernetes" ? action : `${service}:${action}`;
    return {
      value: "bad",
      why: `not in ${log} after ${formatDuration(patienceMs)}: ${call} of ${target} (request ${requestId})`,
    };
  }
  return missing.length === 0 ? { value: "good" } : { value: "unknown", why: `not yet in ${log}` };
}

interface AuditLog {
  /** Reads what was appended, and returns the `auditID`s of all of the run's events so far. */
  read(signal: AbortSignal): Promise<ReadonlySet<string>>;
}

/**
 * Follows an audit log from its current end, across rotations: all `*.log` files of a folder, or a file and its
 * `audit-<time>.log` siblings. Skips events without `mark` in their user agent.
 */
async function followAuditLog(path: string, mark: string): Promise<AuditLog> {
  const found = new Set<string>();
  /** How far each file has been read, by device and inode, since rotation renames it. */
  const readTo = new Map<string, number>();
  for (const file of await filesOf(path)) readTo.set(file.key, file.size);
  return {
    async read(signal) {
      for (const { name, key, size } of await filesOf(path)) {
        const known = readTo.get(key) ?? 0;
        // A file that has shrunk was truncated in place.
        const from = known > size ? 0 : known;
        if (from === size) continue;
        readTo.set(key, from + (await readEvents(name, from, size, signal, (line) => takeEvent(line, mark, found))));
      }
      return found;
    },
  };
}

function takeEvent(line: string, mark: string, found: Set<string>): void {
  if (!line.includes(mark)) return;
  const { auditID, userAgent } = JSON.parse(line) as { auditID?: string; userAgent?: string };
  if (auditID !== undefined && userAgent?.includes(mark)) found.add(auditID);
}

interface LogFile {
  readonly name: string;
  readonly key: string;
  readonly size: number;
}

async function filesOf(path: string): Promise<LogFile[]> {
  const isFolder = (await stat(path)).isDirectory();
  const folder = isFolder ? path : dirname(path);
  const [own, ending] = [basename(path), extname(path)];
  const stem = `${basename(path, ending)}-`;
  const names = (await readdir(folder)).filter((name) =>
    isFolder ? name.endsWith(".log") : name === own || (name.startsWith(stem) && name.endsWith(ending)),
  );
  const files = await Promise.all(names.map((name) => lookAtFile(join(folder, name))));
  return files.filter((file) => file !== undefined);
}

/** Undefined if it was removed after being listed. */
async function lookAtFile(name: string): Promise<LogFile | undefined> {
  const stats = await unless(["ENOENT"], stat(name));
  return stats && { name, key: `${stats.dev}:${stats.ino}`, size: stats.size };
}

/** @returns the number of bytes in complete lines; a partial line is read again later */
async function readEvents(
  name: string,
  from: number,
  to: number,
  signal: AbortSignal,
  take: (line: string) => void,
): Promise<number> {
  const file = await open(name);
  try {
    let whole = 0;
    let sinceEnd = 0;
    const bytes = file.createReadStream({ start: from, end: to - 1, signal, autoClose: false });
    const counted = async function* (): AsyncGenerator<Buffer> {
      for await (const chunk of bytes as AsyncIterable<Buffer>) {
        const end = chunk.lastIndexOf(0x0a);
        if (end >= 0) whole += sinceEnd + end + 1;
        sinceEnd = end >= 0 ? chunk.length - end - 1 : sinceEnd + chunk.length;
        yield chunk;
      }
    };
    for await (const line of linesOf(counted())) take(line);
    return whole;
  } finally {
    await file.close();
  }
}
