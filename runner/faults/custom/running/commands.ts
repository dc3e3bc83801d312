// Running the commands of the environment file, for the faults that do.
import { basename } from "node:path";
import { quoted } from "../../../../scenarios/shell.ts";
import {
  isScriptName,
  takesTargets,
  unhashedScripts,
  withTargets,
  type CommandSettings,
} from "../../../environment/index.ts";
import type { FaultContext } from "../../../kinds/index.ts";
import type { World } from "../../../platform/index.ts";

/** What `$names` and `$ids` expand to. */
export type Given = readonly { readonly name: string; readonly id: string }[];

/** Keeps a chatty program from flooding the journal. */
const maxLines = 500;

export function textOf(words: readonly string[], targets: Given): string {
  return withTargets(words, targets).map(quoted).join(" ");
}

/** Compares two results of {@link textOf}, without the folders of programs and scripts: each checkout has its own. */
export function isSameCommand(one: string, other: string): boolean {
  const portable = (text: string): string =>
    (text.match(/(?:'[^']*'|\\.|[^\s'\\])+/g) ?? [])
      .map((word, index) => {
        const name = basename(word.replaceAll("'", ""));
        return index === 0 || isScriptName(name) ? name : word;
      })
      .join(" ");
  return portable(one) === portable(other);
}

export function asOwn(
  { folder = ".", timeout: timeoutMs, secrets }: CommandSettings,
  words: readonly string[],
  targets: Given,
) {
  return { words: withTargets(words, targets), folder, timeoutMs, secrets };
}

/** Why it must not be run. */
export async function commandObjections(command: CommandSettings, given: Given, world: World): Promise<string[]> {
  const client = await world.commands();
  const missing = [command.run, command.undo, command.inForce].map(async (words) =>
    words ? client.missing({ words, folder: command.folder ?? "." }) : undefined,
  );
  return [
    ...unhashedScripts(command),
    ...new Set((await Promise.all(missing)).flatMap((why) => why ?? [])),
    ...given.flatMap(({ name }) =>
      name.startsWith("-") && takesTargets(command.run)
        ? [`${name} starts with a hyphen: the command could mistake it for an option`]
        : [],
    ),
    ...(command.undo && world.environment.watchdog?.job
      ? [
          "the watchdog of this environment is a Job in the cluster and cannot run the undo command; remove watchdog.job",
        ]
      : []),
  ];
}

/** Runs it until it exits or the run is stopped, and notes its output. @throws unless it exits with 0 */
export async function runCommand(
  name: string,
  command: CommandSettings,
  given: Given,
  mark: { readonly key: string; readonly tags: Readonly<Record<string, string>> },
  { world, note, signal, stopping }: Pick<FaultContext, "world" | "note" | "signal" | "stopping">,
  killsLeftovers?: "on-failure",
): Promise<void> {
  const client = await world.commands();
  let lines = 0;
  const { exitCode, said } = await client.run(asOwn(command, command.run, given), {
    signal: stopping ? AbortSignal.any([signal, stopping]) : signal,
    mark,
    killsLeftovers,
    heard: (line) => void ((lines += 1) <= maxLines && note(`${name}: ${line}`)),
  });
  if (exitCode !== 0) throw new Error(`${name} exited with code ${exitCode}${said && `: ${said}`}`);
  if (lines > maxLines) note(`${name}: … and ${lines - maxLines} more lines`);
}
