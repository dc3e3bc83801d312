import { setMaxListeners } from "node:events";
import { listed } from "../../core/index.ts";
import type { AddressFilter } from "../../platform/index.ts";
import type { OperationResult, Session } from "./session.ts";

/**
 * Makes each check ask all addresses of the name that it looks up. If they took turns, good answers from the others
 * would split the outage of one into many short ones.
 *
 * @param session of a probe that looks up one name in each check, and keeps no connection
 */
export function askingEachAddress(session: Session, usable: AddressFilter): Session {
  return {
    close: () => session.close(),
    async check(signal, services) {
      setMaxListeners(0, signal);
      let addresses: readonly string[] = [];
      let others: Promise<PromiseSettledResult<OperationResult>[]> | undefined;
      const ask = (address: string) => session.check(signal, { ...services, resolve: async () => [address] });
      const first = await session.check(signal, {
        ...services,
        async resolve(host) {
          addresses = await usable(await services.resolve(host));
          others = Promise.allSettled(addresses.slice(1).map(ask));
          return addresses.slice(0, 1);
        },
      });
      const rest = ((await others) ?? []).map((one) => {
        if (one.status === "rejected") throw one.reason;
        return one.value;
      });
      return worstOf([first, ...rest], addresses);
    },
  };
}

/** Names the addresses unless all gave the same answer. */
function worstOf(results: readonly OperationResult[], addresses: readonly string[]): OperationResult {
  const failures = results.filter((one) => one.value !== "good");
  // A rejected login may become unknown, which must not hide an address that is down.
  const worst = failures.find(({ value, unauthenticated }) => value === "bad" && !unauthenticated) ?? failures[0];
  if (!worst) return { value: "good" };
  const at = results.flatMap((one, index) => (one.value !== "good" && one.why === worst.why ? addresses[index]! : []));
  return at.length === results.length ? worst : { ...worst, why: `${worst.why} at ${listed(at)}` };
}
