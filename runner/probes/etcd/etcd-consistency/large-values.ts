import type { EtcdStore, Kv, Row, Step, StepAnswer, WatchEvent } from "../../../platform/index.ts";

/** The name of a value that is padded to this size on its way to etcd, such as `c3-17+4096`. */
export function largeValue(value: string, sizeBytes: number): string {
  return `${value}+${sizeBytes}`;
}

/** The size in etcd of the value with this name. */
export function sizeOf(name: string): number {
  return Number(/\+(\d{1,6})$/.exec(name)?.[1] ?? name.length);
}

/** The padding repeats the name, so that a part of another value is noticed in it. */
function padded(name: string): string {
  return name.padEnd(sizeOf(name), ` ${name}`);
}

const longestName = 40;

/** A damaged value gets a name that nobody wrote. */
function unpadded(value: string): string {
  const [name = ""] = value.slice(0, longestName).split(" ", 1);
  return padded(name) === value ? name : `damaged ${name}`;
}

const kvOf = ([value, ...rest]: Kv): Kv => [unpadded(value), ...rest];
const rowOf = ([key, ...kv]: Row): Row => [key, ...kvOf(kv)];

function stepOf(step: Step): Step {
  if (step[0] !== "put") return step;
  const [kind, key, value, ...lease] = step;
  return [kind, key, padded(value), ...lease];
}

function answerOf([kind]: Step, answer: StepAnswer): StepAnswer {
  if (kind === "range") return (answer as readonly Row[]).map(rowOf);
  return kind === "get" && answer !== null ? kvOf(answer as Kv) : answer;
}

function eventOf(event: WatchEvent): WatchEvent {
  if (event[0] === "delete") return event;
  const [kind, ...row] = event;
  return [kind, ...rowOf(row)];
}

/** A store that takes and returns the names of large values, which keeps their padding out of the history. */
export function withLargeValues(store: EtcdStore): EtcdStore {
  return {
    ...store,
    put: (k, v, lease, timeoutMs) => store.put(k, padded(v), lease, timeoutMs),
    async get(k, options, timeoutMs) {
      const { r, kv } = await store.get(k, options, timeoutMs);
      return { r, kv: kv && kvOf(kv) };
    },
    async range(k, end, options, timeoutMs) {
      const { r, rows } = await store.range(k, end, options, timeoutMs);
      return { r, rows: rows.map(rowOf) };
    },
    async txn(compare, success, failure, timeoutMs) {
      const answer = await store.txn(compare, success.map(stepOf), failure.map(stepOf), timeoutMs);
      const taken = answer.succeeded ? success : failure;
      return { ...answer, responses: answer.responses.map((one, index) => answerOf(taken[index]!, one)) };
    },
    watch: (request, { told, ended }, timeoutMs) =>
      store.watch(
        request,
        { told: (response) => told({ ...response, events: response.events.map(eventOf) }), ended },
        timeoutMs,
      ),
  };
}
