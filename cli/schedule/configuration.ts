import { drillsOf, requireDrillApprovals, type Slot, type SlotDrill } from "../../runner/campaigns/index.ts";
import { ExpectedError, Refused } from "../../runner/core/index.ts";
import { differenceOf, type Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { slotWords } from "../../reports/words/status.ts";
import { namedIn, readGameday, type Gameday, type GamedaySlot } from "../../scenarios/gameday.ts";
import { findVariant } from "../drills/drill.ts";
import { catalogueFor } from "../gameday/drills.ts";
import { platformOfDay } from "../gameday/platform.ts";
import type { NamedPlatform } from "../terminal/arguments.ts";

export function scheduleOf({ schedule, name }: Gameday): readonly GamedaySlot[] {
  if (schedule) return schedule;
  throw new ExpectedError(`game day ${name} has no schedule, only a single day; run it with: firedrill gameday run`);
}

export type ScheduleConfiguration = Awaited<ReturnType<typeof readSchedule>>;

/**
 * Reads the environment of a schedule, and loads its kinds.
 * @param expected the platform that the scheduler was started for
 * @throws Refused if the environment now describes another platform
 */
export async function readSchedule(gameday: Gameday, file: string, options: NamedPlatform, expected?: Environment) {
  const schedule = scheduleOf(gameday);
  const onPlatform = await platformOfDay(gameday, file, { ...options, yes: "always" });
  if (!onPlatform)
    throw new ExpectedError(
      "specify the platform to run the drills on with --env or --lab, or with environment in the file",
    );
  const { environment } = onPlatform.chosen;
  const difference = expected && differenceOf(environment, expected);
  if (difference !== undefined) throw new Refused([slotWords.otherPlatform(onPlatform.chosen.file, difference)]);
  requireDrillApprovals(environment);
  const kinds = await loadKinds(environment);
  const tagged = await catalogueFor(schedule, kinds, environment);
  const drillsFor = (slot: Pick<Slot, "key">, spec: Parameters<typeof drillsOf>[1]): SlotDrill[] =>
    drillsOf(slot, spec, tagged, (drill) => namedIn(file, drill));
  return { ...onPlatform, gameday, schedule, environment, kinds, drillsFor };
}

/** Reads everything that a slot uses into the active snapshot. @throws as {@link readSchedule} does */
export async function readSlot(slot: Slot, file: string, options: NamedPlatform, expected: Environment) {
  const configuration = await readSchedule(await readGameday(file), file, options, expected);
  const spec = configuration.schedule.find(({ name }) => name === slot.of);
  if (!spec) throw new Refused([slotWords.entryRemoved(file, slot.of)]);
  const drills = configuration.drillsFor(slot, spec);
  for (const { drill } of drills) await findVariant(drill, { variantFor: configuration.environment });
  return { ...configuration, drills };
}
