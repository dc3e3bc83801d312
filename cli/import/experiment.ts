import { isDeepStrictEqual } from "node:util";
import { maxRepeats } from "../../scenarios/base-keys.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import type { Field } from "./fields.ts";

export interface Piece {
  readonly kind: string;
  readonly select?: Readonly<Record<string, unknown>>;
  readonly [key: string]: unknown;
}

/** A string says why it can't be converted. */
export type Carried = Piece | string;

export interface Step {
  readonly name: string;
  /** Where the original has this step. */
  readonly source: Field;
  readonly piece: Piece;
  readonly atMs: number;
  /** How long it lasts in the original. It is omitted if nothing ends it. */
  readonly lastsMs?: number | undefined;
  /** Names the draw that picks its targets. In the original, the steps of one draw hit the same targets. */
  readonly draw: string;
  /** How many rounds it has, each with a new draw. */
  readonly repeat?: number;
}

export interface Probe {
  readonly name: string;
  readonly piece: Piece;
  /** Without one, it has to be good again after the faults. */
  readonly objective?: object;
}

export interface Experiment {
  /** The part of its file that it was made from. */
  readonly source: Field;
  readonly name: string;
  readonly title: string;
  readonly why: string;
  readonly tags: readonly string[];
  readonly faults: readonly Step[];
  readonly probes: readonly Probe[];
}

export const recoversWithinMs = 5 * 60_000;
export const stableForMs = 10_000;

/** `app=web,tier=front`; undefined for anything but equality selectors. */
export function labelsIn(text: string | undefined): Record<string, string> | undefined {
  if (text === undefined) return undefined;
  const pairs = text.split(",").map((part) => /^([^=!\s()]+)\s*={1,2}\s*([^=!\s()]+)$/.exec(part.trim()));
  return pairs.every((pair) => pair !== null)
    ? Object.fromEntries(pairs.map((pair) => [pair[1]!, pair[2]!]))
    : undefined;
}

export function identifierOf(text: string, otherwise: string): string {
  const name = text
    .toLowerCase()
    .replaceAll(/[^a-z0-9]+/g, "-")
    .replaceAll(/^[^a-z]+|-+$/g, "")
    .slice(0, 50)
    .replace(/-+$/, "");
  return name || otherwise;
}

/** Kills and restarts: they end by themselves. */
const atOnce: ReadonlySet<string> = new Set([
  "pod-kill",
  "container-signal",
  "instance-reboot",
  "instance-terminate",
  "node-loss",
  "process-kill",
  "rollout-restart",
]);

export function isOverAtOnce({ kind, spec }: Piece): boolean {
  return atOnce.has(kind) || (kind === "chaos-mesh" && (spec as { action?: unknown }).action === "container-kill");
}

/** Whether it hits only some of what it selects, so that the draw matters. */
export function isDrawn({ select }: Piece): boolean {
  return (select?.["pick"] ?? "all") !== "all";
}

/** With more, the drill would be mostly faults. */
const maxTimedRounds = 20;

/** Rounds that hit the same targets at fixed times. Each becomes a fault of its own. */
export function timedRounds(step: Step, everyMs: number, times: number): Step[] {
  if (times > maxTimedRounds)
    step.source.differs(`it has ${times} rounds in the original, and ${maxTimedRounds} in the drill`);
  return Array.from({ length: Math.min(times, maxTimedRounds) }, (_, index) => ({
    ...step,
    atMs: step.atMs + index * everyMs,
  }));
}

/** Rounds that each draw new targets. They become one fault that repeats, which sets its own pace. */
export function drawnRounds(step: Step, everyMs: number, times: number): Step {
  if (times <= 1) return step;
  const repeat = Math.min(times, maxRepeats);
  step.source.differs(
    `the original runs up to ${times} rounds, ${formatDuration(everyMs)} or more apart; the drill instead waits for a full recovery between its ${repeat} rounds`,
  );
  return { ...step, repeat };
}

const endlessMs = 5 * 60_000;

/** Applies the rules of drills that no tool shares, and notes each difference that they make. */
export function underDrillRules(experiment: Experiment): Experiment {
  const faults = experiment.faults.map((step, index, all) => {
    const { source, piece, lastsMs = Infinity } = step;
    const twin = all.slice(0, index).find((earlier) => drawsAlike(earlier, step));
    if (twin && twin.draw !== step.draw)
      source.differs(`it hits the same targets as ${twin.name}, or their replacements; the original draws them anew`);
    if (step.repeat !== undefined && all.length > 1)
      source.differs(
        "its rounds may last into the drill's later faults, take turns with other faults that repeat, and spare the targets of those that don't",
      );
    if (isOverAtOnce(piece)) return step;
    if (lastsMs === 0) source.differs("the original ends it at once, and the drill only at its end: give it a for key");
    if (lastsMs !== Infinity) return step;
    source.differs("it has no end in the original, and lasts 5 minutes in the drill: adjust its for key");
    return { ...step, lastsMs: endlessMs };
  });
  return { ...experiment, faults };
}

/** Faults of a drill that overlap and have the same selection share their draw, unless they repeat. */
function drawsAlike(one: Step, other: Step): boolean {
  const isSingle = one.repeat === undefined && other.repeat === undefined;
  return isSingle && isDrawn(one.piece) && isDeepStrictEqual(one.piece.select, other.piece.select);
}

/** Cuts CPU time by as much as a busy process in the same container would use. */
export function throttled(source: Field, loadPercent: number): { readonly to: string } {
  const to = `${Math.min(90, Math.max(10, 100 - Math.round(loadPercent)))}%`;
  source.differs(
    `the original runs busy processes at ${loadPercent}% load; the drill lowers the container's CPU limit to ${to}, so the container needs a limit and some load`,
  );
  return { to };
}

/** Accounts for the bookkeeping of a Kubernetes object, and returns its name. */
export function objectName(root: Field): string {
  for (const key of ["apiVersion", "kind"]) root.text(key);
  root.ignore(record, "status");
  for (const { key, field } of root.items("metadata"))
    if (!["name", "namespace", "annotations"].includes(key)) field.ignore(record);
  for (const { key, field } of root.items("metadata", "annotations"))
    if (key.endsWith("chaos-mesh.org/pause") && field.value === "true")
      field.differs("the original is paused and injects nothing; the drill does");
    else field.ignore(record);
  return root.text("metadata", "name") ?? "";
}

export const record = "it only describes the experiment";
export const ownSetup = "it sets up the tool itself";
export const otherClouds = "firedrill can only reach this cloud's machines over ssh, and can't power them off";
export const atLeastOne = "a share that comes to less than one target hits one in the drill, but none in the original";
export const roundsUp = "the original rounds a share of the pods up, and the drill rounds it down, to at least one";
export const fewerTargets = "if fewer targets match, the original hits them all, but the drill is refused";
export const firstContainer =
  "the original hits a pod's first container, and the drill the application's: set container if a sidecar comes first";
export const finalCheck =
  "the original checks this once, after the faults; the drill checks it throughout, and gives it 5 minutes to recover";
export const others = "and ignoring that would hit other targets";
export const noRedirects = "the original follows redirects, and the drill judges the first response";
