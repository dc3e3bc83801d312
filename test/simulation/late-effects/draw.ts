import { zones } from "../../runner/sample-platform.ts";
import type { Chance } from "../chance.ts";
import { quickCluster, type DrawnFault, type DrawnLife } from "../life.ts";
import { database as service } from "../services.ts";
import type { Watched } from "../watched.ts";
import { workerRole } from "../workers.ts";
import type { DrawnLateEffects } from "./effects.ts";

interface Situation {
  readonly effects: DrawnLateEffects;
  readonly faults: readonly DrawnFault[];
  readonly watched: Watched;
}

/** Good whatever happens to the workers, so that only the records of the targets can keep the run from being held. */
const unrelated: Watched = {
  probe: { kind: "etcd-write", every: "500ms", timeout: "1s" },
  slo: { name: "writes go on", longestOutage: "2s" },
};

/** Mostly longer than `stableFor`. */
const lateMs = (chance: Chance): number => chance.between(500, 30_000);
const lateOrNeverMs = (chance: Chance): number => (chance.happens(0.15) ? Infinity : lateMs(chance));
const duration = (chance: Chance): string => `${chance.between(5, 20)}s`;

/** The faults that keep a machine away until their undo. */
function lasting(chance: Chance): DrawnFault[] {
  return [
    { kind: "network-cut", peers: { role: workerRole } },
    { kind: "command", run: "power-off" },
    { kind: "instance-stop" },
    { kind: "instance-isolate" },
  ].map((fault) => ({ ...fault, for: duration(chance) }));
}

const instant: readonly DrawnFault[] = [
  { kind: "instance-terminate" },
  { kind: "instance-reboot" },
  { kind: "process-kill", process: { unit: service.unit } },
];

export const situations = {
  "old pods stop late"(chance) {
    const web = { namespace: "shop", owner: "deployment/web" };
    const some = { ...web, pick: chance.between(1, 2) };
    const fault = chance.of<DrawnFault>([
      { kind: "rollout-restart", select: web },
      { kind: "rollout-restart", select: web },
      { kind: "pod-evict", select: some },
      { kind: "pod-kill", graceSeconds: 30, select: some },
      { kind: "deployment-scale", to: chance.of([3, 8]), for: duration(chance), select: web },
      { kind: "node-drain", for: duration(chance), select: { zone: chance.of(zones), pick: 1 } },
    ]);
    const shutdown = {
      preStopMs: lateMs(chance),
      graceSeconds: chance.of([20, 40]),
      dropsRequests: chance.happens(0.4),
    };
    return {
      effects: { shutdown },
      faults: [fault],
      watched: {
        probe: { kind: "http", url: "http://web.shop/", rate: "6/s", every: "500ms", timeout: "5s" },
        slo: { name: "no request fails", always: true },
      },
    };
  },
  "a former primary steps down late"(chance) {
    const [cut, ...others] = lasting(chance);
    const fault = chance.happens(0.5) ? cut! : chance.of([...others, ...instant]);
    // Nobody knows what a command does.
    const failover = fault.kind === "command" && { failover: "required" };
    return ofDatabase(chance, { ...fault, ...failover, select: { role: "primary" } }, chance.happens(0.3));
  },
  "a member rejoins late"(chance) {
    const select = chance.of([{ notRole: "primary", pick: 1 }, { names: [`worker-${chance.between(1, 3)}`] }]);
    return ofDatabase(chance, { ...chance.of([...lasting(chance), ...instant]), select }, true);
  },
  "a machine serves late in its target group"(chance) {
    const fault = chance.happens(0.5) ? instant[0]! : chance.of([...lasting(chance), ...instant]);
    return {
      effects: { servesAfterMs: lateOrNeverMs(chance) },
      faults: [{ ...fault, select: { role: workerRole, pick: 1 } }],
      watched: unrelated,
    };
  },
  "injections are slow"(chance) {
    const workers = ["worker-1", "worker-3", "worker-5"].slice(0, chance.between(2, 3));
    const [cut, command, stop] = lasting(chance);
    const slowestMs = chance.of([20_000, 55_000]);
    // Two faults can't share a command.
    const commandAt = chance.between(0, workers.length);
    return {
      effects: { injectionsMs: workers.map(() => chance.between(0, slowestMs)) },
      faults: workers.map((name, index) => ({
        ...(index === commandAt ? command : chance.of([cut, cut, stop]))!,
        select: { names: [name] },
      })),
      watched: unrelated,
    };
  },
} satisfies Record<string, (chance: Chance) => Situation>;

function ofDatabase(chance: Chance, fault: DrawnFault, hasHealthCheck: boolean): Situation {
  const url = "http://payments.example.com/";
  const database = {
    failoverMs: chance.happens(0.2) ? Infinity : chance.between(1_000, 8_000),
    stepsDownMs: lateOrNeverMs(chance),
    rejoinsMs: lateOrNeverMs(chance),
    isSynchronous: chance.happens(0.3),
    hasHealthCheck,
  };
  return {
    effects: { database },
    faults: [fault],
    watched: {
      probe: { kind: "http-writes", rate: "2/s", write: { url, body: '{"id":"{{uuid}}"}' }, read: { url } },
      slo: { name: "no write is lost", lossless: true },
    },
  };
}

/** Gives a life a platform with late effects, and a drill that meets them. */
export function withLateEffects(
  { seed, platform, weather, hasWatchdog, accidents }: Omit<DrawnLife, "drill">,
  chance: Chance,
  draw: (chance: Chance) => Situation = chance.of(Object.values(situations)),
): DrawnLife {
  const { effects, faults, watched } = draw(chance);
  return {
    seed,
    weather,
    hasWatchdog,
    // Most other accidents leave no verdict to check.
    accidents: accidents.filter(({ what }) => what === "stalled" || what === "clock set" || what === "interrupted"),
    platform: {
      ...platform,
      membersByZone: [1, 1, 1],
      sabotage: [],
      cluster: effects.shutdown && quickCluster,
      ...(!effects.shutdown && { fleet: { role: workerRole, keptBy: "group" } }),
      lateEffects: effects,
    },
    drill: {
      name: "drawn",
      title: "A drill by chance",
      why: "To see what must always be true.",
      probes: { service: watched.probe },
      baseline: { for: "2s", within: "2m" },
      faults: faults.map((fault, index) => ({ id: `f${index + 1}`, ...fault })),
      slos: [{ probe: "service", ...watched.slo }],
      limits: { bystanders: ["etcd", workerRole], podsOfWorkload: "all" },
      recovery: { timeout: "90s", stableFor: "2s" },
    },
  };
}
