import { messageOf } from "../../core/index.ts";
import { EtcdFailure } from "./failure.ts";
import type { EtcdFleet, EtcdMemberClient } from "./client.ts";

type Ask<T> = (member: EtcdMemberClient) => Promise<T>;

/**
 * Asks all members at once and takes the first answer, so that members that are down cause no delay. Only for
 * idempotent requests.
 *
 * @throws Error with the reasons, when none answers
 */
export async function anyMember<T>({ members }: Pick<EtcdFleet, "members">, ask: Ask<T>): Promise<T> {
  try {
    return await Promise.any(members.map(ask));
  } catch (error) {
    const whys = error instanceof AggregateError ? error.errors.map(messageOf) : [messageOf(error)];
    throw new Error(`etcd: ${[...new Set(whys)].join("; ") || "it has no members"}`, { cause: error });
  }
}

/**
 * Asks one member, and tries the next only if nothing was sent: for requests that must not arrive again after they were
 * undone.
 *
 * @throws EtcdFailure
 */
export async function oneMember<T>({ members }: Pick<EtcdFleet, "members">, ask: Ask<T>): Promise<T> {
  let failure = new EtcdFailure("refused", "etcd has no members");
  for (const member of members) {
    try {
      return await ask(member);
    } catch (error) {
      if (!(error instanceof EtcdFailure && error.unsent)) throw error;
      failure = error;
    }
  }
  throw failure;
}
