import { useCluster } from "./cluster/index.ts";
import { createShop, type ServerName, type Shop } from "./survey/shop/index.ts";
import { expectWitnessedSurvey, stopBackends, type Trial } from "./survey/shop/trial.ts";

const nodeItself = ["node", "src/server.mjs"];

const trials: Record<string, readonly [ServerName, what: string, Trial][]> = {
  "proxies and Spring Boot": [
    ["edge", "Traefik without a preStop hook", { through: "orders", cause: "no-prestop" }],
    ["front", "a sound nginx", { through: "orders" }],
    ["payments", "Spring Boot", {}],
  ],
  Express: [
    [
      "cart",
      "npm start",
      {
        cause: "exits-with-requests",
        byHand: { command: nodeItself, env: [{ name: "GRACEFUL_SHUTDOWN", value: "true" }] },
      },
    ],
    ["search", "a shell as its first process", { cause: "no-sigterm", byHand: { command: nodeItself } }],
    ["reviews", "too short a grace period", { cause: "killed-after-grace" }],
  ],
  "gunicorn and databases": [
    ["orders", "a sound gunicorn", {}],
    ["catalog", "a slow start behind a TCP probe", { cause: "slow-start-tcp-probe" }],
    ["pgbouncer", "PgBouncer", { through: "orders", cause: "exits-with-requests" }],
    ["postgres", "a lone PostgreSQL", { through: "orders", cause: "one-replica" }],
    ["redis", "a lone Redis", { through: "cart", cause: "one-replica" }],
  ],
};

describe("a survey agrees with a witness at the front door, and its fixes end the losses,", function () {
  this.timeout("15m");
  useCluster();
  let shop: Shop;
  before(async () => {
    shop = await createShop();
  });
  beforeEach(() => stopBackends(shop));

  for (const [group, rows] of Object.entries(trials)) {
    describe(`among ${group},`, () => {
      for (const [name, what, trial] of rows)
        it(`for ${name}: ${what}`, () => expectWitnessedSurvey(shop, name, trial));
    });
  }
});
