import type { CheckOptions } from "./check.ts";

interface CheckOption {
  readonly flags: string;
  readonly says: string;
  readonly choices?: readonly string[];
  readonly usual?: string;
}

/** The options of `firedrill check`. Those with a value have it in their flags. */
export const checkOptions: readonly CheckOption[] = [
  {
    flags: "--model <model>",
    says: "the data model of the operations; by default it follows from the format",
    choices: ["etcd", "register", "cas-register", "kv"],
  },
  {
    flags: "--initial <value>",
    says: "the initial value of each register, such as 0 for (cas-register 0) in Jepsen; empty by default",
  },
  {
    flags: "--format <format>",
    says: "the file's format: firedrill's own, Jepsen's log or history, or the lines of porcupine's key-value tests",
    choices: ["auto", "firedrill", "jepsen", "porcupine"],
    usual: "auto",
  },
  { flags: "--within <duration>", says: "time limit, after which the answer is unknown", usual: "60s" },
  {
    flags: "--memory <size>",
    says: "memory limit of the search, such as 512MB, beyond which the answer is unknown",
    usual: "1GB",
  },
  { flags: "--svg <file>", says: "draw the counterexample, when there is one" },
  { flags: "--json", says: "print the findings as JSON" },
];

/**
 * Reads a plain call: one history, and options as they are listed.
 *
 * @returns undefined for anything else, such as a mistake or `--help`, which the full program handles
 */
export function readCheckCall(
  words: readonly string[],
): { readonly history: string; readonly options: CheckOptions } | undefined {
  const options: Record<string, string | boolean> = {};
  for (const { flags, usual } of checkOptions) if (usual !== undefined) options[nameOf(flags)] = usual;
  const histories: string[] = [];
  for (let index = 0; index < words.length; index += 1) {
    const word = words[index]!;
    const option = checkOptions.find(({ flags }) => word === `--${nameOf(flags)}`);
    if (!option) histories.push(word);
    else if (option.flags.endsWith(">")) {
      const value = words[(index += 1)];
      if (value === undefined || value.startsWith("-") || option.choices?.includes(value) === false) return undefined;
      options[nameOf(option.flags)] = value;
    } else options[nameOf(option.flags)] = true;
  }
  const [history] = histories;
  return histories.length === 1 && !history!.startsWith("-")
    ? { history: history!, options: options as unknown as CheckOptions }
    : undefined;
}

function nameOf(flags: string): string {
  return flags.slice(2).split(" ")[0]!;
}
