import type { Kinds } from "../../runner/kinds/kinds.ts";
import { zones } from "../runner/sample-platform.ts";
import { catalogue, withoutHistories, withParameters, type CatalogueDrill } from "./catalogue.ts";
import type { Chance } from "./chance.ts";
import type { DrawnCluster, DrawnDrill, DrawnFault } from "./life.ts";
import { watchedOfCluster, type Watched } from "./watched.ts";
import { workerRole } from "./workers.ts";

/** Few platforms have event consumers or a firewall: see {@link drawRare}. `etcd-space` is added separately. Only the matrix has routes and managed services. */
const apart: readonly string[] = [
  "edge-rule",
  "event-poison",
  "etcd-space",
  "route-delay",
  "route-error",
  "ecs-task-stop",
  "elasticache-failover",
  "rds-failover",
];

type Way = "aws" | "machines" | "kubernetes";

function faultsOf({ faults }: Kinds, way: Way): string[] {
  const wayOf = ({ permissions, needs }: Kinds["faults"][string]): Way =>
    needs?.includes("kubernetes") ? "kubernetes" : permissions.iam.length > 0 ? "aws" : "machines";
  return Object.entries(faults).flatMap(([kind, fault]) =>
    !apart.includes(kind) && !fault.responds && !fault.raisesLoad && !fault.traits?.isChore && wayOf(fault) === way
      ? [kind]
      : [],
  );
}

/** A drill's file as somebody might write it, or sometimes one from the catalogue. */
export function drawDrill(chance: Chance, kinds: Kinds, cluster: DrawnCluster | undefined): DrawnDrill {
  if (chance.happens(0.1)) return drawFromCatalogue(chance, cluster);
  const ofCluster = cluster && chance.happens(0.75) ? cluster : undefined;
  const possible = faultsOf(kinds, ofCluster ? "kubernetes" : chance.happens(0.25) ? "machines" : "aws");
  const draw = (kind: string, index: number): DrawnFault =>
    drawFault(chance, { kinds, kind, index, hasMesh: cluster?.hasMesh === true });
  const kind = chance.of(possible);
  const faults = [draw(kind, 0)];
  // Two faults of one kind interfere with each other.
  if (chance.happens(0.4))
    faults.push(
      draw(
        chance.happens(0.3)
          ? kind
          : chance.of(
              cluster
                ? [...faultsOf(kinds, "aws"), ...faultsOf(kinds, "machines"), ...faultsOf(kinds, "kubernetes")]
                : possible,
            ),
        1,
      ),
    );
  const backWithinS = chance.happens(0.3) ? chance.between(3, 30) : chance.between(30, 200);
  const watched: Record<string, Watched> = {
    writes: {
      probe: { kind: "etcd-write", every: `${chance.between(200, 800)}ms`, timeout: "1s" },
      slo: { name: "writes go on", longestOutage: `${chance.between(500, 10_000)}ms` },
    },
  };
  if (!ofCluster)
    watched["members"] = {
      probe: { kind: "etcd-members", every: "1s", timeout: "1s" },
      slo: { name: "every member is back", recoversWithin: `${backWithinS}s` },
    };
  for (const name of ofCluster ? chance.of(together) : []) watched[name] = watchedOfCluster[name]!(chance, ofCluster!);
  return {
    name: "drawn",
    title: "A drill by chance",
    why: "To see what must always be true.",
    probes: Object.fromEntries(Object.entries(watched).map(([name, { probe }]) => [name, probe])),
    baseline: { for: "2s", within: "2m" },
    faults,
    slos: Object.entries(watched).map(([probe, { slo }]) => ({ probe, ...slo })),
    limits: {
      quorumLoss: chance.happens(0.3) ? "expected" : "refuse",
      bystanders: ["etcd", workerRole],
      ...(cluster ? { podsOfWorkload: "all" } : {}),
    },
    recovery: { timeout: "4m", stableFor: "2s" },
  };
}

/** The combinations of cluster probes. */
const together = [["web"], ["served"], ["requests"], ["web", "requests"], ["served", "requests"]];

/** One that fits the platform, with slower probes and shorter waits. */
function drawFromCatalogue(chance: Chance, cluster: DrawnCluster | undefined): DrawnDrill {
  return quicker(
    chance,
    chance.of(
      [...catalogue.values()].filter(
        (drill) =>
          !isRare(drill) &&
          // Nobody knows to the moment when their requests fail, so there would be nothing to compare with.
          !String(drill.name).startsWith("retry-") &&
          (cluster?.hasMesh || drill.lab !== "specimen") &&
          (cluster || !drill.tags.includes("kubernetes")),
      ),
    ),
  );
}

