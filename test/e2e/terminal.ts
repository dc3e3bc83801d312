import { spawn } from "node:child_process";
import { quoted } from "../../scenarios/shell.ts";
import { main, root, type Ended } from "./firedrill.ts";

/** The real command line on a pseudo-terminal. */
export interface OnTerminal {
  shown(): string;
  /** Waits for a match after the previous one. */
  sees(pattern: RegExp): Promise<void>;
  /** Types a line, and Enter. */
  types(line: string): void;
  pressesCtrlC(): void;
  pressesCtrlD(): void;
  readonly ended: Promise<Ended>;
  end(): void;
}

export function onTerminal(...args: string[]): OnTerminal {
  return commandOnTerminal([process.execPath, main, ...args]);
}

/** Uses util-linux's `script` for the terminal. */
export function commandOnTerminal(words: readonly string[], env = process.env): OnTerminal {
  const child = spawn("script", ["-qec", words.map(quoted).join(" "), "/dev/null"], {
    stdio: ["pipe", "pipe", "pipe"],
    cwd: root,
    env,
  });
  let shown = "";
  let from = 0;
  let heard = (): void => {};
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding("utf8").on("data", (text: string) => {
      shown += text;
      heard();
    });
  }
  const ended = new Promise<Ended>((resolve, reject) => {
    child.on("error", reject);
    child.on("close", (code) => {
      resolve({ code: code ?? -1, stdout: shown, stderr: "" });
      heard();
    });
  });
  return {
    shown: () => shown,
    sees: (pattern) =>
      new Promise((resolve, reject) => {
        heard = () => {
          const found = pattern.exec(shown.slice(from));
          if (found) {
            from += found.index + found[0].length;
            heard = () => {};
            resolve();
          } else if (child.exitCode !== null)
            reject(new Error(`ended with ${child.exitCode} before showing ${pattern}\n${shown}`));
        };
        heard();
      }),
    types: (line) => void child.stdin.write(`${line}\r`),
    pressesCtrlC: () => void child.stdin.write("\u0003"),
    pressesCtrlD: () => void child.stdin.write("\u0004"),
    ended,
    end: () => void child.kill("SIGKILL"),
  };
}
