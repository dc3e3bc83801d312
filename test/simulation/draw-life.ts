import { seeded, seedFor } from "../../runner/core/rng.ts";
import type { Kinds } from "../../runner/kinds/kinds.ts";
import { Chance } from "./chance.ts";
import { withCutShort } from "./cut-short.ts";
import { drawDrill, drawRare } from "./drill.ts";
import { edits } from "./edits.ts";
import { withEarlyEnd } from "./ended-early.ts";
import { foundLives } from "./found.ts";
import { withLateEffects } from "./late-effects/draw.ts";
import type { Accident, DrawnCluster, DrawnLife, DrawnPlatform, Trigger, Weather } from "./life.ts";
import { withOddities } from "./oddities.ts";
import { drawPolicy } from "./policy.ts";
import { withSwitch } from "./switches.ts";
import { watchedEvents } from "./watched.ts";

/** One in this many seeds has late effects. */
const lateEvery = 9;

/** The same life for the same seed, even if later versions draw other parts differently. */
export function drawLife(seed: number, kinds: Kinds): DrawnLife {
  const nearKept = chanceOf(seed, "near a kept life");
  return seed % lateEvery !== 0 && nearKept.happens(0.2) ? drawNearKept(seed, nearKept) : drawNewLife(seed, kinds);
}

function chanceOf(seed: number, part: string): Chance {
  return new Chance(seeded(seedFor(seed, part)));
}

/** A life that isn't derived from a kept one. */
export function drawNewLife(seed: number, kinds: Kinds): DrawnLife {
  const chance = (part: string): Chance => chanceOf(seed, part);
  const platform = drawPlatform(chance("platform"), chance("cluster"));
  const drill = drawDrill(chance("drill"), kinds, platform.cluster);
  const life: DrawnLife = {
    seed,
    platform,
    drill,
    weather: drawWeather(chance("weather"), platform.cluster !== undefined),
    hasWatchdog: chance("watchdog").happens(0.6),
    hasRealClients: chance("clients").happens(0.1),
    accidents: [...drawAccidents(chance("accidents"), platform, drill.faults), ...drawInterrupt(chance("interrupt"))],
  };
  if (seed % lateEvery === 0) return withLateEffects(life, chance("late effects"));
  const [ofEvents, ofSpace, ofPolicy] = [chance("events"), chance("space"), chance("policy")];
  const drawn = chance("rare").happens(0.02)
    ? withRare(life, chance("rare drill"))
    : platform.cluster?.hasMesh && ofEvents.happens(0.2)
      ? withEvents(life, ofEvents)
      : life;
  const whole = ofSpace.happens(0.03) ? withoutSpace(drawn, ofSpace) : drawn;
  const odd = withEarlyEnd(withOddities(whole, chance("oddities")), chance("early end"));
  const cut = withCutShort(ofPolicy.happens(0.3) ? withPolicy(odd, ofPolicy) : odd, chance("cut short"));
  const ofSwitch = chance("switch");
  return ofSwitch.happens(0.15) ? withSwitch(cut, ofSwitch) : cut;
}

/** Adds the environment's policy, and people who change what it depends on during the drill. */
function withPolicy(life: DrawnLife, chance: Chance): DrawnLife {
  const hasCluster = life.platform.cluster !== undefined;
  const about = [
    "tags a machine",
    "takes a machine away from drills",
    "tags a group",
    ...(hasCluster ? ["labels a node", "labels a namespace"] : []),
  ];
  const sometime = (): Trigger =>
    chance.happens(0.3)
      ? { atChange: chance.between(0, 3), when: chance.of(moments) }
      : { atMs: chance.between(0, 40_000) };
  const edit = (when: Trigger): Accident => {
    const what = chance.of(about);
    return {
      what: "edited",
      edit: what,
      machine: chance.between(1, what.includes("machine") && hasCluster ? 15 : 3),
      ...when,
    };
  };
  const edited = Array.from({ length: chance.between(0, 4) }, () => edit(sometime()));
  // A process that stalls between two calls can't know what happened meanwhile.
  const when: Trigger = chance.happens(0.5)
    ? { atChange: chance.between(0, 2), when: "after" }
    : { atMs: chance.between(0, 30_000) };
  const delayed: Accident[] = chance.happens(0.2)
    ? [
        { what: chance.of(["stalled", "asleep"]), forMs: chance.between(1_000, 900_000), ...when },
        edit(when),
        edit(when),
      ]
    : [];
  return { ...life, policy: drawPolicy(chance, hasCluster), accidents: [...life.accidents, ...edited, ...delayed] };
}

