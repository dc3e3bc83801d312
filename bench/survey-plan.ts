/** Planning a survey of 500 workloads, beside listing the same objects with the same client and keeping nothing. */
import "../test/isolation/script.ts";
import { runChecks } from "../cli/survey/obstacles.ts";
import { cellCheck, planSurvey } from "../runner/campaigns/index.ts";
import { forEachConcurrently } from "../runner/core/index.ts";
import { resources, type V1Pod } from "../runner/platform/index.ts";
import { sectionsFor, startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { worldFor } from "../test/world.ts";
import { fillCluster } from "./cluster.ts";
import { printFigures } from "./figures.ts";
import { byTurns } from "./measure.ts";

const size = { nodes: 60, deployments: 500, podsOfEach: 3, hasServices: true };

const timed = (work: () => Promise<unknown>) => async () => {
  const startMs = performance.now();
  await work();
  return { ms: performance.now() - startMs };
};

const podRef = ({ metadata }: V1Pod) => ({ namespace: "shop", name: metadata!.name!, uid: metadata!.uid! });

const server = await startLocalApiServer();
const world = worldFor({
  ...(await sectionsFor(server)),
  observers: {},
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
  const checks = await runChecks(world.environment);
  const pods = await client.all(resources.pods, { namespace: "shop" }, podRef);
  const checked = await byTurns(1, {
    dryRuns: timed(async () => {
      const cells = Array.from({ length: 4 * size.deployments }, (_, index) => pods[index % pods.length]!);
      const failures = await forEachConcurrently(cells, 16, (pod) => client.deletePod(pod, { dryRun: true }));
      if (failures.length > 0) throw failures[0];
    }),
    plan: timed(async () => {
      // No kubelet is there to run the check of a freeze.
      const set = { exempt: "pod-frozen" };
      const { cells } = await planSurvey(world, { namespaces: ["shop"], set, check: cellCheck(world, checks) });
      const refused = cells.find(({ skipped }) => skipped && skipped.code !== "exempt");
      if (refused) throw new Error(JSON.stringify(refused));
    }),
  });
  const dryRuns = { what: "a dry run for each cell", measured: checked("dryRuns", "ms") };
  printFigures([
    { what: "500 workloads", measured: of("plan", "ms"), unit: "ms", beside, maxRatio: 2 },
    {
      what: "with the checks of their runs",
      measured: checked("plan", "ms"),
      unit: "ms",
      beside: dryRuns,
      maxRatio: 3,
    },
  ]);
} finally {
  await world.close();
  await server.close();
}
