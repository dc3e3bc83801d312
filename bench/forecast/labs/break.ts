/**
 * Runs where a lab's addresses exist: `break.ts <environment file> <forecast> <seed>`. Breaks the lab in three ways,
 * one after another, and prints for each what the forecast says and what was left.
 */
import { readFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import { parse } from "yaml";
import { realClock } from "../../../runner/core/clock.ts";
import { ExpectedError } from "../../../runner/core/errors.ts";
import { createMask } from "../../../runner/core/mask.ts";
import { seeded, seedFor } from "../../../runner/core/rng.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import type { Forecast } from "../../../runner/forecast/report.ts";
import { connect } from "../../../runner/platform/clients.ts";
import { settlesAt } from "../../../test/eventually.ts";
import { Chance } from "../../../test/simulation/chance.ts";
import type { Claimed } from "../tally.ts";
import { countAnswers, doorsOf, type Door } from "./ask.ts";

/** What was lost, and how many replicas of each service worked before and after. */
export interface Broken {
  readonly lost: string;
  readonly cells: readonly {
    readonly id: string;
    readonly cell: Claimed["cell"];
    readonly before: number;
    readonly left: number;
  }[];
}

type Service = Forecast["services"][number];

/** How long a zone may be down before its pods are recreated elsewhere. */
const lookMs = 2_500;
const wholeWithinMs = 60_000;

const [environmentFile = "", forecastFile = "", seed = ""] = process.argv.slice(2);
const made = JSON.parse(readFileSync(forecastFile, "utf8")) as Forecast;
const chance = new Chance(seeded(seedFor(Number(seed), "failures")));
const world = connect(environmentSchema.parse(parse(readFileSync(environmentFile, "utf8"))), {
  version: "0",
  clock: realClock,
  mask: createMask(),
});
const [ec2, kubernetes] = await Promise.all([world.ec2(), world.kubernetes()]);
const doors = await doorsOf(world);
// Looked up while all is well: a zone that has just come back may not resolve every name at once.
const [nodes, instances] = await Promise.all([kubernetes.nodes(), ec2.instances()]);

await loseDaemon();
await loseZone();
await loseMachine();
await world.close();

/** Waits until all is as it was when the forecast was made, then breaks something and counts. */
async function measure(
  lost: string,
  what: "works" | "reachesOthers",
  cellOf: (service: Service) => Claimed["cell"] | undefined,
  lose: () => Promise<unknown>,
): Promise<void> {
  const wanted = new Map(made.services.map(({ id, works }) => [id, works]));
  const before = new Map(doors.filter((door) => door[what]).map(({ id }) => [id, wanted.get(id)]));
  await settlesAt(before, () => countAnswers(doors, what, lookMs), wholeWithinMs);
  await lose();
  const left = await countAnswers(doors, what, lookMs);
  const cells = made.services.flatMap((service) => {
    const cell = cellOf(service);
    return cell && left.has(service.id)
      ? [{ id: service.id, cell, before: before.get(service.id)!, left: left.get(service.id)! }]
      : [];
  });
  process.stdout.write(`${JSON.stringify({ lost, cells } satisfies Broken)}\n`);
}

/** It is restarted at once, and killed again before it can work. */
async function loseDaemon(): Promise<void> {
  const node = chance.of(
    made.services.flatMap(({ id, withoutMesh }) =>
      doors.some((door: Door) => door.id === id && door.reachesOthers) ? (withoutMesh?.on ?? []) : [],
    ),
  );
  const { namespace, daemon } = made.mesh!;
  const watching = new AbortController();
  const end = async (): Promise<void> => {
    const { pods } = await kubernetes.cluster({ namespaces: [namespace] });
    await Promise.all(
      pods
        .filter((pod) => pod.workload === daemon && pod.node === node)
        .map((pod) => kubernetes.deletePod(pod, { graceSeconds: 0 })),
    );
  };
  let ending: Promise<void> | undefined;
  await measure(
    `${daemon} on ${node}`,
    "reachesOthers",
    ({ withoutMesh }) => (withoutMesh?.on === node ? withoutMesh : undefined),
    async () => {
      await end();
      ending = (async () => {
        while (!watching.signal.aborted) await end();
      })();
    },
  );
  watching.abort();
  await ending;
}

async function loseZone(): Promise<void> {
  const zone = chance.of(made.zones);
  const subnets = (await ec2.subnets({})).filter((subnet) => subnet.zone === zone);
  const acls = await ec2.networkAcls({ "association.subnet-id": subnets.map(({ id }) => id) });
  // An ACL belongs to one VPC, and the vault has its own.
  const closed = new Map<string, string>();
  for (const vpc of new Set(subnets.map((subnet) => subnet.vpc))) closed.set(vpc, await ec2.createNetworkAcl(vpc, {}));
  const ties = acls.flatMap(({ id, vpc, associations }) =>
    associations
      .filter(({ subnet }) => subnets.some((one) => one.id === subnet))
      .map((tie) => ({ tie: tie.id, acl: id, vpc })),
  );
  let cut: { tie: string; acl: string }[] = [];
  await measure(
    zone,
    "works",
    ({ zones }) => zones[made.zones.indexOf(zone)],
    async () => {
      cut = await Promise.all(
        ties.map(async ({ tie, acl, vpc }) => ({ tie: await ec2.replaceAclAssociation(tie, closed.get(vpc)!), acl })),
      );
    },
  );
  await Promise.all(cut.map(({ tie, acl }) => patiently(() => ec2.replaceAclAssociation(tie, acl))));
}

/** Retries when AWS doesn't answer. */
async function patiently<T>(ask: () => Promise<T>, tries = 5): Promise<T> {
  try {
    return await ask();
  } catch (error) {
    if (tries === 1 || !(error instanceof ExpectedError)) throw error;
    await wait(500);
    return patiently(ask, tries - 1);
  }
}

/** Picks the worst machine for some service. Other roles must be unaffected. */
async function loseMachine(): Promise<void> {
  const name = chance.of(
    made.services.flatMap(({ id, worst }) =>
      worst && doors.some((door) => door.id === id) ? [worst.things[0]!.name] : [],
    ),
  );
  const machine =
    nodes.find((one) => one.name === name)?.instanceId ??
    /\((i-\w+)\)$/.exec(name)?.[1] ??
    instances.find((one) => one.name === name && one.state === "running")!.id;
  const roles = made.places.find((place) => place.name === name)?.roles ?? [];
  await measure(
    name,
    "works",
    ({ worst, roles: cells }) => {
      if (worst?.things[0]?.name === name) return worst;
      return roles
        .map((role) => cells[made.roles.indexOf(role)]!)
        .find(({ things }) => things.length === 0 || things[0]!.name === name);
    },
    async () => {
      await patiently(() => ec2.terminate([machine]));
      await wait(200);
    },
  );
}
