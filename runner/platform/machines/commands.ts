import { spawn } from "node:child_process";
import { once } from "node:events";
import { constants } from "node:fs";
import { access, mkdir, readdir, rm, writeFile } from "node:fs/promises";
import { delimiter, join } from "node:path";
import { createInterface } from "node:readline";
import type { Readable } from "node:stream";
import { z } from "zod";
import type { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { shownCommand } from "../../../scenarios/private-values.ts";
import { quoted } from "../../../scenarios/shell.ts";
import {
  ExpectedError,
  isProcessAlive,
  killGroup,
  maskForProgram,
  messageOf,
  ownFolder,
  privateFile,
  privateFolder,
  readOwn,
  seesProcesses,
  showOnTerminal,
  startTimeOf,
  time,
  type Clock,
  type Mask,
} from "../../core/index.ts";
import { asChange } from "../changes.ts";
import { lacking, withRecordedScripts } from "../../environment/index.ts";
import { unless } from "../swap-file.ts";
import { OutputTail, printable } from "./output-tail.ts";
import type { ProgramAccess } from "../programs/index.ts";
import type { Variables } from "../proxy.ts";

interface OwnCommand {
  readonly words: readonly string[];
  readonly folder: string;
  readonly timeoutMs: number;
  /** Added to its variables. */
  readonly secrets?: Readonly<Record<string, string>> | undefined;
  /** For the undo of another run's fault. */
  readonly access?: ProgramAccess;
}

/** An exit code, the signal that killed it, or why firedrill stopped it. */
type Exit = number | NodeJS.Signals | "timeout" | "cancelled";

interface ExecuteOptions {
  readonly signal?: AbortSignal | undefined;
  readonly mark?: CommandMark | undefined;
  /** Also ends what it leaves in the background when it exits by itself. */
  readonly killsLeftovers?: "always" | "on-failure" | undefined;
  listen(stdout: Readable, stderr: Readable): void;
}

/** A local record that a command was started, and by which run, for a sweep that has no journal. */
export interface CommandMark {
  /** The same for the same fault of the same run; safe as a file name. */
  readonly key: string;
  readonly tags: Readonly<Record<string, string>>;
}

export interface CommandsClient {
  /** Why it can't be started; undefined when it can. */
  missing(command: Pick<OwnCommand, "words" | "folder">): Promise<string | undefined>;
  /**
   * Runs it to completion. It never outlives this process or `signal`: it and its children are then asked to exit, and
   * killed a few seconds later.
   *
   * @param mark written to disk before it starts. Its children then include those in other process groups of its session
   * @returns its exit code. What it prints is private, so only the terminal shows it
   * @throws ExpectedError when it can't be started, or took too long; the signal's reason
   */
  run(
    command: OwnCommand,
    options?: {
      readonly signal?: AbortSignal;
      readonly mark?: CommandMark;
      /** Also kills its children if it exits by itself, but not with 0. */
      readonly killsLeftovers?: "on-failure" | undefined;
      /** Starts each line of its output on the terminal. Without it, the output only shows if it fails. */
      readonly label?: string;
      /** Takes its standard output, which is then not shown. */
      readonly stdout?: (text: string) => void;
    },
  ): Promise<{ readonly exitCode: number }>;
  /**
   * Runs a check, which leaves nothing of its process group running, however it ends.
   *
   * @returns `output`: the last lines of its standard output, then of its standard error, for the terminal only.
   * `stdout`: for comparing only; undefined if it was too long to keep
   * @throws ExpectedError when it can't be started
   */
  capture(
    command: OwnCommand,
    signal: AbortSignal,
  ): Promise<{ readonly exit: Exit; readonly stdout: string | undefined; readonly output: readonly string[] }>;
  /** Waits until the command started under this mark has exited, whoever started it. */
  ended(key: string, signal: AbortSignal): Promise<void>;
  marks(): Promise<(CommandMark & { readonly path: string })[]>;
  unmark(key: string): Promise<void>;
}

/**
 * Starts the command on request, and kills it and its children when its input closes, so that neither firedrill's exit
 * nor a deadline leaves something running that keeps breaking things during the undo.
 *
 * `timeout` and shells with job control move children into other process groups, which only `/proc` shows. The request
 * says whether to end those too, and when to kill leftovers. To keep the exit code, it leaves its own group to the caller.
 */
const guard = `exec 3<&0 < /dev/null
ending=
read -r kill_scope kills_leftovers <&3 || exit 125
other_groups() {
  [ "$kill_scope" = session ] || return
  for stat in /proc/[0-9]*/stat; do
    read -r line < "$stat" || continue
    set -- \${line##*) }
    if [ "$4" = $$ ] && [ "$3" != $$ ]; then echo "-$3"; fi
  done
} 2> /dev/null
trap ending=yes TERM
"$@" 3<&- &
command=$!
{ read -r end <&3; trap '' TERM; kill -TERM 0 $(other_groups); sleep 3; kill -KILL $(other_groups) 0; } > /dev/null 2>&1 &
watcher=$!
wait "$command"; code=$?
while kill -0 "$command" 2> /dev/null; do wait "$command"; code=$?; done
[ -z "$ending" ] || kill -KILL $(other_groups) 0 2> /dev/null
[ "$code" = 0 ] || [ -z "$kills_leftovers" ] || kill -KILL $(other_groups) 2> /dev/null
kill -KILL "$watcher"
exit "$code"`;

const markSchema = z.object({
  key: z.string(),
  tags: z.record(z.string(), z.string()),
  pid: z.int(),
  started: z.number().optional(),
});
const lookAgainMs = 100;
/** Only a process that has left the group can keep the outputs of a check open for this long. */
const drainMs = 1_000;

export function connectCommands({
  variables,
  clock,
  mask,
  snapshot,
  programs,
}: {
  readonly programs: () => Promise<ProgramAccess>;
  /** Its scripts are the ones that run, whatever has become of the originals. */
  readonly snapshot?: ConfigSnapshot | undefined;
  readonly mask?: Mask;
  readonly variables: Variables;
  readonly clock: Clock;
}): CommandsClient {
  const folder = (): string => {
    const own = ownFolder("runtime", variables);
    if (own === undefined)
      throw new ExpectedError(
        "there is no private folder on this machine in which to record running commands; set one with FIREDRILL_RUNTIME_DIR",
      );
    return join(own, "commands");
  };
  const fileOf = (key: string): string => join(folder(), `${key}.json`);
  const read = async (path: string) => {
    const text = await readOwn(path);
    return text === undefined ? undefined : markSchema.parse(JSON.parse(text));
  };
  const maskOf = ({ words }: OwnCommand) => {
    const guessed = maskForProgram(words, variables);
    return (text: string): string => guessed.text(mask?.text(text) ?? text);
  };

  async function execute(command: OwnCommand, options: ExecuteOptions): Promise<Exit> {
    const login = await (command.access ?? (await programs())).login();
    try {
      return await withRecordedScripts(command, { snapshot, variables }, (words) =>
        spawnGuarded({ ...command, words }, login.variables, options),
      );
    } finally {
      // A fault may leave a program running, which needs its login until the run ends.
      if (!options.mark) login.release();
    }
  }

  async function spawnGuarded(
    { words, folder: where, timeoutMs, secrets = {} }: OwnCommand,
    inherited: Variables,
    { signal, mark, killsLeftovers, listen }: ExecuteOptions,
  ): Promise<Exit> {
    if (signal?.aborted) return "cancelled";
    // An undo is tried without the secrets that can't be read.
    const given = Object.entries(secrets).filter(([, value]) => value !== lacking);
    // In its own process group: Ctrl-C is for firedrill, which stops the command its own way.
    const child = spawn("/bin/sh", ["-c", guard, "firedrill", ...words], {
      cwd: where,
      env: { ...inherited, ...Object.fromEntries(given) },
      detached: true,
      stdio: ["pipe", "pipe", "pipe"],
    });
    let stoppedBy: Exit | undefined;
    const stop = (why: Exit): void => {
      stoppedBy ??= why;
      child.stdin?.end();
    };
    const cancel = (): void => stop("cancelled");
    const takeBack = clock.schedule(clock.now() + timeoutMs, () => stop("timeout"));
    signal?.addEventListener("abort", cancel, { once: true });
    try {
      // Without free file descriptors, it has no streams either.
      await once(child, "spawn");
      listen(child.stdout, child.stderr);
      // If it exits early, its output says why.
      child.stdin.on("error", () => {});
      const pid = child.pid!;
      const exited = once(child, "exit") as Promise<[code: number | null, signal: NodeJS.Signals]>;
      const drained = Promise.withResolvers<void>();
      child.once("close", () => drained.resolve());
      if (mark) {
        await mkdir(folder(), privateFolder);
        const started = seesProcesses() ? startTimeOf(pid) : undefined;
        await writeFile(fileOf(mark.key), JSON.stringify({ ...mark, pid, started }), { ...privateFile, flush: true });
      }
      const scope = mark && seesProcesses() ? "session" : "group";
      if (child.stdin.writable) child.stdin.write(`${scope} ${killsLeftovers ?? ""}\n`);
      const [code, killedBy] = await exited;
      const exit = stoppedBy ?? code ?? killedBy;
      const kills = killsLeftovers === "always" || (killsLeftovers === "on-failure" && exit !== 0);
      if (kills) killGroup(pid);
      // Processes it leaves running may keep its outputs open forever.
      const stopWaiting = clock.schedule(clock.now() + (kills ? drainMs : lookAgainMs), drained.resolve);
      await drained.promise;
      stopWaiting();
      if (kills) for (const stream of child.stdio) stream?.destroy();
      return exit;
    } catch (error) {
      cancel();
      if (signal?.aborted) return "cancelled";
      if (error instanceof ExpectedError) throw error;
      const text = shownCommand(words).map(quoted).join(" ");
      throw new ExpectedError(`${text} can't be started in ${where}: ${messageOf(error)}`, undefined, { cause: error });
    } finally {
      takeBack();
      signal?.removeEventListener("abort", cancel);
    }
  }

  return {
    missing: (command) =>
      withRecordedScripts(command, { snapshot, variables }, async ([program = ""]) => {
        const places = program.includes("/")
          ? [program]
          : (variables["PATH"] ?? "").split(delimiter).map((one) => join(one, program));
        const found = await Promise.all(places.map((path) => isRunnable(path)));
        if (!found.includes(true))
          return `there is no program ${program}${program.includes("/") ? " that is executable" : " in PATH"}`;
        return (await isRunnable(command.folder)) ? undefined : `there is no folder ${command.folder}`;
      }),

    async run(command, { signal, mark, killsLeftovers, stdout, label } = {}) {
      const text = shownCommand(command.words).map(quoted).join(" ");
      const lines: string[] = [];
      const hide = maskOf(command);
      const onLine = (line: string): void => {
        const seen = printable(line, hide).trim();
        if (seen === "") return;
        if (label !== undefined) return showOnTerminal(`${label}: ${seen}`);
        lines.push(seen);
        if (lines.length > 5) lines.shift();
      };
      const listen: ExecuteOptions["listen"] = (out, errors) => {
        if (stdout) out.setEncoding("utf8").on("data", stdout);
        for (const input of stdout ? [errors] : [out, errors]) createInterface({ input }).on("line", onLine);
      };
      const exit = await asChange(() => execute(command, { signal, mark, killsLeftovers, listen }));
      signal?.throwIfAborted();
      // A check says no with 1, and is asked again and again.
      if (exit !== 0 && (exit !== 1 || stdout)) for (const line of lines) showOnTerminal(`${text}: ${line}`);
      if (exit === "timeout")
        throw new ExpectedError(`${text} did not finish within ${time(command.timeoutMs)}, and was stopped`);
      if (typeof exit !== "number") throw new ExpectedError(`${text} was killed by ${exit}`);
      return { exitCode: exit };
    },

    async capture(command, signal) {
      const [out, errors] = [new OutputTail(), new OutputTail()];
      const exit = await execute(command, {
        signal,
        killsLeftovers: "always",
        listen(stdout, stderr) {
          out.follow(stdout);
          errors.follow(stderr);
        },
      });
      const hide = maskOf(command);
      return { exit, stdout: out.whole(), output: [...out.lines(hide), ...errors.lines(hide)] };
    },

    async ended(key, signal) {
      const mark = await read(fileOf(key));
      while (mark && isProcessAlive(mark.pid, mark.started)) await clock.sleep(lookAgainMs, signal);
    },

    async marks() {
      const names = (await unless(["ENOENT"], readdir(folder()))) ?? [];
      const found = await Promise.all(
        names
          .filter((name) => name.endsWith(".json"))
          .map(async (name) => ({ path: join(folder(), name), mark: await read(join(folder(), name)) })),
      );
      return found.flatMap(({ path, mark }) => (mark ? [{ key: mark.key, tags: mark.tags, path }] : []));
    },

    unmark: (key) => rm(fileOf(key), { force: true }),
  };
}

async function isRunnable(path: string): Promise<boolean> {
  return access(path, constants.X_OK).then(
    () => true,
    () => false,
  );
}
