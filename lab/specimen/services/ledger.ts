import { consume, Unfit } from "./consume.ts";
import { isAccount } from "./customers.ts";
import { notFound, ok, type Service, type Surroundings } from "./service.ts";

/** A ledger writes several bookings at once. */
const everyMs = 500;

/** Books each payment that was made, and publishes an event. `GET /ledger`: how many this pod has booked. */
export const ledger = ({ events }: Surroundings): Service => {
  let booked = 0;
  if (events) {
    consume(events, {
      topic: "payments.made",
      group: "ledger",
      everyMs,
      async take(text, { publish }) {
        const { id, account } = paymentIn(text);
        await publish("ledger.booked", id, { id, account });
        booked += 1;
      },
    });
  }
  return (asked) => (asked.method === "GET" && asked.segments.length === 1 ? ok({ booked }) : notFound(asked));
};

/** @throws Unfit when it isn't one */
export function paymentIn(text: string): { readonly id: string; readonly account: string } {
  let given: { id?: unknown; account?: string } | null;
  try {
    given = JSON.parse(text) as typeof given;
  } catch (error) {
    if (error instanceof SyntaxError) throw new Unfit("it is not JSON", { cause: error });
    throw error;
  }
  const { id, account } = given ?? {};
  if (typeof id !== "string" || !isAccount(account)) throw new Unfit("it names no payment of an account");
  return { id, account };
}
