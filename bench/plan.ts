/**
 * What 10,000 pods on 1,000 nodes cost: to plan a drill with the package, beside `kubectl` fetching the pods without
 * parsing them, and to watch them all. The API server and etcd share the processors.
 */
import "../test/isolation/script.ts";
import { sectionsFor, startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { fillCluster, podKills } from "./cluster.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, drillIn, fetchPods, memoryFigure, node, probing } from "./measure.ts";

const built = buildPackage();
const server = await startLocalApiServer();
try {
  const environment = await sectionsFor(server);
  // Fills the compile cache while that is quick.
  await fillCluster(server.store, { nodes: 3, deployments: 1, podsOfEach: 3 });
  await probing(environment, podKills.probes.pods, 1);
  await fillCluster(server.store);
  const drill = drillIn(environment, podKills);
  const of = await byTurns<"plan" | "kubectl", "seconds" | "megabytes">(3, {
    plan: () => node([built, "plan", ...drill, "--seed", "1"]),
    kubectl: () => fetchPods(server.kubeconfig),
  });
  const watching = await probing(environment, podKills.probes.pods, 5);
  const beside = { what: "kubectl get --raw", measured: of("kubectl", "seconds") };
  printFigures([
    { what: "10,000 pods on 1,000 nodes", measured: of("plan", "seconds"), unit: "s", beside, maxRatio: 2.5 },
    await memoryFigure("… memory", of("plan", "megabytes"), 4.15),
    await memoryFigure("a run with pods-ready over all of them, memory", watching.megabytes, 6.25),
  ]);
} finally {
  await server.close();
}
