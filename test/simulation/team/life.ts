import { seeded, seedFor } from "../../../runner/core/rng.ts";
import { zones } from "../../runner/sample-platform.ts";
import { Chance } from "../chance.ts";
import { quickPlatform, type DrawnFault, type DrawnPlatform } from "../life.ts";

/** Several firedrills on separate machines, and one platform. Plain data, so that it can be printed and replayed. */
export interface TeamLife {
  readonly seed: number;
  readonly platform: DrawnPlatform;
  /** The environment's, besides `quorumLoss: never`. */
  readonly limits: { readonly etcdMembersDown: number; readonly instances: number; readonly zones: number };
  /** Without one, each machine has its own lock. */
  readonly store?: StoreQuality | undefined;
  /** Each has a machine of its own. */
  readonly jobs: readonly Job[];
  /** Another machine runs `recover --sweep --expired` from a timer. */
  readonly timer?: { readonly everyMs: number; readonly skewMs: number } | undefined;
  readonly incidents: readonly Incident[];
}

export interface StoreQuality {
  readonly maxLatencyMs: number;
  /** The share of calls that take effect, but whose answer is lost. */
  readonly lostShare: number;
}

export interface Job {
  readonly startMs: number;
  /** How far its machine's clock is ahead. */
  readonly skewMs: number;
  readonly faults: readonly DrawnFault[];
  /** A gate holds the lock over two runs of the drill. */
  readonly isGate?: boolean;
  /** How long it waits for the lock. */
  readonly lockTimeoutMs?: number;
  /** The pauses before further attempts, which are made until one runs to its end. */
  readonly retryAfterMs: readonly number[];
}

/** What happens to a machine's environment file. `other targets` and `deleted` apply to its drill too. */
const edits = [
  "other platform",
  "other account",
  "other targets",
  "no limits",
  "blackout",
  "protected",
  "invalid",
  "deleted",
] as const;
export type Edit = (typeof edits)[number];

export type Incident = {
  /** From the beginning, or from the injection that `afterInjection` names. */
  readonly atMs: number;
  /** Counted over all jobs, from 1. The incident happens to the job that made it; otherwise to the first job. */
  readonly afterInjection?: number;
} & (
  | /** A signal and, after the grace, SIGKILL for the run or the end of its whole machine. */
    { readonly what: "cancel"; readonly graceMs: number; readonly kills: "run" | "machine" }
  | { readonly what: "run killed" | "gate killed" | "runner lost" }
  | { readonly what: "edit"; readonly how: Edit }
  /** With the job's own environment file, whatever has become of it. */
  | { readonly what: "stop on the runner" }
  /** The run alone stands still, or its watchdog too. */
  | { readonly what: "run hangs" | "runner paused"; readonly forMs: number }
  | {
      readonly what: "store down";
      readonly forMs: number;
      readonly how: "refuses" | "hangs";
      readonly from: "runner" | "everywhere";
    }
  /** From an operator's machine. */
  | { readonly what: "stop"; readonly skewMs: number }
  | { readonly what: "hold"; readonly skewMs: number; readonly forMs: number }
);

export function drawTeamLife(seed: number): TeamLife {
  const life = drawTeam(seed);
  const chance = new Chance(seeded(seedFor(seed, "configuration")));
  if (chance.happens(0.4)) return life;
  return {
    ...life,
    // An edit matters most to a gate, which starts further runs.
    jobs: life.jobs.map((job) => ({ ...job, isGate: job.isGate || chance.happens(0.5) })),
    incidents: [...life.incidents, ...Array.from({ length: chance.between(1, 3) }, () => drawEdit(chance)).flat()],
  };
}

/** Half of the edits are soon followed by something that needs an undo. */
function drawEdit(chance: Chance): Incident[] {
  const when = drawMoment(chance);
  const edit: Incident = { ...when, what: "edit", how: chance.of(edits) };
  if (chance.happens(0.5)) return [edit];
  const what = chance.of(["gate killed", "gate killed", "run killed", "stop on the runner"] as const);
  return [edit, { ...when, atMs: when.atMs + chance.between(0, chance.of([100, 10_000])), what }];
}

