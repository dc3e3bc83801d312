import { existsSync } from "node:fs";
import { basename, resolve } from "node:path";
import { z } from "zod";
import { formatDuration } from "../../../../scenarios/duration.ts";
import { runsOnce } from "../../../../scenarios/once.ts";
import { shownCommand } from "../../../../scenarios/private-values.ts";
import { quoted } from "../../../../scenarios/shell.ts";
import { ExpectedError, messageOf, showOnTerminal, timedOut } from "../../../core/index.ts";
import {
  commandFor,
  snapshotOf,
  unhashedScripts,
  type CommandSettings,
  type Environment,
} from "../../../environment/index.ts";
import { defineProbe, type CheckResult, type ProbeContext } from "../../../kinds/index.ts";
import type { CommandsClient } from "../../../platform/index.ts";

const schema = z.strictObject({
  run: z.string().min(1).describe("Its name under `commands` in the environment file"),
  expect: z
    .union([z.string().max(200), z.int()], { error: "give a text of up to 200 characters, or a whole number" })
    .optional()
    .describe(
      "The standard output that the command must print, compared in full but without surrounding white space. By default, the exit code alone decides",
    ),
  once: z
    .literal("after-recovery")
    .optional()
    .describe(
      "Runs the command only once, after the platform has recovered. It may take as long as the command's `timeout` in the environment file",
    ),
});
type Settings = z.output<typeof schema>;
/** With the last lines that the check printed. */
type Checked = CheckResult & { readonly output: readonly string[] };

/** Starting a process blocks firedrill for some milliseconds. */
const minEveryMs = 100;
const defaultMaxConcurrent = 8;
/** Output is shown for the first failure with each of this many reasons. */
const maxReasons = 5;
/** What shells exit with for a program that isn't executable, or isn't found. */
const notStartedCodes = [126, 127];

export default defineProbe<Settings>({
  summary: "runs a check defined in the environment file",
  isClient: true,
  description:
    "Exit code 0 is good. A timeout is bad, and so is any other exit code except 126 and 127. Its output is not recorded; a terminal shows the end of it when a check fails.",
  notes: [
    "Define it under `commands` in the environment file, with `use: probe`. If the command changes nothing, also give it `readOnly: true` there. Otherwise firedrill treats the probe like a fault, so it may need an approval, and may only run within the allowed hours.",
    "A command that can't be started, or exits with 126 or 127, is unknown.",
    "With `once`, give the probe an SLO with `always: true`. That SLO is inconclusive if the command never ran.",
  ],
  example: { run: "redis-ping", expect: "PONG" },
  schema,
  needs: ["commands"],
  defaults: { everyMs: 1000, timeoutMs: 5000 },
  traits: {
    wording: {
      failed: "checks failed",
      stalled: "checks stalled",
      still: "checks were still failing",
      fine: "no check failed",
    },
  },

  address: ({ run }, { commands }) => commands?.[run] && shownCommand(commands[run].run).map(quoted).join(" "),
  sideEffect: ({ run }, { commands }) =>
    commands?.[run]?.readOnly ? undefined : `runs command ${run}, which is not marked readOnly`,

  async preflight(spec, { name, world }) {
    const command = commandFor("probe", name, spec.run, world.environment);
    if ((spec.every ?? minEveryMs) < minEveryMs)
      throw new ExpectedError(
        `probe ${name} starts a process for each check; give every: ${formatDuration(minEveryMs)} or more`,
      );
    const problem =
      unhashedScripts(command)[0] ??
      missingScript(command, world.environment) ??
      (await (await world.commands()).missing(invocation(command)));
    if (problem !== undefined)
      throw ExpectedError.ofProbe(name, `${problem} (commands.${spec.run} in the environment file)`);
    return runsOnce(spec) ? { extraMs: command.timeout } : {};
  },

  async checkOnce(spec, context, signal) {
    const { client, command } = await connect(spec, context);
    const { output, ...result } = await check(client, command, spec, signal);
    if (result.value !== "good") show(context.name, output);
    return result;
  },

  async open(spec, context) {
    const { name } = context;
    const { client, command } = await connect(spec, context);
    const { maxConcurrent = defaultMaxConcurrent } = command;
    // Includes those that have timed out, until their processes are gone.
    const running = new Set<Promise<Checked>>();
    const reasons = new Set<string>();
    return {
      streams: [
        {
          name,
          async check(signal) {
            if (running.size >= maxConcurrent)
              return {
                value: "unknown",
                why: `earlier checks are still running (maxConcurrent is ${maxConcurrent})`,
                skipped: true,
              };
            const checking = check(client, command, spec, signal);
            running.add(checking);
            const { output, ...answer } = await checking.finally(() => running.delete(checking));
            if (answer.why !== undefined && !reasons.has(answer.why) && reasons.size < maxReasons) {
              reasons.add(answer.why);
              show(name, output);
            }
            return answer;
          },
        },
      ],
      endBaseline: () => reasons.clear(),
      async close() {
        await Promise.all(running);
      },
    };
  },
});

async function connect({ run }: Settings, { name, world }: Pick<ProbeContext, "name" | "world">) {
  const client = await world.commands();
  const command = commandFor("probe", name, run, world.environment);
  return { client, command };
}

/** An interpreter that can't find its script exits like a check that failed. */
function missingScript(
  { run: [program = "", ...args], folder = "." }: CommandSettings,
  environment: Environment,
): string | undefined {
  const [script = ""] = args[0] === "run" ? args.slice(1) : args;
  const isScript =
    /^(?:node|deno|bun|k6|python[\d.]*|ruby|perl|(?:ba)?sh)$/.test(basename(program)) &&
    /^[\w./][\w./-]*\.[a-z]+$/.test(script);
  const path = resolve(folder, script);
  return isScript && !existsSync(path) && !snapshotOf(environment)?.get(path)
    ? `there is no script ${script} in ${folder}`
    : undefined;
}

function invocation({ run: words, folder = ".", timeout: timeoutMs, secrets }: CommandSettings) {
  return { words, folder, timeoutMs, secrets };
}

/** Never throws: what goes wrong on this machine says nothing about the service. */
async function check(
  client: CommandsClient,
  command: CommandSettings,
  { expect }: Settings,
  signal: AbortSignal,
): Promise<Checked> {
  try {
    const { exit, stdout, output } = await client.capture(invocation(command), signal);
    if (exit === "timeout") return { value: "bad", why: timedOut(command.timeout), output };
    if (exit === "cancelled") return { value: "unknown", why: "it was stopped", output };
    if (typeof exit !== "number") return { value: "bad", why: `killed by ${exit}`, output };
    if (notStartedCodes.includes(exit))
      return { value: "unknown", why: `a program could not be started, exit code ${exit}`, output };
    if (exit !== 0) return { value: "bad", why: `exit code ${exit}`, output };
    if (expect !== undefined && stdout?.trim() !== String(expect).trim())
      return { value: "bad", why: "its output is not as expected", output };
    return { value: "good", output };
  } catch (error) {
    return { value: "unknown", why: messageOf(error), output: [] };
  }
}

function show(probe: string, output: readonly string[]): void {
  for (const line of output) showOnTerminal(`probe ${probe} printed: ${line}`);
}
