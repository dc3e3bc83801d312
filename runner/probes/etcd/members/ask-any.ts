import { messageOf, type Clock } from "../../../core/index.ts";
import type { EtcdMemberClient } from "../../../platform/index.ts";

interface Failover {
  readonly members: readonly EtcdMemberClient[];

  readonly hedgeMs: number;
  readonly timeoutMs: number;
  readonly clock: Clock;
}

/** Tries one member, then the next if that fails or is silent. Throws the last failure if none answers in time. */
export function askAny<T>(
  { members, hedgeMs, timeoutMs, clock }: Failover,
  ask: (member: EtcdMemberClient, leftMs: number) => Promise<T>,
): Promise<T> {
  const deadlineMs = clock.now() + timeoutMs;
  const { promise, resolve, reject } = Promise.withResolvers<T>();
  let asked = 0;
  let failed = 0;
  let takeBack = (): void => {};
  const askNext = (): void => {
    takeBack();
    const leftMs = deadlineMs - clock.now();
    if (leftMs <= 0) return reject(new Error("no answer"));
    if (asked === members.length) {
      takeBack = clock.schedule(deadlineMs, () => reject(new Error("no answer")));
      return;
    }
    const member = members[asked]!;
    asked += 1;
    const turn = asked;
    takeBack = clock.schedule(clock.now() + Math.min(hedgeMs, leftMs), askNext);
    ask(member, leftMs).then(
      (answer) => {
        takeBack();
        resolve(answer);
      },
      (error: unknown) => {
        failed += 1;
        if (failed === members.length) {
          takeBack();
          reject(new Error(messageOf(error)));
        } else if (turn === asked) askNext();
      },
    );
  };
  askNext();
  return promise;
}