function drawTeam(seed: number): TeamLife {
  const chance = new Chance(seeded(seedFor(seed, "team")));
  const perZone = chance.of([1, 2, 2]);
  const startsWithinMs = chance.of([0, 500, 60_000]);
  return {
    seed,
    platform: {
      ...quickPlatform,
      membersByZone: [perZone, perZone, 1],
      bootMs: chance.between(2_000, 15_000),
      launchMs: chance.between(2_000, 20_000),
      healthCheckMs: chance.between(30_000, 300_000),
      late: chance.happens(0.2) ? { ms: chance.between(1_000, 120_000), only: "tags" } : undefined,
    },
    limits: { etcdMembersDown: perZone, instances: chance.between(perZone, 3), zones: 1 },
    store: { maxLatencyMs: chance.of([50, 50, 400, 4_000]), lostShare: chance.of([0, 0, 0.05, 0.2]) },
    jobs: Array.from({ length: chance.between(2, 3) }, () => drawJob(chance, startsWithinMs, perZone)),
    timer: chance.happens(0.6) ? { everyMs: chance.between(10_000, 60_000), skewMs: drawSkew(chance) } : undefined,
    incidents: Array.from({ length: chance.between(0, 4) }, () => drawIncident(chance)),
  };
}

/** AWS refuses requests from a clock that is more than five minutes off. */
function drawSkew(chance: Chance): number {
  return chance.of([-1, 1]) * chance.of([0, chance.between(0, 30_000), chance.between(60_000, 240_000)]);
}

const withUndo = ["instance-stop", "instance-isolate", "volume-detach", "zone-partition", "asg-suspend"];
const withoutUndo = ["instance-terminate", "instance-reboot"];

function drawJob(chance: Chance, startsWithinMs: number, maxFaults: number): Job {
  const forS = chance.between(5, 40);
  const drawFault = (index: number): DrawnFault => {
    const kind = chance.of(chance.happens(0.6) ? withUndo : withoutUndo);
    return {
      id: `f${index + 1}`,
      kind,
      at: `${index * (forS + chance.between(5, 30))}s`,
      ...(withUndo.includes(kind) && { for: `${forS}s` }),
      ...(kind === "asg-suspend" && { processes: ["Launch"] }),
      select: {
        role: "etcd",
        ...(/^(zone|asg)-/.test(kind) ? { zone: chance.of(zones.slice(maxFaults - 1)) } : { pick: 1 }),
      },
    };
  };
  return {
    startMs: chance.between(0, startsWithinMs),
    skewMs: drawSkew(chance),
    faults: Array.from({ length: chance.of([1, maxFaults, maxFaults]) }, (_, index) => drawFault(index)),
    isGate: chance.happens(0.2),
    lockTimeoutMs: chance.of([0, 120_000]),
    retryAfterMs: Array.from({ length: chance.between(1, 5) }, () =>
      chance.between(1_000, chance.of([10_000, 60_000])),
    ),
  };
}

function drawMoment(chance: Chance): Pick<Incident, "atMs" | "afterInjection"> {
  return chance.happens(0.75)
    ? { afterInjection: chance.of([1, 1, 2, 3]), atMs: chance.between(0, chance.of([100, 10_000, 60_000])) }
    : { atMs: chance.between(0, chance.of([5_000, 90_000])) };
}

function drawIncident(chance: Chance): Incident {
  const when = drawMoment(chance);
  const forMs = chance.between(2_000, chance.of([30_000, 240_000]));
  const what = chance.of([
    "cancel",
    "cancel",
    "runner lost",
    "runner lost",
    "run killed",
    "run hangs",
    "runner paused",
    "store down",
    "store down",
    "stop",
    "hold",
  ] as const);
  switch (what) {
    case "cancel":
      return { ...when, what, graceMs: chance.of([100, 7_500, 30_000]), kills: chance.of(["run", "machine"]) };
    case "store down":
      return { ...when, what, forMs, how: chance.of(["refuses", "hangs"]), from: chance.of(["runner", "everywhere"]) };
    case "stop":
      return { ...when, what, skewMs: drawSkew(chance) };
    case "hold":
      return { ...when, what, forMs, skewMs: drawSkew(chance) };
    case "run hangs":
    case "runner paused":
      return { ...when, what, forMs };
    default:
      return { ...when, what };
  }
}
