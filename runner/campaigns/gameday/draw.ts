import {
  drawText,
  type Draw,
  type Gameday,
  type GamedayStep,
  type OnBroken,
  type OnNoGo,
} from "../../../scenarios/gameday.ts";
import { settingTexts } from "../../../scenarios/values.ts";
import { ExpectedError, seeded, type Rng } from "../../core/index.ts";

/** A drill that may be drawn, named as on the command line. */
export interface Candidate {
  readonly drill: string;
  readonly title: string;
  readonly tags: readonly string[];
}

export type PlannedStep = PlannedDrill | PlannedPause | PlannedQuestion;

export interface PlannedDrill {
  readonly kind: "drill";
  /** A name from the catalogue, or a path. */
  readonly drill: string;
  readonly title: string;
  /** `name=value`, one for each parameter that is set. */
  readonly set: readonly string[];
  readonly undoEarly?: false | undefined;
  readonly seed: number;
  /** The draw as written in the file; null if the file names the drill. */
  readonly drawnBy: string | null;
  /** Its own question from the file, if any. */
  readonly ask: string | null;
  readonly countdownMs: number;
  readonly onBroken: OnBroken;
  readonly onNoGo: OnNoGo;
}

interface PlannedPause {
  readonly kind: "pause";
  readonly forMs: number;
}

interface PlannedQuestion {
  readonly kind: "question";
  readonly ask: string;
}

/** Draws distinct drills; throws ExpectedError if there are too few. `candidates` is only for a draw by tag. */
export function drawDrills(draw: Draw, candidates: readonly Candidate[], rng: Rng): Candidate[] {
  const { pick, of } = draw;
  const fit =
    "tag" in of
      ? candidates.filter(({ tags }) => tags.includes(of.tag))
      : of.drills.flatMap((name) => candidates.filter(({ drill }) => drill === name));
  if (fit.length < pick) {
    const there =
      fit.length === 0
        ? // Not about a run: bad input.
          "there is none"
        : `there ${fit.length === 1 ? "is" : "are"} only ${fit.map(({ drill }) => drill).join(", ")}`;
    throw new ExpectedError(
      `the draw "${drawText(draw)}" finds too few drills that this environment can run: ${there}`,
    );
  }
  return rng.sample(fit, pick);
}

export interface Drills {
  /** The drills that the file names, keyed as it names them. */
  named(drill: string): Candidate;
  /** The candidates for a draw by tag. */
  readonly catalogue: readonly Candidate[];
}

/**
 * The day's steps, with draws resolved and a seed for each drill. The same seed gives the same day.
 *
 * @throws ExpectedError when the file has no day, or a draw finds too few drills
 */
export function planDay(gameday: Gameday, drills: Drills, seed: number): PlannedStep[] {
  if (!gameday.drills)
    throw new ExpectedError(`game day ${gameday.name} has no drills, only a schedule: firedrill gameday schedule`);
  const rng = seeded(seed);
  const steps = gameday.drills.flatMap((step) => stepsOf(step, gameday, drills, rng));
  // After all draws, so that an extra question or pause changes no target.
  return steps.map((step) => (step.kind === "drill" ? { ...step, seed: Math.floor(rng.next() * 2 ** 32) } : step));
}

function stepsOf(step: GamedayStep, gameday: Gameday, drills: Drills, rng: Rng): PlannedStep[] {
  if (step.pause !== undefined) return [{ kind: "pause", forMs: step.pause }];
  const chosen =
    step.drill !== undefined
      ? [drills.named(step.drill)]
      : step.draw
        ? drawDrills(byCommand(step.draw, drills), candidatesOf(step.draw, drills), rng)
        : [];
  if (chosen.length === 0) return [{ kind: "question", ask: step.ask! }];
  return chosen.map(({ drill, title }) => ({
    kind: "drill",
    drill,
    title,
    set: settingTexts(step.set),
    ...(step.undoEarly === false && { undoEarly: false }),
    seed: 0,
    drawnBy: step.draw ? drawText(step.draw) : null,
    ask: step.ask ?? null,
    countdownMs: step.countdown ?? gameday.countdown,
    onBroken: step.onBroken ?? gameday.onBroken,
    onNoGo: step.onNoGo ?? gameday.onNoGo,
  }));
}

function byCommand(draw: Draw, { named }: Drills): Draw {
  return "tag" in draw.of ? draw : { ...draw, of: { drills: draw.of.drills.map((name) => named(name).drill) } };
}

function candidatesOf({ of }: Draw, { named, catalogue }: Drills): readonly Candidate[] {
  return "tag" in of ? catalogue : of.drills.map(named);
}
