import type { Command } from "commander";
import { exitCodes, type ExitCode } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { catalogue } from "../../scenarios/find.ts";

/** Commands whose arguments may be drills of the catalogue. */
const takeDrills = [
  "run",
  "plan",
  "approve",
  "gate",
  "validate",
  "permissions",
  "doctor",
  "trend",
  "during",
  "observe",
];

/**
 * `firedrill completion`: a shell script that completes commands, options and the names of drills, faults and probes,
 * and falls back to file names.
 *
 * @param program all commands: the script is generated from them
 */
export async function completionCommand(program: Command, shell: "bash" | "zsh"): Promise<ExitCode> {
  const commands = allBelow(program, "");
  const drills = await catalogue();
  const { faults, probes } = await loadKinds();
  const kinds = new Set([...Object.keys(faults), ...Object.keys(probes)]);
  const script = `_firedrill() {
  local word words='' path=''
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "\${path:+$path }$word" in
      ${commands.flatMap(({ path }) => (path === "" ? [] : [`'${path}'`])).join("|")}) path="\${path:+$path }$word" ;;
    esac
  done
  case "$path" in
${commands.map(({ path, words }) => `    '${path}') words='${words.join(" ")}' ;;\n`).join("")}  esac
  case "$path" in ${takeDrills.join("|")}) words="$words ${drills.join(" ")}" ;; explain) words="$words ${[...kinds].join(" ")}" ;; esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _firedrill firedrill
`;
  process.stdout.write(shell === "zsh" ? `autoload -U +X bashcompinit && bashcompinit\n${script}` : script);
  return exitCodes.held;
}

interface Completed {
  /** The words that lead to a command: `lab up`; empty for the program itself. */
  readonly path: string;
  readonly words: readonly string[];
}

function allBelow(command: Command, path: string): Completed[] {
  const words = [
    ...command.commands.map((one) => one.name()),
    ...command.registeredArguments.flatMap(({ argChoices }) => argChoices ?? []),
    ...command.options.flatMap(({ long }) => long ?? []),
    "--help",
  ];
  return [
    { path, words },
    ...command.commands.flatMap((one) => allBelow(one, path === "" ? one.name() : `${path} ${one.name()}`)),
  ];
}
