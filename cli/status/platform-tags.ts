import type { Broken } from "../../runner/campaigns/index.ts";
import { realClock } from "../../runner/core/index.ts";
import { connect } from "../../runner/platform/index.ts";
import { checkCluster, findTaggedResources, nameOf, requireAccount } from "../../runner/recovery/index.ts";
import type { ChosenEnvironment } from "../platform/environment-file.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";
import { quoted } from "../../scenarios/shell.ts";

/**
 * What carries firedrill's ownership tags on a platform, as `firedrill recover --sweep` would find it. Only looks.
 *
 * @param underWay live runs, whose tags are not leftovers
 * @throws Refused when this is another account or cluster
 */
export async function platformTags(
  { environment, file }: ChosenEnvironment,
  underWay: readonly string[],
): Promise<{ broken: Broken[]; unknown: string[] }> {
  const world = connect(environment, { version: version(), clock: realClock, mask, variables: process.env });
  try {
    await requireAccount(world);
    const { seen, unseen } = await findTaggedResources(world, () => checkCluster(world));
    const here = seen.filter(
      ({ mark: { note, run } }) =>
        !underWay.includes(run) && (note === undefined || note.environment === environment.name),
    );
    const faults = Map.groupBy(
      here,
      ({ mark: { run, fault } }) => `fault ${fault || "(unknown)"} of run ${run || "(unknown)"}`,
    );
    return {
      broken: [...faults].map(([what, things]) => ({
        what: `${what} has left its ownership tags on ${things.map(nameOf).join(", ")}`,
        todo: `firedrill recover --sweep --env ${quoted(file)}`,
      })),
      unknown: unseen.map(({ what, why }) => `${what} could not be searched: ${why}`),
    };
  } finally {
    await world.close();
  }
}
