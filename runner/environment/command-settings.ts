import { hash } from "node:crypto";
import { constants } from "node:fs";
import { open, stat } from "node:fs/promises";
import { dirname, isAbsolute, resolve } from "node:path";
import { z } from "zod";
import type { ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { FileRefused, readWhole } from "../../scenarios/read-file.ts";
import { selectSchema } from "../../scenarios/select.ts";
import { identifier, positiveDuration } from "../../scenarios/values.ts";
import { ExpectedError, hashOf, type Subject } from "../core/index.ts";
import { keys, optionalText } from "./keys.ts";

/** Placeholders for what a drill selects. Inside a longer argument they could be run as shell code. */
const standIns = ["$names", "$ids"] as const;

const words = z
  .array(
    z.string().refine((word) => standIns.every((one) => word === one || !word.includes(one)), {
      error: "give $names or $ids as an argument of its own",
    }),
  )
  .min(1)
  .refine(([program]) => program !== undefined && program !== "" && !standIns.some((one) => one === program), {
    error: "give a program first, then its arguments",
  });

/** Only the faults that guard and verify these chores may run them. */
// Not a kind: what a command may be used for.
const etcdUses = ["etcd-member-replace", "etcd-member-add", "etcd-snapshot", "etcd-restore"] as const;
export type EtcdUse = (typeof etcdUses)[number];

/** The commands that drills may run, by name: a drill can give only the name. */
export const commandsSchema = z.record(
  identifier,
  z
    .strictObject({
      run: words
        .describe(
          "The program and its arguments, without a shell. `$names` and `$ids` expand to the targets that the drill selects, one argument each",
        )
        .register(keys, { is: "command" }),
      use: z
        .enum(["fault", "probe", "response", "lookup", ...etcdUses])
        .optional()
        .describe(
          "The only way in which drills may use it; by default as a fault. A `lookup` is for `roleLookups` and `healthChecks`, and must change nothing",
        )
        .register(keys, { is: "plain" }),
      readOnly: z
        .boolean()
        .optional()
        .describe(
          "For a probe: it changes nothing, so `plan` may try it, and a drill that only measures needs no confirmation",
        )
        .register(keys, { is: "plain" }),
      maxConcurrent: z
        .int()
        .min(1)
        .max(64)
        .optional()
        .describe(
          "For a probe: how many of its checks may run at once, by default 8. Further ones are skipped, as unknown",
        )
        .register(keys, { is: "plain" }),
      secrets: z
        .record(z.string().regex(/^[A-Za-z_]\w*$/, { error: "give the name of a variable" }), z.string().min(1))
        .optional()
        .describe("Variables that it gets besides firedrill's own, by name. Their values are masked")
        .register(keys, { is: "secret" }),
      undo: words
        .optional()
        .describe(
          "Undoes what `run` did. It may run twice, and also after an interrupted `run`. A fault needs it, unless it is `selfHealing`",
        )
        .register(keys, { is: "command" }),
      selfHealing: z
        .literal(true)
        .optional()
        .describe(
          "For a fault without `undo`, such as a kill: the platform repairs the damage. A target has recovered once `inForce` exits with 1 again, or once it was replaced",
        )
        .register(keys, { is: "plain" }),
      inForce: words
        .optional()
        .describe(
          "Required for a fault or a response. A read-only check: exits with 0 while the effect of `run` lasts, otherwise with 1. It verifies the effect and the undo; with `$names` or `$ids`, also for each target alone",
        )
        .register(keys, { is: "command" }),
      timeout: positiveDuration
        .default(60_000)
        .describe("How long each of them may take")
        .register(keys, { is: "plain" }),
      hits: selectSchema
        .omit({ zone: true, notZone: true, notRole: true, pick: true })
        .extend({
          zone: optionalText.describe("A zone such as `eu-west-1a`"),
          external: z
            .array(z.string().min(1))
            .min(1)
            .optional()
            .describe(
              "Names for what is neither a machine nor a pod, such as a feature flag. Naming it here opts it in; `deny.names` and `limits.external` apply",
            ),
        })
        .refine(({ external, ...select }) => !external || Object.keys(select).length === 0, {
          error: "give either external, or keys that select machines or pods",
        })
        .optional()
        .describe(
          "What it hits, written like `select` in a drill, so that opt-in and limits apply. Required for a fault without `$names` and `$ids`",
        )
        .register(keys, { is: "plain" }),
      folder: optionalText
        .describe("Where it runs; by default the folder of this file")
        .register(keys, { is: "path", literal: true }),
    })
    .refine(({ run, hits }) => hits === undefined || !takesTargets(run), {
      path: ["hits"],
      error: "it takes $names or $ids, so it hits what a drill selects: remove hits",
    })
    .refine(
      ({ run, undo = [], inForce = [], hits }) =>
        takesTargets(run) || !takesTargets([...undo, ...(hits ? [] : inForce)]),
      {
        path: ["run"],
        error: "undo or inForce uses $names or $ids, but run does not",
      },
    )
    .superRefine((command, context) => {
      const { use = "fault" } = command;
      const reject = (key: string, message: string) => context.addIssue({ code: "custom", path: [key], message });
      const isChore = etcdUses.some((one) => one === use);
      if (isChore) {
        // Not a kind: a command's use.
        const [replaces, adds] = [use === "etcd-member-replace", use === "etcd-member-add"];
        if (takesTargets(command.run) !== replaces)
          reject(
            "run",
            replaces ? "pass it the member to replace, as $names or $ids" : `${use} takes no $names or $ids`,
          );
        if ((command.undo !== undefined) !== adds)
          reject(
            adds ? "use" : "undo",
            adds ? "add an undo that removes the member again" : `${use} has no undo: leave it out`,
          );
        for (const key of ["inForce", "hits"] as const)
          if (command[key]) reject(key, "firedrill asks etcd about that: leave it out");
      }
      // No blast radius limit applies to probes and responses, so a drill must not aim them.
      if (!isChore && use !== "fault" && takesTargets(command.run)) reject("run", `a ${use} takes no $names or $ids`);
      for (const key of ["undo", "inForce", "hits"] as const)
        if ((use === "probe" || use === "lookup") && command[key]) reject(key, `a ${use} breaks nothing: leave it out`);
      if (command.selfHealing && use !== "fault") reject("selfHealing", "it only works for a fault");
      else if (command.selfHealing && command.undo) reject("selfHealing", "it has an undo: leave one of them out");
      for (const key of ["readOnly", "maxConcurrent"] as const)
        if (use !== "probe" && command[key] !== undefined) reject(key, "it only works with use: probe");
    })
    .register(keys, { is: "command-group" }),
);

export type CommandSettings = z.output<typeof commandsSchema>[string];

/**
 * @param subject the part of the drill that needs the command, which the error names
 * @throws ExpectedError if the environment has no such command
 */
export function commandNamed(subject: Subject, name: string, { commands = {} }: WithCommands): CommandSettings {
  if (Object.hasOwn(commands, name)) return commands[name]!;
  const reason = `the environment file has no command ${name}; it has ${Object.keys(commands).join(", ") || "none"} (commands)`;
  throw new ExpectedError(reason, undefined, { subject });
}

/**
 * The command that a drill's fault, probe or response names.
 *
 * @throws ExpectedError unless it is defined for that use: as anything else, a fault would escape its limits and undo
 */
export function commandFor(use: Subject["kind"], id: string, name: string, environment: WithCommands): CommandSettings {
  const command = commandNamed({ kind: use, id }, name, environment);
  const { use: defined = "fault" } = command;
  if (defined === use) return command;
  const reason = `command ${name} is ${defined.startsWith("etcd-") ? "for" : "a"} ${defined}; a ${use} can only run a command that has use: ${use} in the environment file`;
  throw new ExpectedError(reason, undefined, { subject: { kind: use, id } });
}

/** Whether a command hits what a drill selects. */
export function takesTargets(command: readonly string[]): boolean {
  return standIns.some((one) => command.includes(one));
}

/** The command for these targets. */
export function withTargets(
  command: readonly string[],
  targets: readonly { readonly name: string; readonly id: string }[],
): string[] {
  return command.flatMap((word) =>
    word === "$names" ? targets.map(({ name }) => name) : word === "$ids" ? targets.map(({ id }) => id) : [word],
  );
}

type Commands = Readonly<Record<string, CommandSettings>>;
type WithCommands = { readonly commands?: Commands | undefined };

/** Kept apart from the commands, which go into journals in the file's own format. */
const digests = new WeakMap<object, { readonly whenRead: string; readonly unhashed: readonly string[] }>();

/** A digest of everything a command would run, including its scripts. The same in every checkout, wherever that is. */
export function commandDigest(command: object): string {
  return digests.get(command)?.whenRead ?? hashOf(command);
}

/** One line for each script of a command that its digest can't cover. */
export function unhashedScripts(command: object): readonly string[] {
  return digests.get(command)?.unhashed ?? [];
}

/**
 * Commands run in the folder of their file, wherever firedrill was started: an undo may come from elsewhere.
 *
 * @param written the same as written in the file, with relative paths
 */
export async function inOwnFolder(
  commands: Commands,
  written: Commands,
  file: string,
  snapshot?: ConfigSnapshot,
): Promise<Commands> {
  const placed = Object.entries(commands).map(async ([name, settings]) => {
    const command = { ...settings, folder: settings.folder ?? dirname(resolve(file)) };
    const { run, undo = [], inForce = [] } = written[name]!;
    const from = { program: dirname(file), args: command.folder };
    const scripts = await Promise.all([run, undo, inForce].map((words) => scriptDigests(words, from, snapshot)));
    rememberDigest(command, written[name], scripts);
    return [name, command] as const;
  });
  return Object.fromEntries(await Promise.all(placed));
}

/**
 * Sets the {@link commandDigest} of a command, or of other code that an environment names.
 *
 * @param written the same as written in the file
 */
export function rememberDigest(command: object, written: unknown, scripts: readonly ScriptDigest[][]): void {
  digests.set(command, { whenRead: hashOf([written, scripts]), unhashed: unhashedAmong(scripts.flat()) });
}

const limitBytes = 256 * 1024 * 1024;
const scriptEnding = /\.(?:(?:ba|z)?sh|py|rb|pl|[cm]?[jt]s)$/;

export function isScriptName(word: string): boolean {
  return scriptEnding.test(word);
}

export async function isScript(path: string): Promise<boolean> {
  return isScriptName(path) || hasShebang(path);
}

/** A file's SHA-256, or why an existing one has none; null for a word that names no script. */
type ScriptDigest = string | { readonly unhashed: string } | null;

/**
 * The digests of the files that belong to a command: its program and any script arguments, if they are given as
 * relative paths. Other files are either data, which may change at any time, or part of the machine. A file that can't
 * be hashed is no error here, as it must not block an undo.
 *
 * @param words as they are written
 * @param from the base folders for the program's path and for its arguments' paths
 * @param snapshot records the files, and stands in for those that it has
 */
export async function scriptDigests(
  [program = "", ...args]: readonly string[],
  from: { readonly program: string; readonly args: string },
  snapshot?: ConfigSnapshot,
): Promise<ScriptDigest[]> {
  const own = program.includes("/") && !isAbsolute(program) ? await digestOf(program, from.program, snapshot) : null;
  const scripts = args.map(async (word) => {
    const path = resolve(from.args, word);
    const isRecordedScript = snapshot?.get(path)?.toString("latin1", 0, 2) === "#!";
    return !isAbsolute(word) && (isRecordedScript || (await isScript(path)))
      ? digestOf(word, from.args, snapshot)
      : null;
  });
  return [own, ...(await Promise.all(scripts))];
}

/** Why nobody can approve or agree to a command with these scripts, one line for each that can't be hashed. */
export function unhashedAmong(digests: readonly ScriptDigest[]): string[] {
  return [...new Set(digests.flatMap((one) => (one === null || typeof one === "string" ? [] : one.unhashed)))];
}

async function digestOf(word: string, folder: string, snapshot: ConfigSnapshot | undefined): Promise<ScriptDigest> {
  const path = resolve(folder, word);
  const found = await stat(path).catch(asMissing);
  if (!snapshot?.get(path) && (!found || found.isDirectory())) return null;
  try {
    return hash("sha256", await (snapshot ? snapshot.read(path, limitBytes) : readWhole(path, limitBytes)));
  } catch (error) {
    if (error instanceof FileRefused)
      return { unhashed: `${word} can't be hashed, so changes to it would go unnoticed: it ${error.message}` };
    throw error;
  }
}

async function hasShebang(path: string): Promise<boolean> {
  if (!(await stat(path).catch(asMissing))?.isFile()) return false;
  const file = await open(path, constants.O_RDONLY | constants.O_NONBLOCK).catch(asMissing);
  try {
    return (await file?.read(Buffer.alloc(2), 0, 2, 0))?.buffer.toString("latin1") === "#!";
  } finally {
    await file?.close();
  }
}

/** Most words of a command are not paths at all. */
function asMissing(error: unknown): undefined {
  if (error instanceof Error && "code" in error) return undefined;
  throw error;
}
