import { clearScreenDown, createInterface, cursorTo, moveCursor } from "node:readline";
import { visible } from "../../reports/escaping/untrusted.ts";
import type { Clock } from "../../runner/core/index.ts";
import { parseDuration } from "../../scenarios/duration.ts";
import { nearest } from "../../scenarios/nearest.ts";
import { cut } from "../live/board.ts";
import { visibleLines } from "../terminal/output.ts";

export interface Conversation {
  /** Shows lines, which may contain text from the platform. */
  say(text: string): void;
  /**
   * @returns null if nobody is there to answer
   * @throws the reason of `stop`
   */
  ask(prompt: string, stop: AbortSignal): Promise<string | null>;
  prompt(text: string): void;
  /** Shows a line above the input, refreshed each second; null removes it. */
  status(line: (() => string) | null): void;
  /** For lines typed while no question is open. */
  onLine(listener: (line: string) => void): void;
  close(): void;
}

export function monologue(output: NodeJS.WritableStream): Conversation {
  return {
    say: (text) => void output.write(`${visibleLines(text)}\n`),
    ask: async () => null,
    prompt() {},
    status() {},
    onLine() {},
    close() {},
  };
}

const everyMs = 1_000;

/**
 * Prints above the line being typed.
 * @param interrupted called on Ctrl-C, which arrives only here, as a key press
 */
export function onTerminal(
  input: NodeJS.ReadableStream,
  output: NodeJS.WritableStream & { readonly columns?: number },
  clock: Clock,
  interrupted: () => void,
): Conversation {
  const lines = createInterface({ input, output, terminal: true, historySize: 0 });
  let isOpen = true;
  let answer: ((line: string | null) => void) | undefined;
  let note: (line: string) => void = () => {};
  let status: (() => string) | null = null;
  let notePrompt = "> ";
  let question: string | null = null;
  let takeBack = (): void => {};
  const show = (): void => {
    if (!isOpen) return;
    const above = status === null ? "" : `${cut(visible(status()), (output.columns || 80) - 1)}\n`;
    lines.setPrompt(`${above}${question ?? notePrompt}`);
    lines.prompt(true);
  };
  const tick = (): void => {
    show();
    takeBack = clock.schedule(clock.now() + everyMs, tick);
  };
  const say = (text: string): void => {
    const rows = isOpen ? lines.getCursorPos().rows : 0;
    if (isOpen) {
      moveCursor(output, 0, -rows);
      cursorTo(output, 0);
      clearScreenDown(output);
    }
    // Redrawing the prompt first moves up by as many rows as it had.
    output.write(`${visibleLines(text)}\n${"\n".repeat(rows)}`);
    show();
  };
  lines.on("SIGINT", interrupted);
  // A terminal that was closed can neither be read nor taken out of raw mode.
  lines.on("error", () => answer?.(null));
  input.on("error", () => answer?.(null));
  lines.on("line", (line) => {
    if (answer) return answer(line);
    note(line);
    show();
  });
  lines.on("close", () => {
    isOpen = false;
    takeBack();
    answer?.(null);
  });
  return {
    say,
    prompt(text) {
      notePrompt = text;
      show();
    },
    status(line) {
      takeBack();
      takeBack = () => {};
      status = line;
      if (line) tick();
      else show();
    },
    async ask(text, stop) {
      stop.throwIfAborted();
      if (!isOpen) return null;
      const { promise, resolve, reject } = Promise.withResolvers<string | null>();
      const onStop = (): void => reject(stop.reason);
      stop.addEventListener("abort", onStop, { once: true });
      answer = resolve;
      question = text;
      show();
      try {
        return await promise;
      } finally {
        answer = undefined;
        stop.removeEventListener("abort", onStop);
        question = null;
        show();
      }
    },
    onLine(listener) {
      note = listener;
    },
    close() {
      if (!isOpen) return;
      isOpen = false;
      takeBack();
      moveCursor(output, 0, -lines.getCursorPos().rows);
      cursorTo(output, 0);
      clearScreenDown(output);
      lines.close();
    },
  };
}

/** Each needs Enter: most typing is notes, and a letter in a note must not break anything. */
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

export interface Pressed {
  readonly key: Key;
  readonly text: string;
}

/**
 * Parses `n`, `n: the dashboards are red` or `p 20m`; undefined for anything else. The colon or comma is needed because
 * a name may begin with the same letter.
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

export function keysText(among: readonly Key[]): string {
  return `Keys, then Enter: ${shown(among)}`;
}

export function notePrompt(among: readonly Key[]): string {
  return `${shown(among)} · or a note> `;
}

function shown(among: readonly Key[]): string {
  return among.map((key) => keys[key].shown).join(" · ");
}