function isRare({ tags, probes, ...drill }: CatalogueDrill): boolean {
  return (
    "respond" in drill ||
    tags.includes("events") ||
    Object.values(probes).some(({ kind }) => kind === "separated" || kind === "turned-away")
  );
}

/** A catalogue drill for something that few platforms have, and the platform that it needs. */
export function drawRare(chance: Chance): {
  readonly drill: DrawnDrill;
  readonly has: Pick<DrawnCluster, "hasMesh" | "hasVault" | "hasEvents">;
} {
  const drill = chance.of([...catalogue.values()].filter(isRare));
  return {
    drill: quicker(chance, drill),
    has: { hasMesh: true, hasVault: !drill.tags.includes("events"), hasEvents: drill.tags.includes("events") },
  };
}

function quicker(chance: Chance, one: CatalogueDrill): DrawnDrill {
  const drill = withParameters(
    withParameters(withoutHistories(one), "-after", `${chance.between(2, 20)}s`),
    "-within",
    `${chance.between(5, 60)}s`,
  );
  const slower = JSON.stringify(drill)
    .replaceAll(/"every":"\d+ms"/g, '"every":"1s"')
    .replaceAll(/"rate":"\d+\/s"/g, '"rate":"12/s"')
    .replaceAll(/"(timeout|recoversWithin)":"10m"/g, '"$1":"60s"');
  return JSON.parse(slower) as DrawnDrill;
}

/** Extra keys for some kinds; the others use their example. */
const ownKeys: Readonly<Record<string, (chance: Chance) => object>> = {
  "asg-suspend": (chance) => ({
    processes: chance.of([["Launch"], ["Terminate"], ["ReplaceUnhealthy"], ["Launch", "HealthCheck"]]),
  }),
  "instance-terminate": (chance) => ({ how: chance.of(["crash", "shutdown", "orderly"]) }),
  "container-signal": (chance) => ({ signal: chance.of(["STOP", "KILL", "TERM"]) }),
  "deployment-scale": (chance) => ({ to: chance.between(0, 8) }),
};

interface FaultChoice {
  readonly kinds: Kinds;
  readonly kind: string;
  readonly index: number;
  readonly hasMesh: boolean;
}

function drawFault(chance: Chance, { kinds, kind, index, hasMesh }: FaultChoice): DrawnFault {
  const { undo, example } = kinds.faults[kind]!;
  const { select: _select, for: _for, ...own } = example;
  return {
    id: `f${index + 1}`,
    kind,
    ...own,
    ...ownKeys[kind]?.(chance),
    at: `${index * chance.between(0, 20)}s`,
    ...(undo && chance.happens(0.8) ? { for: `${chance.between(5, 60)}s` } : {}),
    select: drawSelect(chance, { kinds, kind, hasMesh }),
  };
}

/** Mesh workloads that a fault may hit instead of the one in its example. */
const inMesh: Readonly<Record<string, readonly object[]>> = {
  "daemonset/agent": [{}, { namespace: "mesh", owner: "daemonset/linkerd" }],
  "deployment/web": [
    {},
    { namespace: "bank", owner: "deployment/api-gateway" },
    { namespace: "bank", owner: "deployment/accounts" },
  ],
};

function drawSelect(chance: Chance, { kinds, kind, hasMesh }: Omit<FaultChoice, "index">): object {
  const { selects, example } = kinds.faults[kind]!;
  // Its template chooses the targets, in some zone.
  if (kind === "fis-experiment") return { role: "etcd" };
  const zone = chance.of(zones);
  const canPick = selects.includes("pick");
  const pick = canPick && chance.happens(0.8) ? { pick: chance.of([1, 1, 1, 2]) } : {};
  const { pick: _pick, ...usual } = (example.select ?? {}) as Record<string, unknown>;
  if (selects.includes("owner"))
    return { ...usual, ...(hasMesh ? chance.of(inMesh[String(usual["owner"])] ?? [{}]) : {}), ...pick };
  const where =
    !canPick || chance.happens(0.4)
      ? { zone }
      : selects.includes("notZone") && chance.happens(0.3)
        ? { notZone: zone }
        : {};
  if (!selects.includes("role")) return { ...("notZone" in where ? where : { zone }), ...pick };
  return { role: "etcd", ...where, ...pick };
}
