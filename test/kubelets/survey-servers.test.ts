import { useCluster } from "./cluster/index.ts";
import { createShop, type ServerName, type Shop } from "./survey/shop/index.ts";
import { expectWitnessedSurvey, stopBackends, type Trial } from "./survey/shop/trial.ts";

const command = ["node", "src/server.mjs"];
const env = (name: string, value: string) => [{ name, value }];
const pgIsReady = {
  tcpSocket: null,
  exec: { command: ["/usr/lib/postgresql/15/bin/pg_isready", "--host=127.0.0.1", "--port=6432", "--username=shop"] },
  periodSeconds: 2,
  timeoutSeconds: 2,
  failureThreshold: 2,
};

/** With two replicas in two zones, `zone-lost` kills one pod, as `pod-killed` does. */
const podFailures = ["evicted", "rollout", "pod-killed", "pod-frozen"] as const;
/** For a server that only stops differently from another trial's. */
const stops = ["evicted", "rollout"] as const;

const trials: Record<string, readonly [ServerName, what: string, Trial][]> = {
  "proxies and Spring Boot": [
    ["edge", "Traefik without a preStop hook", { through: "orders", causes: ["no-prestop"], failures: podFailures }],
    ["front", "a sound nginx", { through: "orders", failures: podFailures }],
    [
      "payments",
      "Spring Boot with kept connections",
      {
        causes: ["exits-with-requests"],
        set: ["path=/payments"],
        failures: podFailures,
        rate: "50/s",
        byHand: { payments: { env: env("SERVER_TOMCAT_MAXKEEPALIVEREQUESTS", "1") } },
      },
    ],
  ],
  Express: [
    [
      "cart",
      "npm start",
      {
        causes: ["no-sigterm", "exits-with-requests"],
        set: ["path=/cart"],
        failures: podFailures,
        byHand: { cart: { command, env: env("GRACEFUL_SHUTDOWN", "true") } },
      },
    ],
    [
      "search",
      "a shell as its first process",
      { causes: ["no-sigterm"], set: ["path=/search"], failures: stops, byHand: { search: { command } } },
    ],
    [
      "reviews",
      "too short a grace period",
      { causes: ["killed-after-grace"], set: ["path=/reviews"], failures: stops },
    ],
  ],
  gunicorn: [
    ["orders", "a sound gunicorn", {}],
    [
      "catalog",
      "a slow start behind a TCP probe",
      { causes: ["slow-start-tcp-probe", "no-readiness"], failures: podFailures },
    ],
  ],
  databases: [
    [
      "pgbouncer",
      "PgBouncer and its callers' pools",
      {
        through: "orders",
        causes: ["exits-with-requests", "no-readiness"],
        failures: podFailures,
        byHand: {
          pgbouncer: { readinessProbe: pgIsReady },
          orders: { env: [...env("POOL_RECYCLE_SECONDS", "1"), ...env("QUERY_TIMEOUT_SECONDS", "1")] },
        },
      },
    ],
    ["postgres", "a lone PostgreSQL", { through: "orders", causes: ["one-replica"], failures: podFailures }],
    ["redis", "a lone Redis", { through: "cart", causes: ["one-replica"], failures: ["evicted", "zone-lost"] }],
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
