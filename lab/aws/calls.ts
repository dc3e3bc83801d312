export interface Call {
  readonly service: string;
  readonly action: string;
  readonly principal: string | undefined;
  readonly status: number;
}

export interface CallLog {
  add(call: Call): void;
  /** Oldest first; only the last few thousand are kept. */
  list(): Call[];
  counts(): Record<string, number>;
}

const mostCalls = 4_000;

export function createCallLog(): CallLog {
  const calls: Call[] = [];
  const counts = new Map<string, number>();
  return {
    add(call) {
      if (calls.push(call) > mostCalls) calls.shift();
      const name = `${call.service}:${call.action}`;
      counts.set(name, (counts.get(name) ?? 0) + 1);
    },
    list: () => [...calls],
    counts: () => Object.fromEntries(counts),
  };
}