/** Also makes etcd refuse writes for a while. */
function withoutSpace({ drill, ...life }: DrawnLife, chance: Chance): DrawnLife {
  const space = {
    id: "full",
    kind: "etcd-space",
    at: `${chance.between(0, 20)}s`,
    ...(chance.happens(0.8) ? { for: `${chance.between(2, 60)}s` } : {}),
  };
  // A catalogue drill's parameters are used by its own faults.
  const faults = !drill["parameters"] && chance.happens(0.5) ? [space] : [...drill.faults, space];
  return {
    ...life,
    drill: { ...drill, faults, limits: { ...(drill["limits"] as object), etcdMembersDown: 9, quorumLoss: "expected" } },
  };
}

/** Swaps in a rare drill, and what it needs. */
function withRare({ platform, ...life }: DrawnLife, chance: Chance): DrawnLife {
  const { drill, has } = drawRare(chance);
  return {
    ...life,
    drill,
    platform: {
      ...platform,
      membersByZone: [3, 3, 3],
      cluster: { ...(platform.cluster ?? drawCluster(chance)), ...has },
    },
  };
}

/** Adds brokers and consumers, their accidents, and a probe. */
function withEvents({ platform, drill, accidents, ...life }: DrawnLife, chance: Chance): DrawnLife {
  const { probe, slo } = watchedEvents(chance);
  const lost = ["ledger", "notifications", "nats"].filter(() => chance.happens(0.4));
  const sabotage = chance.happens(0.3) ? [chance.of(["consumer-acks-early", "broker-unreplicated"])] : [];
  return {
    ...life,
    accidents: [
      ...accidents,
      ...lost.map((app): Accident => ({ what: "pod lost", app, atMs: chance.between(3_000, 30_000) })),
    ],
    platform: {
      ...platform,
      cluster: { ...platform.cluster!, hasEvents: true },
      sabotage: [...(platform.sabotage ?? []), ...sabotage],
    },
    drill: {
      ...drill,
      probes: { ...(drill["probes"] as object), events: probe },
      slos: [...(drill["slos"] as object[]), { probe: "events", ...slo }],
    },
  };
}

function drawPlatform(chance: Chance, ofCluster: Chance): DrawnPlatform {
  const cluster = ofCluster.happens(0.3) ? drawCluster(ofCluster) : undefined;
  const membersByZone = chance.of([
    [1, 1, 1],
    [2, 2, 1],
    [3, 1, 1],
    [2, 2, 3],
    [3, 3, 3],
  ]);
  return {
    membersByZone: cluster ? [3, 3, 3] : membersByZone,
    hasLearner: chance.happens(0.2),
    electionMs: chance.between(200, 2_000),
    bootMs: chance.between(2_000, 20_000),
    launchMs: chance.between(3_000, 30_000),
    healthCheckMs: chance.between(10_000, 60_000),
    unhealed: [1, 2, 3, 4, 5, 6, 7, 8, 9].filter(() => chance.happens(0.15)),
    deletesDisks: [1, 2, 3, 4, 5, 6, 7, 8, 9].filter(() => chance.happens(0.2)),
    late: chance.happens(0.3)
      ? chance.of([
          { ms: chance.between(1_000, 280_000), only: "tags" },
          { ms: chance.between(500, 5_000) },
          { ms: chance.between(5_000, 20_000) },
          { ms: chance.between(20_000, 200_000) },
        ])
      : undefined,
    cluster,
    sabotage: cluster && ofCluster.happens(0.2) ? [ofCluster.of(sabotages)] : [],
  };
}

/** Only those that don't hinder an undo. */
const sabotages = [
  "no-reschedule",
  "slow-start",
  "stuck-terminating",
  "mesh-no-retries",
  "mesh-stale-endpoints",
  "mesh-crash-on-empty-endpoints",
  "gateway-single-replica",
];

function drawCluster(chance: Chance): DrawnCluster {
  return {
    startMs: chance.between(500, 15_000),
    silentMs: chance.between(2_000, 40_000),
    evictAfterMs: chance.between(5_000, 60_000),
    mayBeDown: chance.of([undefined, undefined, 0, 1, 2]),
    enforcesPolicies: chance.happens(0.9),
    resizes: chance.of(["done", "done", "done", "Infeasible", "Deferred"]),
    restartsFrozen: chance.happens(0.3),
    hasMesh: chance.happens(0.6),
  };
}

/** Rights without which some fault has no effect, or can't be undone. */
const awsRights = [
  "start",
  "stop",
  "tag",
  "untag",
  "attach",
  "forceDetach",
  "resume",
  "suspend",
  "replaceAclAssociation",
  "deleteNetworkAcl",
  "setInterfaceGroups",
  "deleteSecurityGroup",
  "setLaunchTemplate",
];
const clusterRights = ["merge", "create", "remove", "deletePod", "evictPod", "resizePod", "exec", ...awsRights];

