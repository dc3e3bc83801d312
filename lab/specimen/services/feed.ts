import type { Account, Card } from "./accounts.ts";
import { isAccount, notFound, ok, refused, type MeshAnswer, type Service, type Surroundings } from "./service.ts";

/** This many payments are remembered; the oldest are forgotten first. */
const mostRemembered = 1_000;

interface Paid {
  readonly account: string;
  readonly amountPence: number;
}

/**
 * `GET /feed/:account`: the account's feed, put together from accounts and cards, which it calls at the same time, and
 * payments that it has heard of.
 */
export const feed = ({ mesh, events }: Surroundings): Service => {
  const heard: Paid[] = [];
  events?.use((bus) =>
    bus.follow("payments.made", (text) => {
      const paid = paidIn(text);
      if (paid && heard.push(paid) > mostRemembered) heard.shift();
    }),
  );
  return async (asked) => {
    const [, account, ...rest] = asked.segments;
    if (asked.method !== "GET" || rest.length > 0 || !isAccount(account)) return notFound(asked);
    const { headers: context } = asked;
    const answers = await Promise.all(
      ["accounts", "cards"].map((service) => mesh.call(service, { path: `/${service}/${account}`, context })),
    );
    const bad = answers.find(({ status }) => status !== 200);
    if (bad) return refused(502, `accounts or cards answered ${bad.status}`);
    const [{ balancePence }, own] = answers.map(jsonOf) as [Account, Card[]];
    const paid = heard.flatMap(({ account: from, amountPence }) =>
      from === account ? [{ kind: "payment", amountPence }] : [],
    );
    return ok({
      account,
      items: [
        { kind: "balance", balancePence },
        ...own.map(({ lastFour, state }) => ({ kind: "card", lastFour, state })),
        ...paid,
      ],
    });
  };
};

const jsonOf = ({ body }: MeshAnswer): unknown => JSON.parse(body.toString());

function paidIn(text: string): Paid | undefined {
  try {
    const { account, amountPence } = JSON.parse(text) as Partial<Paid>;
    return account === undefined || amountPence === undefined ? undefined : { account, amountPence };
  } catch (error) {
    if (error instanceof SyntaxError) return undefined;
    throw error;
  }
}
