import { z } from "zod";
import { shownSurveySetting } from "../../runner/campaigns/index.ts";
import { out as runs, usualEnvironmentFile, type OptionsOf } from "../options.ts";
import { ownLab } from "../platform/environment-file.ts";
import { optionWords, platformWords, shellWords } from "../terminal/arguments.ts";
import { inCheckout } from "../trust/from-branch.ts";
import type { survey } from "./command.ts";

export type CommandOptions = OptionsOf<typeof survey>;

const words = z.array(z.string()).readonly();

/** The options that decide which cells a survey has. */
export const scopeSchema = z.object({
  namespace: words,
  only: words,
  set: words,
  dependencies: z.boolean().optional(),
  includeOutages: z.boolean().optional(),
});

export type Scope = z.output<typeof scopeSchema>;

/** The values of `--set` as records may have them. */
export function shownSet(set: readonly string[]): string[] {
  return set.map((text) =>
    text.replace(/(?<=^(?:[^=]*\.)?([^=.]+)=).*/s, (value, key: string) => shownSurveySetting(key, value)),
  );
}

export function scopeWords({ namespace, only, set, dependencies, includeOutages }: Scope): string[] {
  return [
    ...optionWords("--namespace", ...namespace),
    ...optionWords("--set", ...shownSet(set)),
    ...(dependencies ? ["--dependencies"] : []),
    ...(includeOutages ? ["--include-outages"] : []),
    ...optionWords("--only", ...only),
  ];
}

/** For a command that the user is told to type. */
export function typedPlatform({ env, lab, envFrom }: CommandOptions): string[] {
  return [...platformWords({ env: env && inCheckout(env), lab }), ...optionWords("--env-from", envFrom)];
}

/** Without --yes and --allow-protected: whoever runs it has to give those each time. */
export function commandAgain(options: CommandOptions, ...more: readonly string[]): string {
  return shellWords([
    "firedrill",
    "survey",
    ...(ownLab() || options.env === usualEnvironmentFile ? [] : typedPlatform(options)),
    ...(options.out === runs.default ? [] : ["--out", options.out]),
    ...scopeWords(options),
    ...more,
  ]);
}
