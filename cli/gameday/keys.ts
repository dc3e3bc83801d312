import { parseDuration } from "../../scenarios/duration.ts";
import { nearest } from "../../scenarios/nearest.ts";

/**
 * The keys that control the day, each followed by Enter. None acts without Enter: most typing is notes, and a letter
 * in a note must not break anything.
 */
const keys = {
  go: { typed: /^(?:g|go|y|yes)$/i, shown: "g go" },
  "no-go": { typed: /^(?:n|no|no[- ]?go)$/i, shown: "n no-go" },
  again: { typed: /^(?:a|again)$/i, shown: "a look again" },
  skip: { typed: /^(?:s|skip)$/i, shown: "s skip it" },
  pause: { typed: /^(?:p|pause)$/i, shown: "p pause" },
  continue: { typed: /^(?:c|continue)$/i, shown: "c continue" },
  stop: { typed: /^(?:x|stop)$/i, shown: "x stop" },
  note: { typed: /^note$/i, shown: "note: …" },
} as const;

export type Key = keyof typeof keys;

/** A typed key with its argument: a reason, the text of a note, the length of a pause. */
export interface Pressed {
  readonly key: Key;
  readonly text: string;
}

/**
 * Parses `n`, `n: the dashboards are red`, `p 20m`. A key is followed by a colon or a comma, as a name may begin with
 * the same letter.
 *
 * @param among the keys that work now
 * @returns undefined for everything else
 */
export function readKey(line: string, among: readonly Key[]): Pressed | undefined {
  const [, word = "", behind = ""] = /^([^:,]*)(?:[:,](.*))?$/s.exec(line) ?? [];
  const [, first = "", length = ""] = /^(\S+)\s+(.*)$/s.exec(word.trim()) ?? [];
  if (among.includes("pause") && keys.pause.typed.test(first) && parseDuration(length) !== undefined)
    return { key: "pause", text: length };
  const key = among.find((one) => keys[one].typed.test(word.trim()));
  return key && { key, text: behind.trim() };
}

/** The key that a mistyped line most likely meant: a typo must not become a person's name. */
export function nearestKey(typed: string): Key | undefined {
  const all = Object.keys(keys) as Key[];
  return readKey(typed, all)?.key ?? all.find((key) => key === nearest(typed, all));
}

/** The keys that answer a question, in a line. */
export function keysText(among: readonly Key[]): string {
  return `Keys, then Enter: ${shown(among)}`;
}

/** The prompt shown while no question is open: the keys that work then. */
export function notePrompt(among: readonly Key[]): string {
  return `${shown(among)} · or a note> `;
}

function shown(among: readonly Key[]): string {
  return among.map((key) => keys[key].shown).join(" · ");
}
