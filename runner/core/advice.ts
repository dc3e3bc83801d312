// Commands that people are told to run. They carry the options of the command that prints them, so that they can be
// pasted as they stand.
import { AsyncLocalStorage } from "node:async_hooks";
import { noteGivenBy, type GivenBy } from "../../scenarios/given-by.ts";
import { quoted } from "../../scenarios/shell.ts";

export interface TypedPlatform {
  readonly env?: string | undefined;
  readonly lab?: string | undefined;
  readonly envFrom?: string | undefined;
}

/** What the user typed, for those commands that take it. */
interface Typed extends TypedPlatform {
  /** The folder of runs; undefined for the default. */
  readonly out?: string | undefined;
  /** The drills, followed by their `--set` options. */
  readonly drill?: readonly string[] | undefined;
  readonly withoutResponses?: boolean | undefined;
  readonly recoveryTimeout?: string | undefined;
  readonly allowProtected?: string | undefined;
}

/** `platform` is `env` or `lab`. */
type Takes = Exclude<keyof Typed, "lab"> | "platform" | "needsPlatform" | "needsEnv" | "needsDrill";

/** What a command needs is shown as a placeholder while it is unknown. */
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
  plan: ["drill", "withoutResponses", "recoveryTimeout", "platform", "envFrom", "out", "allowProtected"],
  approve: ["needsDrill", "platform", "allowProtected"],
  run: ["platform", "envFrom", "out"],
  "during --for": ["platform", "envFrom", "out"],
  "list drills --fits": ["platform"],
  permissions: ["drill", "env"],
  report: ["env"],
  history: ["env", "out"],
  "history --upload": ["needsEnv"],
  "baseline update": ["out"],
} as const satisfies Record<string, readonly Takes[]>;

let typed: Typed = {};
/** A gate works on several platforms at once. */
const current = new AsyncLocalStorage<TypedPlatform>();

/** Called when a command starts. */
export function adviseWith(options: Typed, givenBy?: GivenBy): void {
  typed = options;
  noteGivenBy(givenBy);
}

/** Unless the command line names a single platform, the advice that `work` gives is about this one. */
export function adviseOn<T>(platform: TypedPlatform | undefined, work: () => T): T {
  return platform && (typed.env ?? typed.lab) === undefined ? current.run(platform, work) : work();
}

/** @param words its arguments, which are quoted here. A placeholder, as in `--env <file>`, gives way to what is known */
export function advice(command: keyof typeof advisedCommands, ...words: readonly string[]): string {
  const { env, lab, envFrom, out, drill, withoutResponses, recoveryTimeout, allowProtected } = {
    ...typed,
    ...current.getStore(),
  };
  const option = (flag: string, value: string | undefined): string[] => (value === undefined ? [] : [flag, value]);
  const platform = [...option("--env", env), ...option("--lab", lab)];
  const given = platform.length > 0 && words.at(-1) === "<file>" ? words.slice(0, -2) : words;
  const known: Record<Takes, readonly string[]> = {
    drill: drill ?? [],
    needsDrill: drill ?? ["<drill>"],
    platform,
    needsPlatform: platform.length > 0 ? platform : ["--env", "<file>"],
    env: option("--env", env),
    needsEnv: option("--env", env ?? "<file>"),
    envFrom: option("--env-from", env && envFrom),
    out: option("--out", out),
    withoutResponses: withoutResponses ? ["--without-responses"] : [],
    recoveryTimeout: option("--recovery-timeout", recoveryTimeout),
    allowProtected: option("--allow-protected", allowProtected),
  };
  const all = [...given, ...advisedCommands[command].flatMap((part) => known[part])];
  return ["firedrill", command, ...all.map((word) => (/^<\w+>$/.test(word) ? word : quoted(word)))].join(" ");
}
