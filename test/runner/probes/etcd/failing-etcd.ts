import type { Clock, Rng } from "../../../../runner/core/index.ts";
import { EtcdFailure } from "../../../../runner/platform/etcd/failure.ts";
import type { EtcdFleet, EtcdMemberClient } from "../../../../runner/platform/etcd/client.ts";

/** An etcd whose outage is known exactly. Times are clock milliseconds. */
export interface FailingEtcd {
  readonly members: number;
  /** When it has no leader, and what happens to writes once a member has noticed. Until then they are lost. */
  readonly outage:
    | { readonly fromMs: number; readonly toMs: number; readonly writes: "wait" | "are refused" | "are lost" }
    | undefined;
  /** The first few members are down for a while. */
  readonly down: {
    readonly members: number;
    readonly fromMs: number;
    readonly toMs: number;
    readonly how: "killed" | "cut off";
  };
  /** Each leg to or from a member takes one to two times this. */
  readonly legMs: number;
  /** So does a commit; a share of them takes four times as long. */
  readonly commitMs: number;
  readonly slowShare: number;
}

/** When a write is answered, and why it is refused. */
interface Fate {
  readonly atMs: number;
  readonly why?: string;
}

const lost: Fate = { atMs: Infinity };

export function failingEtcd(
  { members, outage, down, legMs, commitMs, slowShare }: FailingEtcd,
  clock: Clock,
  rng: Rng,
): EtcdFleet {
  const legOf = (): number => legMs * (1 + rng.next());
  const member = (index: number): EtcdMemberClient => {
    const noticedMs = outage ? outage.fromMs + (outage.toMs - outage.fromMs) * rng.next() : 0;
    const isDown = (atMs: number): boolean => index < down.members && atMs >= down.fromMs && atMs < down.toMs;
    const fateOf = (sentMs: number): Fate => {
      const thereMs = sentMs + legOf();
      if (isDown(thereMs)) return down.how === "killed" ? { atMs: thereMs + legOf(), why: "connection refused" } : lost;
      const takesMs = commitMs * (1 + rng.next()) * (rng.next() < slowShare ? 4 : 1);
      let begunMs = thereMs;
      if (outage && thereMs + takesMs >= outage.fromMs && thereMs < outage.toMs) {
        if (thereMs < noticedMs || outage.writes === "are lost") return lost;
        if (outage.writes === "are refused") return { atMs: thereMs + legOf(), why: "etcdserver: no leader" };
        begunMs = outage.toMs;
      }
      const atMs = begunMs + takesMs + legOf();
      return isDown(atMs) ? lost : { atMs };
    };
    const client: Partial<EtcdMemberClient> = {
      name: `peer-${index + 1}`,
      async put(_key, _value, timeoutMs) {
        const { atMs, why } = fateOf(clock.now());
        const untilMs = clock.now() + timeoutMs;
        await clock.sleep(Math.min(atMs, untilMs) - clock.now());
        if (atMs > untilMs) throw new EtcdFailure("silent", "no answer");
        if (why !== undefined) throw new EtcdFailure("answered", why);
      },
      deletePrefix: async () => {},
    };
    return client as EtcdMemberClient;
  };
  return {
    members: Array.from({ length: members }, (_, index) => member(index)),
    warm: async () => {},
    statuses: async () => [],
    close: async () => {},
  };
}
