// etcd's clients leave a member whose connection breaks. They stay with one that hangs, or answers with errors.
import { slackMs, type Answer } from "../../../core/index.ts";
import type { ProbeContext, ProbeStream } from "../../../kinds/index.ts";
import { EtcdFailure, type EtcdMemberClient } from "../../../platform/index.ts";
import type { OwnKeys } from "../keyspace/keys.ts";

interface MemberState {
  /** When its last acknowledged write was sent. */
  servedMs: number;
  /** Whether a write has been sent to it since its last acknowledgement. */
  isOwing: boolean;
  /** When another member first acknowledged a write while this one was owing. */
  aloneSinceMs: number | undefined;
  /** Whether its connection and its port are open; undefined while that isn't known. */
  isConnected: boolean | undefined;
  isKnocking: boolean;
  /** Its clients' checks have been sent to it alone, and none has succeeded yet. */
  hasOutage: boolean;
}

/**
 * Checks with failover, except for the clients of a member that takes connections, but has acknowledged no write for a
 * whole timeout while others have. Its share of the checks then goes to it alone, so that their failures count.
 *
 * @param failover creates the usual check, which must write through the keys that it is given
 */
export function withConnectedClients(
  members: readonly EtcdMemberClient[],
  keys: OwnKeys,
  { run, timeoutMs, clock }: ProbeContext,
  failover: (keys: OwnKeys) => ProbeStream["check"],
): ProbeStream["check"] {
  const healthy = { isOwing: false, aloneSinceMs: undefined, isConnected: undefined };
  const states = new Map<EtcdMemberClient, MemberState>(
    members.map((member) => [member, { ...healthy, servedMs: clock.now(), isKnocking: false, hasOutage: false }]),
  );

  const put: OwnKeys["put"] = (member, ...rest) => {
    const [state, sentMs] = [states.get(member)!, clock.now()];
    state.isOwing = true;
    const writing = keys.put(member, ...rest);
    writing.then(
      () => {
        Object.assign(state, healthy, { servedMs: Math.max(state.servedMs, sentMs) });
        for (const other of states.values()) if (other.isOwing) other.aloneSinceMs ??= clock.now();
      },
      (error: unknown) => {
        if (isDisconnected(error)) Object.assign(state, healthy);
      },
    );
    return writing;
  };
  // A connection to a dead machine is just as silent, but its port is too.
  const knock = (member: EtcdMemberClient, state: MemberState): void => {
    const found = (isOpen: boolean): void => {
      state.isKnocking = false;
      if (state.aloneSinceMs !== undefined) state.isConnected = isOpen;
    };
    state.isKnocking = true;
    member.takesConnections(timeoutMs).then(found, () => found(false));
  };

  const check = failover({ ...keys, put });
  let turn = 0;
  return async (signal, report): Promise<Answer> => {
    const member = members[turn++ % members.length]!;
    const state = states.get(member)!;
    const isAlone = clock.now() - (state.aloneSinceMs ?? Infinity) > timeoutMs;
    if (isAlone && !state.isKnocking) knock(member, state);
    const isStuck = isAlone && state.isConnected === true;
    if (!isStuck && !state.hasOutage) return check(signal, report);

    const client = { client: `member ${member.name}`, servedAgoMs: Math.ceil(clock.now() - state.servedMs) };
    const withFailover = async (): Promise<Answer> => {
      const answer = await check(signal, (detail) => report?.({ ...detail, ...client }));
      if (answer.value === "good") state.hasOutage = false;
      return answer;
    };
    report?.(client);
    state.hasOutage = true;
    if (!isStuck) return withFailover();
    try {
      await put(member, "connected", run.id, timeoutMs + slackMs);
      return { value: "good" };
    } catch (error) {
      if (!isDisconnected(error) || signal.aborted) throw error;
      return withFailover();
    }
  };
}

function isDisconnected(error: unknown): boolean {
  return error instanceof EtcdFailure && (error.unsent || error.kind === "refused" || error.kind === "lost");
}
