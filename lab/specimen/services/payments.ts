import { randomUUID } from "node:crypto";
import type { Account } from "./accounts.ts";
import { isAccount, notFound, refused, type Answer, type Asked, type Service, type Surroundings } from "./service.ts";

interface Payment {
  readonly account: string;
  readonly to: string;
  readonly amountPence: number;
}

/** This many are remembered by their keys; the oldest are forgotten first. */
const mostRemembered = 10_000;

/**
 * `POST /payments`: pays if the account has enough. On the same pod, a repeated `idempotency-key` pays once and gets
 * the same answer, even while the first is in flight. With brokers, the event `payments.made` follows.
 */
export const payments = ({ mesh, events }: Surroundings): Service => {
  const remembered = new Map<string, Promise<Answer>>();

  async function pay({ account, to, amountPence }: Payment, { headers: context }: Asked): Promise<Answer> {
    const found = await mesh.call("accounts", { path: `/accounts/${account}`, context });
    if (found.status === 404) return refused(422, `there is no account ${account}`);
    if (found.status !== 200) return refused(502, `accounts answered ${found.status}`);
    const { balancePence } = JSON.parse(found.body.toString()) as Account;
    if (amountPence > balancePence)
      return refused(422, `account ${account} has ${balancePence} pence, and ${amountPence} were to be paid`);
    const payment = { id: `pay_${randomUUID()}`, account, to, amountPence };
    // The payer doesn't wait for the event's consumers.
    events?.use((bus) => bus.publish("payments.made", payment.id, payment));
    return { status: 201, body: { ...payment, state: "accepted" } };
  }

  return async (asked) => {
    if (asked.method !== "POST" || asked.segments.length !== 1) return notFound(asked);
    const payment = paymentIn(asked.body);
    if (!payment) return refused(400, 'give JSON such as {"account":"acc_1","to":"acc_2","amountPence":100}');
    const key = asked.headers["idempotency-key"];
    if (typeof key !== "string") return pay(payment, asked);
    const known = remembered.get(key);
    if (known) return { ...(await known), headers: { "idempotent-replayed": "true" } };
    const answer = pay(payment, asked);
    remembered.set(key, answer);
    if (remembered.size > mostRemembered) remembered.delete(remembered.keys().next().value!);
    // A request that failed may be retried.
    answer.then(
      ({ status }) => status >= 500 && remembered.delete(key),
      () => remembered.delete(key),
    );
    return answer;
  };
};

function paymentIn(body: Buffer): Payment | undefined {
  let given: Partial<Payment> | null;
  try {
    given = JSON.parse(body.toString()) as Partial<Payment> | null;
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
  const { account, to, amountPence } = given ?? {};
  const isSound =
    isAccount(account) &&
    isAccount(to) &&
    typeof amountPence === "number" &&
    Number.isInteger(amountPence) &&
    amountPence > 0;
  return isSound ? { account, to, amountPence } : undefined;
}
