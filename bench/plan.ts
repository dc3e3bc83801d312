/**
 * What 10,000 pods on 1,000 nodes cost: to plan a drill with the package, beside `kubectl` fetching the pods without
 * parsing them, and to watch them all. The API server and etcd share the processors.
 */
import { startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { environmentOf, fillCluster, podKills } from "./cluster.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, byTurns, drillIn, node, probing, start } from "./measure.ts";

const { built } = buildPackage();
const server = await startLocalApiServer();
try {
  await fillCluster(server.store);
  const environment = await environmentOf(server);
  const drill = drillIn(environment, podKills);
  const fetches = 'kubectl --kubeconfig "$0" get --raw /api/v1/pods > /dev/null';
  const of = await byTurns<"plan" | "kubectl", "seconds" | "megabytes">(3, {
    plan: () => node([built, "plan", ...drill, "--seed", "1"]),
    kubectl: async () => ({
      seconds: (await start("sh", ["-c", fetches, server.kubeconfig]).ended).seconds,
      megabytes: 0,
    }),
  });
  const watching = await probing(environment, podKills.probes.pods, 5);
  const beside = { what: "kubectl get --raw", measured: of("kubectl", "seconds") };
  const limit = Math.ceil(2.5 * beside.measured);
  printFigures([
    { what: "10,000 pods on 1,000 nodes", measured: of("plan", "seconds"), unit: "s", goal: 1, limit, beside },
    { what: "… memory", measured: of("plan", "megabytes"), unit: "MB", goal: 120, limit: 200 },
    { what: "a run with pods-ready over all of them, memory", measured: watching.megabytes, unit: "MB", limit: 300 },
  ]);
} finally {
  await server.close();
}
