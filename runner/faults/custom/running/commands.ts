// Running the commands of the environment file, for the faults that do.
import { shownCommand } from "../../../../scenarios/private-values.ts";
import { quoted } from "../../../../scenarios/shell.ts";
import { advice } from "../../../core/index.ts";
import { takesTargets, unhashedScripts, withTargets, type CommandSettings } from "../../../environment/index.ts";
import type { FaultContext } from "../../../kinds/index.ts";
import { destinationSchema, type CommandsClient, type World } from "../../../platform/index.ts";
import { NeedsHuman } from "../../../undoing/index.ts";

/** What `$names` and `$ids` expand to. */
export type Given = readonly { readonly name: string; readonly id: string }[];

/** sshd drops connections once ten are logging in, as they would on a jump host. */
const maxChecksAtOnce = 8;

/** A command for these targets, as messages and records may have it. */
export function textOf(words: readonly string[], targets: Given): string {
  return withTargets(shownCommand(words), targets).map(quoted).join(" ");
}

function asOwn(
  { folder = ".", timeout: timeoutMs, secrets }: CommandSettings,
  words: readonly string[],
  targets: Given,
) {
  return { words: withTargets(words, targets), folder, timeoutMs, secrets };
}

/** A sweep has no journal, so a command's marker also says where the command went. */
export const destinationShape = { programDestination: destinationSchema.optional() };

export async function withDestination(marker: object, { world }: Pick<FaultContext, "world">): Promise<object> {
  return { ...marker, programDestination: (await world.programs()).destination };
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

/** Runs it until it exits or the run is stopped. @throws unless it exits with 0 */
export async function runCommand(
  name: string,
  command: CommandSettings,
  given: Given,
  mark: { readonly key: string; readonly tags: Readonly<Record<string, string>> },
  { world, signal, stopping }: Pick<FaultContext, "world" | "signal" | "stopping">,
  killsLeftovers?: "on-failure",
): Promise<void> {
  const client = await world.commands();
  const { exitCode } = await client.run(asOwn(command, command.run, given), {
    signal: stopping ? AbortSignal.any([signal, stopping]) : signal,
    mark,
    killsLeftovers,
    label: name,
  });
  if (exitCode !== 0) throw new Error(`${name} exited with code ${exitCode}`);
}

/** Runs its undo. @throws unless that exits with 0 */
export async function runUndo(
  name: string,
  command: CommandSettings,
  given: Given,
  { world, signal }: FaultContext,
): Promise<void> {
  const client = await world.commands();
  const withheld = await (await world.programs()).withheld();
  // A check that fails for lack of a login often exits with 1, which would pass for proof of the undo.
  if (
    withheld.length > 0 &&
    command.inForce &&
    !(await checkEach(client, command, given, signal)).some(({ active }) => active)
  )
    throw new NeedsHuman(
      `the undo of ${name} was not run, because ${withheld.join("; ")}. Without that login, its inForce check doesn't see the fault. Restore the login, then run ${advice("recover")}`,
    );
  const { exitCode } = await client.run(asOwn(command, command.undo!, given), { signal, label: `undo of ${name}` });
  if (exitCode !== 0) throw new Error(`${textOf(command.undo!, given)} exited with code ${exitCode}`);
}

/**
 * One answer of `inForce` for each target, or one if there are no targets. A single answer can't do, since
 * an effect needs "all" and an undo "none".
 *
 * @throws Error when the check answers neither yes nor no, or an earlier version ran the command without one
 */
export async function checkEach(
  client: CommandsClient,
  command: CommandSettings,
  targets: Given,
  signal: AbortSignal,
): Promise<{ active: boolean; says: string }[]> {
  const { inForce } = command;
  if (!inForce) throw new Error("the command has no inForce check");
  const ask = async (some: Given) => ({
    ...(await client.run(asOwn(command, inForce, some), { signal })),
    text: textOf(inForce, some),
  });
  // Asked first, so that a change between the calls only delays the awaited answer.
  const together = await ask(targets);
  const each: (typeof together)[] = [];
  if (targets.length > 1 && takesTargets(inForce))
    for (let from = 0; from < targets.length; from += maxChecksAtOnce)
      each.push(...(await Promise.all(targets.slice(from, from + maxChecksAtOnce).map((one) => ask([one])))));
  // A script that needs all its targets, such as both ends of a link, says the same about each of them alone.
  const differ = each.some(({ exitCode }) => exitCode !== each[0]!.exitCode);
  const answers = differ ? each : Array.from({ length: Math.max(1, targets.length) }, () => together);
  return answers.map(({ exitCode, text }) => {
    if (exitCode > 1)
      throw new Error(`its inForce check (${text}) exited with code ${exitCode}, which is neither yes (0) nor no (1)`);
    return { active: exitCode === 0, says: `${text} says ${exitCode === 0 ? "yes" : "no"}` };
  });
}
