import { connect as dial } from "node:net";
import { setTimeout as wait } from "node:timers/promises";
import type { World } from "../../../runner/platform/world.ts";
import { gateway, namespace } from "./draw.ts";

export interface Door {
  /** The service's id in the forecast. */
  readonly id: string;
  /** Whether it is alive. */
  works(signal: AbortSignal): Promise<boolean>;
  /** Only for services that call others. */
  reachesOthers?(signal: AbortSignal): Promise<boolean>;
}

const port = 8080;
const apiPort = 6443;
const onceMs = 1_000;
const gateways = [`${namespace}/deployment/${gateway}`, "bank/deployment/api-gateway"];

async function answers(url: string, signal: AbortSignal, body = ""): Promise<boolean> {
  const response = await fetch(url, { signal });
  return (await response.text()).includes(body) && response.ok;
}

function takesConnections(host: string, signal: AbortSignal): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const socket = dial({ host, port: apiPort, signal }, () => resolve(true)).on("error", reject);
    socket.on("connect", () => socket.destroy());
  });
}

/** Everything that can be reached from where drills are measured. The machines behind the wall can't. */
export async function doorsOf(world: World): Promise<Door[]> {
  const [kubernetes, ec2] = await Promise.all([world.kubernetes(), world.ec2()]);
  const [{ pods }, instances] = await Promise.all([kubernetes.cluster(), ec2.instances()]);
  const ofPods = pods.flatMap(({ namespace: place, workload, address, ready }): Door[] => {
    const id = `${place}/${workload}`;
    if (!ready || address === undefined || !workload?.startsWith("deployment/")) return [];
    const works: Door["works"] = (signal) => answers(`http://${address}:${port}/healthz`, signal);
    const reachesOthers: Door["works"] = (signal) => answers(`http://${address}:${port}/accounts/acc_1`, signal);
    if (!gateways.includes(id)) return [{ id, works }];
    const own = { works, reachesOthers };
    return id === gateways[1]
      ? [
          { id, ...own },
          { id: "target-group/edge", ...own },
        ]
      : [{ id, ...own }];
  });
  const ofEtcd = (world.environment.etcd?.endpoints ?? []).map((endpoint): Door => ({
    id: "etcd",
    works: (signal) => answers(`${endpoint}/health`, signal, '"true"'),
  }));
  const ofMasters = instances.flatMap(({ state, address, tags }): Door[] => {
    const group = tags["aws:autoscaling:groupName"] ?? "";
    return state === "running" && address !== undefined && group.startsWith("master.")
      ? [{ id: `group/${group}`, works: (signal) => takesConnections(address, signal) }]
      : [];
  });
  return [...ofPods, ...ofEtcd, ...ofMasters];
}

/**
 * Retries silent replicas until the timeout: on a busy computer an answer may be late.
 *
 * @param what replicas that don't support this check are skipped
 */
export async function countAnswers(
  doors: readonly Door[],
  what: "works" | "reachesOthers",
  withinMs: number,
): Promise<Map<string, number>> {
  const until = performance.now() + withinMs;
  const counts = new Map<string, number>();
  await Promise.all(
    doors.map(async (door) => {
      const ask = door[what];
      if (!ask) return;
      counts.set(door.id, counts.get(door.id) ?? 0);
      while (performance.now() < until) {
        const isThere = await ask(
          AbortSignal.timeout(Math.ceil(Math.max(1, Math.min(onceMs, until - performance.now())))),
        ).catch(isSilence);
        if (isThere) return void counts.set(door.id, counts.get(door.id)! + 1);
        await wait(100);
      }
    }),
  );
  return counts;
}

/** Refused, reset or late; anything else is a bug in this program. */
function isSilence(error: unknown): false {
  if (
    error instanceof Error &&
    (error.name === "TimeoutError" ||
      error.name === "AbortError" ||
      error.message === "fetch failed" ||
      error.message === "terminated" ||
      "code" in error)
  )
    return false;
  throw error;
}
