/** Planning a survey of 500 workloads, beside listing the same objects with the same client and keeping nothing. */
import { planSurvey } from "../runner/campaigns/index.ts";
import { resources } from "../runner/platform/index.ts";
import { startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { worldFor } from "../test/world.ts";
import { environmentOf, fillCluster } from "./cluster.ts";
import { printFigures } from "./figures.ts";
import { byTurns } from "./measure.ts";

const size = { nodes: 60, deployments: 500, podsOfEach: 3, hasServices: true };

const timed = (work: () => Promise<unknown>) => async () => {
  const startMs = performance.now();
  await work();
  return { ms: performance.now() - startMs };
};

const server = await startLocalApiServer();
const world = worldFor({
  ...(await environmentOf(server)),
  optIn: { labels: { app: "service-*" } },
  limits: { pods: 10, podsOfWorkload: "50%" },
  traffic: { hosts: ["*.shop.svc"], maxRate: "200/s", maxRequests: 1_000_000 },
});
try {
  await fillCluster(server.store, size);
  const client = await world.kubernetes();
  const listed = [resources.deployments, resources.pods, resources.services, resources.endpointslices];
  const of = await byTurns(7, {
    list: timed(() => Promise.all(listed.map((one) => client.all(one, { namespace: "shop" }, () => undefined)))),
    plan: timed(async () => {
      const { length } = (await planSurvey(world, { namespaces: ["shop"] })).cells.filter(({ entry }) => entry);
      if (length !== 5 * size.deployments) throw new Error(`only ${length} cells would run`);
    }),
  });
  const beside = { what: "listing them", measured: of("list", "ms") };
  printFigures([{ what: "500 workloads", measured: of("plan", "ms"), unit: "ms", beside, maxRatio: 2 }]);
} finally {
  await world.close();
  await server.close();
}
