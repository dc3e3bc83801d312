// Commands that people are told to run. They carry the options of the command that prints them, so that they can be
// pasted as they stand.
import { quoted } from "../../scenarios/shell.ts";

/** What the user typed, for those commands that take it. */
export interface Typed {
  readonly env?: string | undefined;
  readonly lab?: string | undefined;
  readonly envFrom?: string | undefined;
  /** Undefined for the default. */
  readonly out?: string | undefined;
  /** A drill's name, followed by its `--set` options. */
  readonly drill?: readonly string[] | undefined;
}

/** A command that `needsPlatform` shows a placeholder if none is known. */
type Takes = "drill" | "platform" | "needsPlatform" | "env" | "envFrom" | "out";

export const advisedCommands = {
  stop: ["platform"],
  "stop --release": ["platform"],
  "stop --hold": ["needsPlatform"],
  status: ["platform", "out"],
  "status --locks": ["platform"],
  "status --health": ["platform"],
  "status --break-lock": ["platform"],
  recover: ["platform", "envFrom", "out"],
  "recover --sweep": ["needsPlatform", "envFrom"],
  plan: ["drill", "platform", "envFrom"],
  permissions: ["drill", "env"],
  history: ["env", "out"],
  "baseline update": ["out"],
} as const satisfies Record<string, readonly Takes[]>;

let typed: Typed = {};

/** Called when a command starts, and again if it learns of its platform from a file. */
export function adviseWith(more: Typed): void {
  typed = { ...typed, ...more };
}

/** @param words its arguments, which are quoted here. A placeholder, as in `--env <file>`, gives way to what is known */
export function advice(command: keyof typeof advisedCommands, ...words: readonly string[]): string {
  const { env, lab, envFrom, out, drill = [] } = typed;
  const option = (flag: string, value: string | undefined): string[] => (value === undefined ? [] : [flag, value]);
  const platform = [...option("--env", env), ...option("--lab", lab)];
  const given = platform.length > 0 && words.at(-1) === "<file>" ? words.slice(0, -2) : words;
  const known: Record<Takes, readonly string[]> = {
    drill,
    platform,
    needsPlatform: platform.length > 0 ? platform : ["--env", "<file>"],
    env: option("--env", env),
    envFrom: option("--env-from", env && envFrom),
    out: option("--out", out),
  };
  const all = [...given, ...advisedCommands[command].flatMap((part) => known[part])];
  return ["firedrill", command, ...all.map((word) => (/^<\w+>$/.test(word) ? word : quoted(word)))].join(" ");
}
