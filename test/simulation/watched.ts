import { zones } from "../runner/sample-platform.ts";
import type { Chance } from "./chance.ts";
import type { DrawnCluster } from "./life.ts";

export interface Watched {
  readonly probe: Readonly<Record<string, unknown>> & { readonly kind: string };
  readonly slo: Readonly<Record<string, unknown>>;
}

const nodes = 6;
const web = { namespace: "shop", names: ["web"] };

export const watchedOfCluster: Readonly<Record<string, (chance: Chance, cluster: DrawnCluster) => Watched>> = {
  web: (chance) => ({
    probe: { kind: "workload-available", every: "1s", select: { namespace: "shop", owner: "deployment/web" } },
    slo: { name: "the service is back", ...timed(chance) },
  }),
  served: (chance) => ({
    probe: { kind: "endpoints", every: "1s", atLeast: chance.between(1, nodes), select: web },
    slo: { name: "the service has addresses", ...timed(chance) },
  }),
  requests: (chance, { hasMesh = false }) => {
    const through =
      !hasMesh || chance.happens(0.2)
        ? {}
        : {
            via: "node-local",
            select: chance.of<object>([
              { names: [`node-${chance.between(1, nodes)}`] },
              { zone: chance.of(zones) },
              {},
            ]),
          };
    const url = hasMesh && chance.happens(0.7) ? "http://api-gateway.bank/accounts/acc_1" : "http://web.shop/";
    return {
      probe: { kind: "http", url, ...through, rate: `${nodes * chance.between(1, 3)}/s`, every: "1s", timeout: "5s" },
      slo: {
        name: "requests succeed",
        ...(chance.happens(0.2) ? { availability: `${chance.between(50, 99)}%` } : timed(chance)),
      },
    };
  },
};

/** Events are read where they are published, or after their last consumer. */
export function watchedEvents(chance: Chance): Watched {
  const readFrom = chance.happens(0.7) ? { readFrom: "notifications.sent" } : {};
  return {
    probe: {
      kind: "events",
      topic: "payments.made",
      ...readFrom,
      keys: 3,
      rate: `${chance.between(5, 15)}/s`,
      every: "1s",
      timeout: "5s",
      overdueAfter: "12s",
      lostAfter: "20s",
    },
    slo: {
      name: "events arrive as they should",
      ...chance.of([{ lossless: true }, { duplicates: chance.between(0, 20) }, { ordered: true }]),
    },
  };
}

/** Limits that are mostly close to the real time. */
function timed(chance: Chance): object {
  const withinMs = chance.happens(0.7) ? chance.between(500, 20_000) : chance.between(20_000, 200_000);
  return { [chance.of(["recoversWithin", "longestOutage"])]: `${withinMs}ms` };
}
