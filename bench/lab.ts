/**
 * How long each kind of lab takes to come up, and its memory, beside nine plain etcd processes or a plain API server.
 * The Kubernetes programs should already be installed.
 */
import "../test/isolation/script.ts";
import { footprint } from "../lab/host/footprint.ts";
import { labFootprint } from "../lab/index.ts";
import { startLocalApiServer } from "../test/e2e/local-api-server.ts";
import { startLocalEtcd } from "../test/e2e/local-etcd.ts";
import { printFigures } from "./figures.ts";
import { byTurns, main, scratch, start } from "./measure.ts";

const name = `bench-${process.pid}`;
const lab = (...args: readonly string[]) =>
  start(process.execPath, [main, "lab", ...args, "--lab", name], { cwd: scratch }).ended;

async function plainEtcd() {
  const [before, startMs] = [footprint(process.pid, 0), performance.now()];
  const { close } = await startLocalEtcd(9);
  const seconds = (performance.now() - startMs) / 1e3;
  const megabytes = (footprint(process.pid, 0).totalBytes - before.totalBytes) / 1e6;
  await close();
  return { seconds, megabytes };
}

/** Most of the work in starting a lab with Kubernetes is that of its API servers. */
async function plainApiServer() {
  const startMs = performance.now();
  const server = await startLocalApiServer();
  const seconds = (performance.now() - startMs) / 1e3;
  await server.close();
  return { seconds };
}

const ofApi = await byTurns(3, { plainApiServer });
const apiServer = { what: "a plain API server", measured: ofApi("plainApiServer", "seconds") };
const of = await byTurns(5, { plainEtcd });
const beside = (key: "seconds" | "megabytes") => ({ what: "nine plain etcd", measured: of("plainEtcd", key) });

for (const { args, reference, timeRatio, memoryRatio } of [
  { args: ["up"], reference: beside("seconds"), timeRatio: 10.5, memoryRatio: 5.6 },
  { args: ["up", "--kubernetes"], reference: apiServer, timeRatio: 7.8, memoryRatio: 17.5 },
  { args: ["up", "--specimen"], reference: apiServer, timeRatio: 12.5, memoryRatio: 24 },
]) {
  const up = await lab(...args);
  const { totalBytes } = await labFootprint(name);
  await lab("down");
  printFigures([
    { what: args.join(" "), measured: up.seconds, unit: "s", beside: reference, maxRatio: timeRatio },
    { what: "… memory", measured: totalBytes / 1e6, unit: "MB", beside: beside("megabytes"), maxRatio: memoryRatio },
  ]);
}
