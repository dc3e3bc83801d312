// Command declarations are plain data that import no engine, so help and completion are quick, and a command can enter
// a lab before it loads anything big.

/** An option, under its name in camel case: `failFast` is `--fail-fast`. */
export interface Option {
  readonly help: string;
  /** Its value as help shows it: `<file>`, or `[file]` if it is optional. A switch has none. */
  readonly value?: string;
  /** A switch that defaults to true is spelled `--no-…`. */
  readonly default?: string | true | readonly [];
  readonly short?: string;
  readonly choices?: readonly string[];
  /** Makes it a whole number within these bounds. */
  readonly range?: readonly [least: number, most: number];
  readonly repeats?: true;
  readonly conflicts?: readonly string[];
  /** An empty value is like none, for CI templates that have no shell to leave the option out. */
  readonly mayBeEmpty?: true;
  readonly needs?: string;
}

type Options = Readonly<Record<string, Option>>;

export interface PlatformUse {
  /** It measures time, and so gets a higher priority, which can only be requested outside of a lab. */
  readonly measures?: boolean;
  /** It runs a command of the user's, which has to find a lab as with `lab exec`. */
  readonly runsCommand?: boolean;
}

interface Command<O extends Options = Options> {
  readonly help: string;
  /** Its arguments: `<hash> [drill]`. */
  readonly takes?: string;
  readonly usage?: string;
  readonly choices?: readonly string[];
  /** What to try if its first argument is missing, or is nothing like its `choices`. */
  readonly hint?: (args: readonly string[]) => string;
  readonly completes?: "drills" | "kinds";
  /** It runs drills into `--out`, so it reads its configuration once, and `recover --job` has to be able to stop it. */
  readonly runsDrills?: true;
  /** It only undoes, and must not wait for the packages of plugins. */
  readonly withoutPlugins?: true;
  /** When it is refused or inconclusive, its output ends with the path of docs/reference/troubleshooting.md. */
  readonly troubleshoots?: true;
  readonly options: O;
  /** For a command that works on one platform: it gets the default environment file, and enters a lab before it runs. */
  platform?(options: Given<O>): PlatformUse | undefined;
  /** @returns the exit code; 0 if there is none */
  action(options: Given<O>, ...args: never[]): Promise<number | void>;
}

export interface AnyCommand extends Omit<Command, "platform" | "action"> {
  platform?(options: never): PlatformUse | undefined;
  action(options: never, ...args: never[]): Promise<number | void>;
}

export interface Group {
  readonly help: string;
  readonly commands: Readonly<Record<string, AnyCommand>>;
}

type Value<O> = O extends { choices: readonly (infer Choice)[] }
  ? Choice
  : O extends { range: object }
    ? number
    : O extends { repeats: true } | { value: `${string}...>` }
      ? readonly string[]
      : O extends { value: infer Shown }
        ? string | (Shown extends `[${string}` ? true : never)
        : boolean;

type Given<O> = { readonly [K in keyof O]?: Value<O[K]> } & {
  readonly [K in keyof O as O[K] extends { default: unknown } ? K : never]: Value<O[K]>;
};

export type OptionsOf<C extends { readonly options: Options }> = Given<C["options"]>;

/** Infers the types of a command's options from their declarations. */
export const command = <const O extends Options>(declared: Command<O>): Command<O> => declared;

export function flagOf(name: string, option?: Option): string {
  return `--${option?.default === true ? "no-" : ""}${name.replaceAll(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`)}`;
}

/** The default environment file, used if it exists: `firedrill init` writes it. */
export const usualEnvironmentFile = "environments/default.yaml";

export const env = { value: "<file>", help: "the platform: an environment file" } as const;
export const lab = { value: "<name>", help: "a running lab" } as const;
export const envFrom = {
  value: "<branch>",
  help: "read the environment file, and the files next to it, from this git branch (for jobs that check out pull requests); none uses the checkout",
} as const;
export const out = { value: "<folder>", help: "where runs are kept", default: "runs" } as const;
export const errorFile = {
  value: "<file>",
  help: "if it is refused or fails, also write the reasons to this file, as JSON",
} as const;
export const configFrom = {
  value: "<folder>",
  help: "read the configuration from this snapshot; gates, game days and schedules pass it to their runs",
} as const;
export const storeEnv = {
  value: "<file>",
  help: "an environment file, whose store has the runs that aren't on this machine",
} as const;
export const store = { default: true, help: "leave out the runs in the environment's store" } as const;
export const set = {
  value: "<name=value>",
  help: "set a parameter of the drill",
  repeats: true,
  default: [],
} as const;
export const seed = {
  value: "<number>",
  help: "pick the same targets again on the same platform",
  range: [0, 2 ** 32 - 1],
} as const;
export const withoutResponses = {
  help: "skip the drill's responses to its faults (respond), to see what they are worth",
} as const;
export const requireRequests = {
  help: "refuse a drill that would measure no requests",
} as const;
export const recoveryTimeout = {
  value: "<duration>",
  help: "override the drill's recovery timeout, such as 90s",
} as const;

export const undoEarly = {
  default: true,
  help: "keep the faults for their full time, even once an outage has broken an SLO; stop conditions still apply",
} as const;
export const allowProtected = {
  value: "<name>",
  help: "the name of the environment, required if it is protected",
  mayBeEmpty: true,
} as const;
export const lockTimeout = {
  value: "<duration>",
  help: "how long to wait while another run or gate holds the environment's lock, such as 30m; by default this one is refused at once",
} as const;
export const retries = {
  value: "<number>",
  help: "how often to retry a run that is inconclusive only because firedrill itself stalled; 3 by default",
  range: [0, 10],
} as const;
export const yes = { help: "do not ask for confirmation" } as const;
export const json = { help: "print JSON instead of text" } as const;
export const jsonLines = { help: "print one JSON object per line instead of text" } as const;

export const verbose = { help: "in a terminal, print every step, not just the main events" } as const;
