import { isAccount, notFound, numberFrom, ok, refused, type Service } from "./service.ts";

export interface Account {
  readonly id: string;
  readonly balancePence: number;
  readonly currency: "GBP";
}

/** `GET /accounts/:id` */
export const accounts = (): Service => (asked) => {
  const [, id, ...rest] = asked.segments;
  if (asked.method !== "GET" || rest.length > 0) return notFound(asked);
  if (!isAccount(id)) return refused(404, `there is no account ${id ?? ""}`);
  return ok({ id, balancePence: numberFrom(`balance of ${id}`, 500_000), currency: "GBP" } satisfies Account);
};

export interface Card {
  readonly id: string;
  readonly account: string;
  readonly lastFour: string;
  readonly state: "active" | "frozen";
}

/** `GET /cards/:account` */
export const cards = (): Service => (asked) => {
  const [, account, ...rest] = asked.segments;
  if (asked.method !== "GET" || rest.length > 0 || !isAccount(account)) return notFound(asked);
  const lastFour = String(numberFrom(`card of ${account}`, 10_000)).padStart(4, "0");
  return ok([
    {
      id: account.replace("acc_", "card_"),
      account,
      lastFour,
      state: numberFrom(`state of ${account}`, 20) === 0 ? "frozen" : "active",
    },
  ] satisfies Card[]);
};

interface Pot {
  readonly id: string;
  readonly name: string;
  readonly balancePence: number;
}

const names = ["Holidays", "Rent", "Rainy days"];

/** `GET /pots/:account`: what was put aside, zero to three pots. */
export const pots = (): Service => (asked) => {
  const [, account, ...rest] = asked.segments;
  if (asked.method !== "GET" || rest.length > 0 || !isAccount(account)) return notFound(asked);
  const count = numberFrom(`pots of ${account}`, names.length + 1);
  return ok(
    names.slice(0, count).map((name, index): Pot => ({
      id: `${account.replace("acc_", "pot_")}_${index}`,
      name,
      balancePence: numberFrom(`${name} of ${account}`, 100_000),
    })),
  );
};
