// etcd's clients leave a member whose connection breaks. They stay with one that hangs, or answers with errors.
import { slackMs, type Answer } from "../../../core/index.ts";
import type { EtcdAbsence, ProbeContext, ProbeStream } from "../../../kinds/index.ts";
import { EtcdFailure, type EtcdMemberClient } from "../../../platform/index.ts";
import type { OwnKeys } from "../keyspace/keys.ts";

interface MemberState {
  /** When its last acknowledged write was sent. */
  servedMs: number | undefined;
  /** When it was last found disconnected, or without an acknowledgement for a whole timeout. */
  downMs: number;
  /** The latest such time after which it has served again. */
  overcameMs: number;
  /** Whether a write has been sent to it since its last acknowledgement. */
  isOwing: boolean;
  /** When another member first acknowledged a write while this one was owing. */
  aloneSinceMs: number | undefined;
  /** Whether its connection and its port are open; undefined while that isn't known. */
  isConnected: boolean | undefined;
  isKnocking: boolean;
}

const healthy = { isOwing: false, aloneSinceMs: undefined, isConnected: undefined };

/** Finds the members whose clients are stuck, from the writes that go through its `put`. */
export class MemberWatch {
  readonly #keys: OwnKeys;
  readonly #context: ProbeContext;
  readonly #openedMs: number;
  readonly #states: ReadonlyMap<EtcdMemberClient, MemberState>;
  readonly #untested = new Set<EtcdMemberClient>();

  constructor(members: readonly EtcdMemberClient[], keys: OwnKeys, context: ProbeContext) {
    this.#keys = keys;
    this.#context = context;
    this.#openedMs = context.clock.now();
    const unknown = { servedMs: undefined, downMs: -Infinity, overcameMs: -Infinity, isKnocking: false };
    this.#states = new Map(members.map((member) => [member, { ...healthy, ...unknown }]));
    for (const member of members)
      if (context.etcdAbsences?.(member).wasHealthy === false)
        this.#listUntested(member, "no healthy voting member was identified there at the start");
  }

  readonly put: OwnKeys["put"] = (member, ...rest) => {
    const { clock } = this.#context;
    const [state, sentMs] = [this.#states.get(member)!, clock.now()];
    state.isOwing = true;
    const writing = this.#keys.put(member, ...rest);
    writing.then(
      () => {
        Object.assign(state, healthy, { servedMs: Math.max(state.servedMs ?? sentMs, sentMs) });
        if (sentMs >= state.downMs) state.overcameMs = state.downMs;
        for (const other of this.#states.values()) if (other.isOwing) other.aloneSinceMs ??= clock.now();
      },
      (error: unknown) => {
        if (isDisconnected(error)) Object.assign(state, healthy, { downMs: clock.now() });
      },
    );
    return writing;
  };

  servedAgoMs(member: EtcdMemberClient): number {
    return Math.ceil(this.#context.clock.now() - (this.#states.get(member)!.servedMs ?? this.#openedMs));
  }

  /**
   * Whether it takes connections, but has acknowledged no write for a whole timeout while others have, and the drill
   * hasn't taken it away. If the drill only may have, it is listed as not tested.
   */
  isStuck(member: EtcdMemberClient): boolean {
    const { clock, timeoutMs, etcdAbsences } = this.#context;
    const state = this.#states.get(member)!;
    // An observer isn't told what the faults hit.
    if (!etcdAbsences || clock.now() - (state.aloneSinceMs ?? Infinity) <= timeoutMs) return false;
    state.downMs = clock.now();
    const { wasHealthy, absences } = etcdAbsences(member);
    const lasting = absences.filter((absence) => !isBack(state, absence));
    if (lasting.some(({ isUnsure }) => !isUnsure) || (!wasHealthy && state.servedMs === undefined)) return false;
    if (!state.isKnocking) this.#knock(member, state);
    if (state.isConnected !== true) return false;
    if (lasting[0])
      this.#listUntested(
        member,
        `it took no writes for a time, which may be an expected effect of fault ${lasting[0].fault}`,
      );
    return lasting.length === 0;
  }

  /** For writes that go on to another member whatever this one does, because of this key of the probe. */
  listIfStuck(member: EtcdMemberClient, key: string): void {
    if (this.isStuck(member)) this.#listUntested(member, `it took no writes, which is no outage with ${key}`);
  }

  #listUntested(member: EtcdMemberClient, why: string): void {
    if (this.#untested.has(member)) return;
    this.#untested.add(member);
    this.#context.recordUntested?.({ service: "etcd", names: [member.name], why });
  }

  /** A connection to a dead machine is just as silent, but its port is too. */
  #knock(member: EtcdMemberClient, state: MemberState): void {
    const found = (isOpen: boolean): void => {
      state.isKnocking = false;
      if (state.aloneSinceMs !== undefined) state.isConnected = isOpen;
    };
    state.isKnocking = true;
    member.takesConnections(this.#context.timeoutMs).then(found, () => found(false));
  }
}

/** A fault without an undo, such as a reboot, may take effect long after its call, so the member must have been down. */
function isBack({ servedMs = -Infinity, overcameMs }: MemberState, { beganMs, endedMs, isUndone }: EtcdAbsence) {
  return endedMs !== undefined && servedMs > endedMs && (isUndone || overcameMs > beganMs);
}

/**
 * Checks with failover, except for the clients of a member that is stuck. Its share of the checks then goes to it alone,
 * so that their failures count.
 *
 * @param failover the usual check, which must write through `watch`
 */
export function withConnectedClients(
  members: readonly EtcdMemberClient[],
  watch: MemberWatch,
  { run, timeoutMs }: ProbeContext,
  failover: ProbeStream["check"],
): ProbeStream["check"] {
  /** Their clients' checks have been sent to them alone, and none has succeeded with failover since. */
  const inOutage = new Set<EtcdMemberClient>();
  let turn = 0;
  return async (signal, report): Promise<Answer> => {
    const member = members[turn++ % members.length]!;
    const isStuck = watch.isStuck(member);
    if (!isStuck && !inOutage.has(member)) return failover(signal, report);

    const client = { client: `member ${member.name}`, servedAgoMs: watch.servedAgoMs(member) };
    const withFailover = async (): Promise<Answer> => {
      const answer = await failover(signal, (detail) => report?.({ ...detail, ...client }));
      if (answer.value === "good") inOutage.delete(member);
      return answer;
    };
    report?.(client);
    inOutage.add(member);
    if (!isStuck) return withFailover();
    try {
      await watch.put(member, "connected", run.id, timeoutMs + slackMs);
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