function drawWeather(chance: Chance, hasCluster: boolean): Weather {
  const isBad = chance.happens(0.4);
  return {
    answersWithinMs: chance.between(20, 400),
    slowShare: isBad ? 0.05 : 0,
    throttledShare: isBad ? chance.of([0, 0.1, 0.5]) : 0,
    lostShare: isBad ? chance.of([0, 0.05, 0.3]) : 0,
    denied: chance.happens(0.1) ? chance.of(hasCluster ? clusterRights : awsRights) : undefined,
    expiresAtMs: chance.happens(0.07) ? chance.between(0, 90_000) : Infinity,
    expiredForMs: chance.of([5_000, 60_000, 3_600_000]),
  };
}

const moments = ["before", "sent", "meanwhile", "after"] as const;

function drawAccidents(
  chance: Chance,
  platform: DrawnPlatform,
  faults: readonly { readonly kind: string }[],
): Accident[] {
  const accidents: Accident[] = [];
  // Favour the first changes, which are the injections.
  const atChange = (): Trigger => ({ atChange: chance.of([0, 0, 1, 1, 2, 3, 4, 5, 7, 9]), when: chance.of(moments) });
  const sometime = (): Trigger => (chance.happens(0.5) ? atChange() : { atMs: chance.between(0, 60_000) });
  const happens = (share: number, draw: () => Accident): void => void (chance.happens(share) && accidents.push(draw()));
  happens(0.4, () => ({
    what: "killed",
    withItsMachine: chance.happens(0.35),
    ...(chance.happens(0.7) ? atChange() : sometime()),
  }));
  if (accidents.length > 0) happens(0.4, () => ({ what: "recovery killed", ...atChange() }));
  happens(0.15, () => ({ what: "machine lost", machine: chance.between(1, platform.cluster ? 15 : 9), ...sometime() }));
  happens(0.15, () => ({
    what: "stalled",
    forMs: chance.happens(0.6) ? chance.between(100, 20_000) : chance.between(20_000, 400_000),
    ...sometime(),
  }));
  happens(0.05, () => ({ what: "asleep", forMs: chance.between(1_000, 600_000), ...sometime() }));
  happens(0.05, () => ({ what: "disk full", forMs: chance.between(1_000, 120_000), ...sometime() }));
  happens(0.07, () => ({
    what: "clock set",
    byMs: chance.of([-3_600_000, -30_000, 30_000, 3_600_000]),
    ...sometime(),
  }));
  happens(0.1, () => ({ what: "watchdog killed", ...sometime() }));
  happens(0.15, () => ({
    what: "edited",
    edit: drawEdit(chance, platform, faults),
    machine: chance.between(1, 3),
    atMs: chance.between(0, 60_000),
  }));
  return accidents;
}

function drawInterrupt(chance: Chance): Accident[] {
  if (!chance.happens(0.1)) return [];
  return [
    {
      what: "interrupted",
      ...(chance.happens(0.3)
        ? { atChange: chance.between(0, 4), when: chance.of(moments) }
        : { atMs: chance.between(0, 90_000) }),
    },
  ];
}

/** Half of the edits touch the very thing that a fault changes. */
function drawEdit(
  chance: Chance,
  { cluster, late }: DrawnPlatform,
  faults: readonly { readonly kind: string }[],
): string {
  const possible = Object.entries(edits).filter(
    ([, { ofCluster, contests }]) => (cluster || !ofCluster) && !(contests && late && !late.only),
  );
  const contested = possible.filter(([, { contests }]) => faults.some(({ kind }) => kind === contests));
  return chance.of(contested.length > 0 && chance.happens(0.5) ? contested : possible)[0];
}

const kept = foundLives().map(({ life }) => life);

/** The kept life for a seed. One that is added later takes its own share of the seeds, and leaves the others alone. */
function keptFor(seed: number): DrawnLife {
  const weigh = (life: DrawnLife): number => seeded(seedFor(seed, `near ${life.seed}`)).next();
  return kept.reduce((best, life) => (weigh(life) > weigh(best) ? life : best));
}

/** Bugs cluster: a kept life with slightly different timings. */
function drawNearKept(seed: number, chance: Chance): DrawnLife {
  const { platform, accidents, ...life } = keptFor(seed);
  const { cluster } = platform;
  return {
    ...life,
    seed,
    platform: { ...withOtherTimes(platform, chance), cluster: cluster && withOtherTimes(cluster, chance) },
    accidents: accidents.map((accident): Accident => withOtherTimes(accident, chance)),
  };
}

function withOtherTimes<T extends object>(part: T, chance: Chance): T {
  const other = ([key, value]: [string, unknown]): [string, unknown] => [
    key,
    typeof value === "number" && key.endsWith("Ms") ? Math.round((value * chance.between(80, 125)) / 100) : value,
  ];
  return Object.fromEntries(Object.entries(part).map(other)) as T;
}
