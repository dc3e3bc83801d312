import { accounts, cards, pots } from "./accounts.ts";
import { apiGateway } from "./api-gateway.ts";
import { feed } from "./feed.ts";
import { ledger, notifications } from "./consumers.ts";
import { payments } from "./payments.ts";
import type { Service, Surroundings } from "./service.ts";

export const services: Readonly<Record<string, (surroundings: Surroundings) => Service>> = {
  "api-gateway": apiGateway,
  accounts,
  cards,
  pots,
  feed,
  payments,
  ledger,
  notifications,
};
