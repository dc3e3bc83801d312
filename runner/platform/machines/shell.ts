import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { messageOf } from "../../core/index.ts";
import { MachineUnreachable, type Ran } from "./way.ts";

/** A cap on whatever a machine prints: our scripts print little. */
const longestOutput = 1024 * 1024;

/**
 * Starts a shell that reads a script from its input: as root if that needs no password, otherwise as the current user.
 * In single quotes it means the same to every login shell.
 */
export const readsScript =
  'if [ "$(id -u)" != 0 ] && sudo -n /bin/sh -c : 2>/dev/null; then exec sudo -n /bin/sh -s; fi; exec /bin/sh -s';

const ending = "firedrill: ended with";

/** Wraps a script so that it prints a final line: a broken connection can't be mistaken for its end. */
const told = (script: string): string => `(\n${script}\n) < /dev/null 2>&1\ncode=$?\necho\necho "${ending} $code"\n`;

function endOf(output: string): Ran | undefined {
  const [, said = "", code] = new RegExp(`^([^]*?)\\n?${ending} (\\d+)\\n`).exec(output) ?? [];
  return code === undefined ? undefined : { exitCode: Number(code), output: said.trimEnd() };
}

/**
 * Runs a script through a program that passes its input to {@link readsScript}.
 *
 * @throws MachineUnreachable with the program's output, if the script didn't finish; the signal's reason
 */
export async function runThrough(
  command: string,
  args: readonly string[],
  script: string,
  { signal, variables }: { readonly signal?: AbortSignal | undefined; readonly variables: NodeJS.ProcessEnv },
): Promise<Ran> {
  signal?.throwIfAborted();
  // In its own process group: Ctrl-C or a cancelled job signals all of ours, and this script may be an undo.
  const child = spawn(command, args, { env: variables, detached: true, stdio: ["pipe", "pipe", "pipe"] });
  const end = (): void => {
    child.kill("SIGKILL");
    // ssh hands its pipes to the shared connection, which would keep them open until the script ends.
    if (command === "ssh") for (const stream of [child.stdout, child.stderr]) stream.destroy();
  };
  signal?.addEventListener("abort", end, { once: true });
  try {
    const ran = runIn(child, script);
    child.stdin.end();
    return await ran;
  } catch (error) {
    signal?.throwIfAborted();
    throw error instanceof MachineUnreachable
      ? error
      : new MachineUnreachable(`${command} can't be started: ${messageOf(error)}`);
  } finally {
    signal?.removeEventListener("abort", end);
  }
}

/**
 * Runs a script in a shell that reads its input, and that can be given more scripts afterwards.
 *
 * @throws MachineUnreachable with the output, if the shell exits before the script ends
 */
export async function runIn(shell: ChildProcessWithoutNullStreams, script: string): Promise<Ran> {
  const { promise, resolve, reject } = Promise.withResolvers<Ran>();
  const streams = [shell.stdout, shell.stderr];
  let output = "";
  const hear = (text: string): void => {
    output += text;
    if (output.length > longestOutput) shell.kill("SIGKILL");
    // Only search the new part for the end marker: the output may be long, and arrives in many pieces.
    const ran = output.includes(ending, output.length - text.length - ending.length - 8) ? endOf(output) : undefined;
    if (ran) resolve(ran);
  };
  const onClose = (): void => reject(new MachineUnreachable(lastLines(output) || "it exited without any output"));
  for (const stream of streams) stream.setEncoding("utf8").on("data", hear);
  shell.once("error", reject).once("close", onClose);
  // If it exits early, its output says why.
  if (shell.stdin.listenerCount("error") === 0) shell.stdin.on("error", () => {});
  shell.stdin.write(told(script));
  try {
    return await promise;
  } finally {
    for (const stream of streams) stream.off("data", hear);
    shell.off("error", reject).off("close", onClose);
  }
}

export function lastLines(text: string): string {
  return text
    .trim()
    .split(/\s*\n\s*/)
    .slice(-3)
    .join("; ")
    .slice(-400);
}
