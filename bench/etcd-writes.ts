/** What a run costs while it writes to each of nine etcd members every 20 ms, beside Node's HTTP/2 alone. */
import "../test/isolation/script.ts";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { startLocalEtcd } from "../test/e2e/local-etcd.ts";
import { printFigures } from "./figures.ts";
import { byTurns, costOf, memoryFigure, probing, start } from "./measure.ts";

const seconds = 10;
const { endpoints, close } = await startLocalEtcd(9);
try {
  const status = await fetch(`${endpoints[0]}/v3/maintenance/status`, { method: "POST", body: "{}" });
  const { header } = (await status.json()) as { header: { cluster_id: string } };
  const etcd = { endpoints, clusterId: BigInt(header.cluster_id).toString(16) };
  const probe = { kind: "etcd-write", via: "each", every: "20ms", timeout: "1s" };
  const bare = async () => {
    const { child, ended } = start(process.execPath, [join(import.meta.dirname, "etcd-writes/bare.ts"), ...endpoints]);
    await sleep(4_000);
    return Promise.race([costOf(child.pid!, seconds), ended as Promise<never>]).finally(() => child.kill());
  };
  const of = await byTurns<"run" | "bare", "cpuPercent" | "megabytes">(
    5,
    { run: () => probing({ etcd }, probe, seconds), bare },
    { warmUp: false },
  );
  const beside = { what: "Node's HTTP/2 alone", measured: of("bare", "cpuPercent") };
  printFigures([
    {
      what: "nine every 20 ms, CPU",
      measured: of("run", "cpuPercent"),
      unit: "% of a core",
      maxRatio: 1.75,
      beside,
    },
    await memoryFigure("… memory", of("run", "megabytes"), 3.75),
  ]);
} finally {
  await close();
}
