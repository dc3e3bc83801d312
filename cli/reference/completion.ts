import { loadKinds } from "../../runner/kinds/index.ts";
import { catalogue } from "../../scenarios/find.ts";
import { commands, declarationOf } from "../commands.ts";
import { flagOf, type AnyCommand, type Group } from "../options.ts";

/**
 * The script falls back to file names.
 * @param files the kinds of files that `explain` knows
 */
export async function completionCommand(shell: string | undefined, files: readonly string[]): Promise<void> {
  const shown = commands.filter(({ isHidden }) => !isHidden);
  const { faults, probes } = await loadKinds();
  const drills = await catalogue();
  const kinds = new Set([...Object.keys(faults), ...Object.keys(probes), ...files, ...drills]);
  const all = shown.flatMap((one) => wordsAfter(one.name, declarationOf(one)));
  const script = `_firedrill() {
  local word words='' path=''
  local drills='${drills.join(" ")}'
  local kinds='${[...kinds].join(" ")}'
  for word in "\${COMP_WORDS[@]:1:COMP_CWORD-1}"; do
    case "\${path:+$path }$word" in
      ${all.map(([path]) => `'${path}'`).join("|")}) path="\${path:+$path }$word" ;;
    esac
  done
  case "$path" in
    '') words='${shown.map(({ name }) => name).join(" ")} help --version --help' ;;
${all.map(([path, words]) => `    '${path}') words="${words.join(" ")} --help" ;;\n`).join("")}  esac
  COMPREPLY=($(compgen -W "$words" -- "\${COMP_WORDS[COMP_CWORD]}"))
}
complete -o default -F _firedrill firedrill
`;
  process.stdout.write(shell === "zsh" ? `autoload -U +X bashcompinit && bashcompinit\n${script}` : script);
}

function wordsAfter(path: string, declared: AnyCommand | Group): [path: string, words: string[]][] {
  if ("commands" in declared)
    return [
      [path, Object.keys(declared.commands)],
      ...Object.entries(declared.commands).flatMap(([name, one]) => wordsAfter(`${path} ${name}`, one)),
    ];
  const { choices = [], options, completes } = declared;
  const flags = Object.entries(options).map(([name, option]) => flagOf(name, option));
  return [[path, [...choices, ...flags, ...(completes ? [`$${completes}`] : [])]]];
}
