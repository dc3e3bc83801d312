import { cpSync } from "node:fs";
import { expectEnded } from "../../e2e/firedrill.ts";
import type { User } from "../../hosts/platform/index.ts";
import { afterTest } from "../../scratch.ts";
import { witnessed, type Witness } from "../../witness/witnessed.ts";
import type { StoredEvent, Write } from "./client.ts";
import type { Kafka } from "./cluster.ts";

export interface Seen {
  /** The witness's own. */
  readonly writes: readonly Write[];
  /** Those that were acknowledged, and are gone. */
  readonly lost: readonly Write[];
  /** The longest time in which some partition acknowledged none. */
  readonly longestGapMs: number;
  /** What everybody else wrote, as the topic has it at the end. */
  readonly events: readonly StoredEvent[];
  /** Right after the verdict. */
  readonly unsettled: readonly string[];
}

interface RunOptions {
  readonly topic?: string;
  /** The drill's parameters, as `name=value`. */
  readonly set?: readonly string[];
  /** The test keeps the cluster from coming to rest. */
  readonly mayStayBroken?: boolean;
  /** Runs beside the drill. */
  readonly during?: (run: ReturnType<User["start"]>) => Promise<unknown>;
}

/**
 * Runs a drill, given by its name or its keys, beside a producer on the same topic, and expects this exit code. It may
 * only hold if every replica is in sync by then, and if that producer lost nothing.
 */
export async function runWitnessed(
  kafka: Kafka,
  user: User,
  code: number,
  drill: string | object,
  { topic = "drills.events", set = [], mayStayBroken = false, during }: RunOptions = {},
) {
  const keep = process.env["FIREDRILL_TEST_KEEP"];
  if (keep) afterTest(() => user.runs.isEmpty() || cpSync(user.runs.path, keep, { recursive: true }));
  const producer = await kafka.produce(topic);
  let unsettled: string[] = [];
  const witness: Witness<Seen> = {
    mayStayBroken,
    unsettled: () => kafka.unsettled(),
    async stop() {
      const writes = await producer.stop();
      const all = await kafka.read(topic);
      const stored = new Set(all.map(({ text }) => text));
      const lost = writes.filter(({ outcome, text }) => outcome === "ok" && !stored.has(text));
      const events = all.filter(({ text }) => !text.startsWith("witness-"));
      return { writes, lost, longestGapMs: longestGapMs(writes), events, unsettled };
    },
    contradictions: ({ verdict }, { lost }) =>
      verdict.value === "held" ? [...unsettled, ...(lost.length > 0 ? [`${lost.length} events were lost`] : [])] : [],
  };
  const options = ["--env", "environments/default.yaml", "--yes", ...set.flatMap((one) => ["--set", one])];
  const args = ["run", typeof drill === "string" ? drill : user.drill(drill), ...options];
  const { ended, seen } = await witnessed(witness, user.runs, async () => {
    const run = user.start(...args);
    const [result] = await Promise.all([run.ended, during?.(run)]);
    unsettled = await kafka.unsettled();
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(result.stdout);
    return expectEnded(code, args, result);
  });
  return { ...user.runs.report(), stdout: ended.stdout, seen };
}

function longestGapMs(writes: readonly Write[]): number {
  const gaps = [...Map.groupBy(writes, ({ partition }) => partition).values()].flatMap((its) => {
    const times = its.filter((one) => one.outcome === "ok" || one === its.at(-1)).map(({ answeredMs }) => answeredMs);
    return times.map((ms, at) => ms - (times[at - 1] ?? its[0]!.sentMs));
  });
  return Math.max(0, ...gaps);
}
