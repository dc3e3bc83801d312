// Types the commands of a tutorial or a README into one shell, as its reader would.
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { cpSync, globSync, realpathSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { ownFolder } from "../../runner/core/own-folder.js";
import { eventually } from "../eventually.ts";
import { afterTest, put, root, tempFolder, textAt } from "../scratch.ts";
import { main } from "./firedrill.ts";

export interface Reader {
  /** Texts to replace in the page and in the examples' files, such as addresses. */
  readonly replace?: Readonly<Record<string, string | number>>;
  readonly variables?: NodeJS.ProcessEnv;
  /** Programs to put on the PATH, each as the command that gets its arguments. */
  readonly programs?: Readonly<Record<string, string>>;
  /** The command that starts bash, if that runs on another machine. */
  readonly shell?: readonly string[];
  /** The folder of an installed package, to use in place of the checkout. */
  readonly installed?: string;
  /** The names under which the reader saves the page's blocks of code and YAML, in their order. */
  readonly files?: readonly string[];
  /** Markdown with the steps that the reader has taken before coming to the page. */
  readonly before?: string;
  /** Leaves out the commands whose output the page doesn't show, as they need the reader's own platform. */
  readonly onlyWithOutput?: boolean;
}

/**
 * Runs each line of the page's `sh` blocks, which has to succeed unless it says `# exits with N`. A `text` block right
 * after one is the output of its last line. A block of YAML or code whose first line is a comment with a file's name is
 * saved under that name.
 *
 * @returns the folder in which the shell started
 */
export async function followPage(page: string, reader: Reader): Promise<string> {
  const { replace = {}, variables, programs, installed, files = [], shell: [program, ...args] = ["bash"] } = reader;
  const pattern = new RegExp(Object.keys(replace).map(escaped).join("|") || "(?!)", "g");
  const adapted = (path: string): string => textAt(root, path).replaceAll(pattern, (text) => String(replace[text]));
  const home = tempFolder();
  // Not under npm's global prefix, as after an install without root.
  const copy = join(home, ".local/lib/node_modules/firedrill");
  if (installed) cpSync(installed, copy, { recursive: true });
  for (const path of globSync("examples/**", { cwd: root }).filter((one) => statSync(join(root, one)).isFile()))
    for (const folder of [home, copy]) put(folder, path, adapted(path));
  const firedrill = `node '${installed ? join(installed, "dist/cli/main.js") : main}'`;
  // Pages find the package by the manual's path, which has to lead to the adapted examples.
  const help = `[ "$*" != "help manual" ] || { ${firedrill} "$@" | sed 's|^${realpathSync(installed ?? root)}/|${copy}/|'; exit; }\n`;
  for (const [name, command] of Object.entries({ firedrill, ...programs }))
    put(home, `bin/${name}`, `#!/bin/sh\n${name === "firedrill" ? help : ""}exec ${command} "$@"\n`, 0o755);

  const cwd = page.startsWith("examples/") ? join(home, dirname(page)) : home;
  const sources = adapted(page).match(/(?<=^```(?:ts|js|yaml)\n).*?(?=^```)/gms);
  for (const [index, name] of files.entries()) put(cwd, name, sources![index]!);
  const env = {
    ...variables,
    PATH: [join(home, "bin"), dirname(process.execPath), variables?.["PATH"] ?? process.env["PATH"]].join(":"),
    HOME: home,
    TMPDIR: home,
    XDG_RUNTIME_DIR: home,
    NODE_COMPILE_CACHE: ownFolder("cache", process.env),
    AWS_EC2_METADATA_DISABLED: "true",
    npm_config_prefix: home,
    npm_config_update_notifier: "false",
  };
  const shell = spawn(program!, args, { cwd, env, detached: true, stdio: ["pipe", "pipe", "inherit"] });
  const exited = once(shell, "exit");
  afterTest(() => shell.exitCode === null && process.kill(-shell.pid!, "SIGKILL") && exited);
  let output = "";
  shell.stdout.setEncoding("utf8").on("data", (text: string) => (output += text));

  const steps = stepsOf(adapted(page), reader.onlyWithOutput);
  assert.ok(steps.length > 0, `${page} has no commands`);
  const prompt = /<exit (\d+)>\n/;
  for (const { lines, shown } of [...stepsOf(reader.before ?? ""), ...steps]) {
    for (const line of lines) {
      output = "";
      shell.stdin.write(`{ ${line}\n} </dev/null 2>&1; echo "<exit $?>"\n`);
      while (!prompt.test(output)) await once(shell.stdout, "data");
      if (process.env["FIREDRILL_TEST_SHOW"]) console.log(`$ ${line}\n${output}`);
      assert.equal(prompt.exec(output)![1], /# exits with (\d+)/.exec(line)?.[1] ?? "0", `${line}\n${output}`);
    }
    if (shown === undefined) continue;
    const matches = (): boolean => isShown(shown, output.replace(prompt, ""));
    if (lines.some((line) => line.includes(" & "))) await eventually(shown, matches, 60_000);
    assert.ok(matches(), `${page} shows:\n${shown}\n\nbut the output is:\n${output}`);
  }
  return cwd;
}

interface Step {
  readonly lines: readonly string[];
  /** The output of the last line, if the page shows it. */
  readonly shown?: string | undefined;
}

/** What a reader types in, in the order of the page. */
export function stepsOf(markdown: string, onlyWithOutput = false): Step[] {
  const blocks = markdown.matchAll(/^```(\w+)\n(.*?)\n```(?:\n\n```text\n(.*?)\n```)?/gms);
  return [...blocks].flatMap(([, language, text = "", shown]): Step[] => {
    if (language === "sh") return onlyWithOutput && shown === undefined ? [] : [{ lines: text.split("\n"), shown }];
    const file = /^(?:#|\/\/) ([\w./-]+\.\w+)\n/.exec(text)?.[1];
    if (file === undefined) return [];
    return [{ lines: [`mkdir -p ${dirname(file)} && cat >${file} <<'END_OF_FILE'\n${text}\nEND_OF_FILE`] }];
  });
}

const escaped = (text: string): string => text.replaceAll(/[$()*+.?[\\\]^{|}]/g, "\\$&");

/** Figures and shares, their units and error bars, and spacing may differ, and `…` stands for anything. */
export function isShown(shown: string, output: string): boolean {
  const plain = (text: string): string =>
    text
      .replaceAll(/\d+(?:[.,]\d+)*(?: (?:µs|ms|s|min)\b)?/g, "#")
      .replaceAll(/(?<=[Aa]bout )(?:#%|three quarters|two thirds|half|a (?:third|quarter|fifth|tenth))/g, "#")
      .replaceAll(/(?:about |at least |at most |none longer than )?#(?: ± #| to #| \(# to #\))?/g, "#")
      // On a busy machine, an answer may be late.
      .replaceAll(/Requests stalled for #, within the limit of #\./g, "No request failed.")
      .replaceAll(/\s+/g, " ")
      .trim();
  const parts = shown.split("…").map((part) => escaped(plain(part)));
  return new RegExp(`^${parts.join(".*")}$`).test(plain(output));
}
