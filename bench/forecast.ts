/**
 * `forecast cost`: the cost of a forecast of 10,000 pods on 500 nodes, including the smallest failures. `forecast
 * calibration`: how often forecasts are right, on simulated platforms with random weaknesses. `forecast labs 10`: the
 * same ten times in a real lab. `forecast plan`: the cost of a plan that changes 5,000 resources. `forecast
 * manifests`: that of large releases.
 */
import "../test/isolation/script.ts";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { fillCluster } from "./cluster.ts";
import { printFigures, type Figure } from "./figures.ts";
import { calibrate } from "./forecast/calibration.ts";
import { manifestsCost } from "./forecast/manifests.ts";
import { planCost } from "./forecast/plan.ts";
import { figuresOf, newTally, tallyText } from "./forecast/tally.ts";
import { byTurns, fetchPods, main, memoryFigure, node, scratch } from "./measure.ts";

const size = { nodes: 500, deployments: 1_000, podsOfEach: 10 };
const platforms = 50;

const [part, many = "1"] = process.argv.slice(2);
const partsByName: Readonly<Record<string, () => Promise<Figure[]>>> = {
  cost,
  plan: planCost,
  manifests: manifestsCost,
  calibration,
  labs: async () => (await import("./forecast/labs.ts")).calibrateLabs(Number(many)),
};
if (part !== undefined && (!Object.hasOwn(partsByName, part) || !/^[1-9]\d*$/.test(many))) {
  process.stderr.write(
    `there is no part ${process.argv.slice(2).join(" ")}; choose cost, plan, manifests, calibration, or labs <count>\n`,
  );
  process.exit(2);
}
printFigures(
  part === undefined
    ? [...(await cost()), ...(await planCost()), ...(await manifestsCost()), ...(await calibration())]
    : await partsByName[part]!(),
);

async function cost(): Promise<Figure[]> {
  const server = await startLocalApiServer();
  try {
    await fillCluster(server.store, size);
    const file = join(scratch, "forecast.json");
    const words = ["--kubeconfig", server.kubeconfig, "--context", "local", "--out", "none", "--save", file];
    const of = await byTurns<"forecast" | "kubectl", "seconds" | "megabytes">(3, {
      forecast: () => node([main, "forecast", ...words]),
      kubectl: () => fetchPods(server.kubeconfig),
    });
    const { pods, unread } = JSON.parse(readFileSync(file, "utf8")) as { pods: unknown[]; unread: object };
    if (pods.length !== size.deployments * size.podsOfEach || Object.keys(unread).length > 0)
      throw new Error(`the forecast read ${pods.length} pods, and not ${JSON.stringify(unread)}`);
    const beside = { what: "kubectl get --raw", measured: of("kubectl", "seconds") };
    return [
      { what: "10,000 pods on 500 nodes", measured: of("forecast", "seconds"), unit: "s", beside, maxRatio: 2.5 },
      await memoryFigure("… memory", of("forecast", "megabytes"), 6.25),
    ];
  } finally {
    await server.close();
  }
}

async function calibration(): Promise<Figure[]> {
  const tally = newTally();
  for (let seed = 1; seed <= platforms; seed += 1) await calibrate(seed, tally);
  process.stdout.write(`${platforms} simulated platforms; cells that were right: ${tallyText(tally)}\n`);
  return figuresOf(tally, "on simulated platforms");
}
