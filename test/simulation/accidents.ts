import { edits } from "./edits.ts";
import { endings } from "./ended-early.ts";
import { momentInWords, type Accident, type Moment } from "./life.ts";
import type { Actor, Scene } from "./scene.ts";
import type { SimulatedWatchdog } from "./watchdog.ts";

export interface Victims {
  harness(): Actor;
  watchdog(): SimulatedWatchdog | undefined;
}

export function isAt(accident: Accident, change: number, when: Moment): boolean {
  return "atChange" in accident && accident.atChange === change && accident.when === when;
}

/** Triggers the accidents that were drawn for this moment of a change. */
export function letHappenAt(
  { change, when }: { readonly change: number; readonly when: Moment },
  accidents: readonly Accident[],
  scene: Scene,
  victims: Victims,
): void {
  for (const accident of accidents) if (isAt(accident, change, when)) happens(accident, scene, victims);
}

/** Schedules the accidents that were drawn for a time. */
export function letHappen(accidents: readonly Accident[], scene: Scene, victims: Victims): void {
  for (const accident of accidents)
    if ("atMs" in accident)
      scene.clock.schedule(scene.startMs + accident.atMs, () => happens(accident, scene, victims));
}

const lookEveryMs = 500;

function switchDuringFault(accident: Extract<Accident, { what: "switched" }>, scene: Scene, harness: Actor): void {
  const { clock, switches } = scene;
  if (switches.hasBegunUndo || harness.process.isDead()) return;
  const open = scene.openFaults().length === 0 ? [] : scene.leftRun().open;
  if (open.length === 0 || open.some(({ isCutShort }) => isCutShort))
    return void clock.schedule(clock.now() + lookEveryMs, () => switchDuringFault(accident, scene, harness));
  scene.tell(`somebody switches the ${accident.switched}`);
  switches.switched.add(accident.switched);
  clock.schedule(clock.now() + accident.forMs, () => {
    if (switches.switched.delete(accident.switched)) scene.tell("somebody switches back");
  });
}

function happens(accident: Accident, scene: Scene, { harness: whose, watchdog }: Victims): void {
  const harness = whose();
  const { clock, platform, disk } = scene;
  const isOver = harness.process.isDead();
  const why =
    "atMs" in accident ? "by the clock" : `${momentInWords[accident.when]} its change ${accident.atChange + 1}`;
  switch (accident.what) {
    // Triggered by the recovery's own changes: see `live.ts`.
    case "recovery killed":
      return;
    case "killed":
      return harness.kill(why);
    case "interrupted":
      scene.interrupt();
      return;
    case "watchdog killed":
      return watchdog()?.kill("by somebody");
    case "machine lost":
      scene.machineLostMs = clock.now();
      return platform.lose(accident.machine);
    case "pod lost":
      scene.disturbedMs = clock.now();
      platform.cluster?.losePod(accident.app);
      return platform.changed();
    case "clock set":
      scene.tell(`the harness's clock is set by ${accident.byMs / 1_000} s`);
      scene.disturbedMs = clock.now();
      return clock.setWall(accident.byMs);
    case "edited":
      scene.tell(`somebody ${accident.edit} (${accident.machine})`);
      edits[accident.edit]!.make(platform, accident.machine);
      scene.edited.push({ edit: accident.edit, machine: accident.machine, atMs: clock.now() });
      return platform.changed();
    case "ended early":
      if (!endings[accident.kind]!(platform)) return;
      scene.tell(`somebody ends ${accident.kind}`);
      scene.endedEarly.push({ kind: accident.kind, atMs: clock.now() });
      return platform.changed();
    case "switched":
      return switchDuringFault(accident, scene, harness);
    case "disk full":
      if (isOver) return;
      scene.tell(`the disk of the harness is full for ${accident.forMs} ms`);
      disk.isFull = true;
      clock.schedule(clock.now() + accident.forMs, () => (disk.isFull = false));
      return;
    case "stalled":
    case "asleep": {
      if (isOver) return;
      const sleeps = accident.what === "asleep";
      scene.tell(
        `${sleeps ? "the machine of the harness sleeps" : "the harness stands still"} for ${accident.forMs} ms`,
      );
      harness.process.freeze(accident.forMs, sleeps);
      if (sleeps) watchdog()?.process()?.freeze(accident.forMs, true);
    }
  }
}
