import { createRequire } from "node:module";
import type { AnyCommand, Group } from "./options.ts";

type Line = readonly [name: string, folder: string, summary?: string];

/** In the order of the help. Only each group's `first` are on the first screen. */
const groups: readonly { readonly title: string; readonly first: readonly Line[]; readonly more: readonly Line[] }[] = [
  {
    title: "Start",
    first: [
      ["init", "init", "inspect your platform and write its environment file"],
      ["survey", "survey", "find out what each service survives, and how to fix the rest"],
      ["list", "reference", "find a drill by a word: firedrill list drills postgres"],
      ["explain", "reference", "explain a drill, a fault, a probe, or the keys of a file"],
      ["plan", "plan", "show what a drill would hit; touches nothing"],
      ["run", "run", "run a drill, on your platform or in a temporary lab"],
      ["lab", "lab", "manage a small platform on this machine, for practice"],
    ],
    more: [
      ["validate", "validate", "check drills, suites and game days for mistakes"],
      ["import", "import", "convert other chaos tools' experiments into drills"],
      ["forecast", "forecast", "show what would break, without breaking anything"],
      ["permissions", "permissions", "print the Kubernetes roles and IAM policy that drills need"],
      ["doctor", "permissions", "check that the platform grants those permissions"],
      ["trust", "init", "allow the programs and secrets of an environment file"],
      ["completion", "reference", "print tab completion for bash or zsh"],
    ],
  },
  {
    title: "Every day",
    first: [
      ["gate", "gate", "run drills in CI, and fail if an SLO breaks or recovery slows"],
      ["during", "during", "measure outages while a command runs, or while others work"],
      ["gameday", "schedule", "run drills with people watching, or on a schedule"],
      ["history", "history", "see what was run and how it went; compare runs"],
      ["report", "report", "show the result of a run, and write its reports again"],
    ],
    more: [
      ["margin", "margin", "find how much more load or damage it takes to break a drill"],
      ["watch", "watch", "follow a run live, in a terminal or on a wall display"],
      ["approve", "approve", "approve a plan for someone else to run"],
      ["baseline", "gate", "show or update the recovery times that gates compare with"],
      ["verify", "evidence", "check that the record of a run was not modified"],
      ["evidence", "evidence", "write a folder for an auditor"],
      ["check", "check", "check that a history of operations is linearizable"],
    ],
  },
  {
    title: "When something is wrong",
    first: [
      ["status", "status", "show what is running, and whether a fault is still in force"],
      ["stop", "stop", "end a run from another terminal, and undo its faults"],
      ["recover", "recover", "undo the faults that a crashed run left"],
    ],
    more: [],
  },
];

/** Former names, which keep working, and their replacements. Each is declared next to its replacement. */
export const renamed: Readonly<Record<string, string>> = {
  observe: "during --for",
  compare: "history --compare",
  trend: "history --trend",
  locks: "status --locks",
  health: "status --health",
  whole: "status --health",
  schema: "explain --schema",
};

const shown = groups.flatMap(({ first, more }) => [...first, ...more]);
const hidden: readonly Line[] = [
  ["watchdog", "recover"],
  ...Object.entries(renamed).map(([name, now]): Line => [name, shown.find(([one]) => now.startsWith(`${one} `))![1]]),
];

export const commands = [...shown, ...hidden].map(([name, folder, summary]) => ({ name, folder, isHidden: !summary }));

const require = createRequire(import.meta.url);

export function declarationOf({ name, folder }: (typeof commands)[number]): AnyCommand | Group {
  return (require(`#own/cli/${folder}/command.ts`) as Record<string, AnyCommand | Group>)[name]!;
}

export function firstScreen({ all }: { readonly all: boolean }): string {
  const lists = groups.map(({ title, first, more }) => {
    const lines = [...first, ...(all ? more : [])].map(([name, , summary]) => `  ${name.padEnd(13)}${summary}\n`);
    return `${title}:\n${lines.join("")}`;
  });
  return `firedrill breaks a platform on purpose and proves how it recovers.

Usage: firedrill <command> [options]

${lists.join("\n")}
${all ? "Version: firedrill --version [--json]" : "More commands: firedrill help --all"}    Options: firedrill <command> --help
Manual: firedrill help tutorial, help concepts, help ci, or help <any words>

Examples:
  firedrill survey                   # try it, in a lab on this machine
  firedrill init --namespace shop    # connect the cluster that kubectl uses
  firedrill survey --namespace shop  # test each of its services
`;
}
