/**
 * Whether a gate can be a required check on an overloaded runner: twenty gates pause the leader of three healthy etcd
 * processes, all on two cores beside four busy loops. `npm run bench -- busy-gate checkout` runs the source.
 */
import "../test/isolation/script.ts";
import { loadavg } from "node:os";
import { startLocalEtcd } from "../test/e2e/local-etcd.ts";
import { besideBusyLoops, useTwoCores } from "./busy.ts";
import { printFigures } from "./figures.ts";
import { buildPackage, main, scratch, scratchFile, start } from "./measure.ts";
import { optedIn } from "../test/open-policy.ts";

const program = process.argv.includes("checkout") ? main : buildPackage();
const gates = 20;

useTwoCores();

const { endpoints, close } = await startLocalEtcd(3, { apart: true });
try {
  const status = await fetch(`${endpoints[0]}/v3/maintenance/status`, { method: "POST", body: "{}" });
  const { header } = (await status.json()) as { header: { cluster_id: string } };
  const environment = scratchFile("environment.yaml", {
    name: "bench",
    etcd: { endpoints, clusterId: BigInt(header.cluster_id).toString(16) },
    machines: endpoints.map((url, at) => ({
      name: `m${at}`,
      address: new URL(url).hostname,
      roles: ["etcd"],
      tags: optedIn,
    })),
    optIn: { tags: optedIn },
    reach: { local: {} },
    limits: { instances: 1, etcdMembersDown: 1 },
  });
  // The leader hangs for the drill's default time: split votes can outlast a shorter hang, which is inconclusive.
  const suite = scratchFile("suite.yaml", { name: "bench", drills: [{ drill: "etcd-leader-paused" }] });
  const loads: number[] = [];
  let [passed, retries] = [0, 0];
  for (let gate = 1; gate <= gates; gate += 1) {
    const args = [program, "gate", suite, "--env", environment, "--yes", "--json"];
    const options = { cwd: scratch, codes: [0, 1, 3, 4, 5, 6] };
    const { stdout } = await besideBusyLoops(() => start(process.execPath, args, options).ended);
    const end = JSON.parse(stdout.trim().split("\n").at(-1)!) as { exitCode: number; headline: string };
    loads.push(loadavg()[0]!);
    passed += Number(end.exitCode === 0);
    retries += stdout.split('"type":"run.retry"').length - 1;
    process.stderr.write(`${gate} of ${gates}, load ${loads.at(-1)}: ${end.headline}\n${end.exitCode ? stdout : ""}`);
  }
  printFigures([
    { what: `passed, of ${gates} healthy ones`, measured: passed, unit: "gates", limit: gates, atLeast: true },
    { what: "retries after a stall", measured: retries, unit: "runs" },
    { what: "load average, lowest", measured: Math.min(...loads), unit: "" },
    { what: "… highest", measured: Math.max(...loads), unit: "" },
  ]);
} finally {
  await close();
}
