import type { Clock } from "../../../../runner/core/index.ts";
import type { Probe, ProbeContext, WriteSink } from "../../../../runner/kinds/index.ts";
import type { Outcome, World } from "../../../../runner/platform/index.ts";

/** Opens a probe that writes, for a test that sends each write itself. */
export async function openWriting<P extends object>(kind: Probe<P>, settings: object, world: World, clock: Clock) {
  const sent: Parameters<WriteSink["sent"]>[0][] = [];
  const read: Parameters<WriteSink["read"]>[0][] = [];
  const context: Partial<ProbeContext> = {
    world,
    clock,
    name: "pay",
    timeoutMs: 10_000,
    note: () => {},
    writes: { sent: (batch) => sent.push(batch), read: (batch) => read.push(batch) },
  };
  const probe = await kind.open({ kind: "any", ...(kind.schema.parse(settings) as P) }, context as ProbeContext);
  const stop = new AbortController();
  const send = () => new Promise<Outcome>((resolve) => void probe.requests![0]!.sender.send(resolve));
  async function close() {
    await probe.close();
    const ids = sent.flatMap((batch) => batch.ids);
    const outcomes = sent.map((batch) => batch.outcomes).join("");
    const copies = read.flatMap((batch) => batch.copies);
    return {
      outcomes,
      copies,
      lost: ids.filter((_, n) => outcomes[n] === "a" && copies[n] === 0).sort(),
      doubled: ids.filter((_, n) => copies[n]! > 1).sort(),
      ...read.at(-1)?.ended,
    };
  }
  return {
    stop,
    send,
    close,
    async write(count: number): Promise<void> {
      for (let n = 0; n < count; n += 1) await send();
    },
    selfTest: () => probe.selfTest!(stop.signal),
    finish: () => probe.readBack!(stop.signal).then(close),
  };
}
