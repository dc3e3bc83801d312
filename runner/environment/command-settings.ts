import { dirname, resolve } from "node:path";
import { z } from "zod";
import { selectSchema } from "../../scenarios/select.ts";
import { identifier, positiveDuration } from "../../scenarios/values.ts";
import { hashOf } from "../core/index.ts";
import { scriptDigests, unhashedAmong, type ScriptDigest } from "./scripts.ts";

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

/** The commands that drills may run, by name: a drill can give only the name. */
export const commandsSchema = z.record(
  identifier,
  z
    .strictObject({
      run: words.describe(
        "The program and its arguments, without a shell. `$names` and `$ids` expand to the targets that the drill selects, one argument each",
      ),
      undo: words.optional().describe("Undoes what `run` did. It may run twice, and also after an interrupted `run`"),
      inForce: words
        .optional()
        .describe(
          "A read-only check: exits with 0 while the effect of `run` lasts, otherwise with 1. It verifies the effect and the undo",
        ),
      timeout: positiveDuration.default(60_000).describe("How long each of them may take"),
      hits: selectSchema
        .omit({ zone: true, notZone: true, pick: true })
        .extend({ zone: z.string().min(1).optional().describe("A zone such as `eu-west-1a`") })
        .optional()
        .describe(
          "What it hits, written like `select` in a drill, so that the limits apply. Only for a command without `$names` and `$ids`",
        ),
      folder: z.string().min(1).optional().describe("Where it runs; by default the folder of this file"),
    })
    .refine(({ run, hits }) => hits === undefined || !takesTargets(run), {
      path: ["hits"],
      error: "it takes $names or $ids, so it hits what a drill selects: remove hits",
    })
    .refine(({ run, undo = [], inForce = [] }) => takesTargets(run) || !takesTargets([...undo, ...inForce]), {
      path: ["run"],
      error: "undo or inForce uses $names or $ids, but run does not",
    }),
);

export type CommandSettings = z.output<typeof commandsSchema>[string];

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

/** Kept apart from the commands, which go into journals in the file's own format. */
const digests = new WeakMap<
  CommandSettings,
  { readonly whenRead: string; readonly unhashed: readonly string[]; readonly now: () => Promise<string> }
>();

/** A digest of everything a command would run, including its scripts. The same in every checkout, wherever that is. */
export function commandDigest(command: CommandSettings): string {
  return digests.get(command)?.whenRead ?? hashOf(command);
}

/** One line for each script of a command that its digest can't cover. */
export function unhashedScripts(command: CommandSettings): readonly string[] {
  return digests.get(command)?.unhashed ?? [];
}

/**
 * Whether a command's scripts have changed since the file was read, and so differ from what was planned and approved.
 */
export async function hasChangedScripts(command: CommandSettings): Promise<boolean> {
  const digest = digests.get(command);
  return digest !== undefined && (await digest.now()) !== digest.whenRead;
}

/**
 * Commands run in the folder of their file, wherever firedrill was started: an undo may come from elsewhere.
 *
 * @param written the same as written in the file, with relative paths
 */
export async function inOwnFolder(commands: Commands, written: Commands, file: string): Promise<Commands> {
  const placed = Object.entries(commands).map(async ([name, settings]) => {
    const command = { ...settings, folder: settings.folder ?? dirname(resolve(file)) };
    const { run, undo = [], inForce = [] } = written[name]!;
    const scripts = (): Promise<ScriptDigest[][]> =>
      Promise.all(
        [run, undo, inForce].map((one) => scriptDigests(one, { program: dirname(file), args: command.folder })),
      );
    const digestWith = (all: ScriptDigest[][]): string => hashOf([written[name], all]);
    const read = await scripts();
    digests.set(command, {
      whenRead: digestWith(read),
      unhashed: unhashedAmong(read.flat()),
      now: async () => digestWith(await scripts()),
    });
    return [name, command] as const;
  });
  return Object.fromEntries(await Promise.all(placed));
}
