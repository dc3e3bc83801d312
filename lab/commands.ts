import { spawn } from "node:child_process";
import { ignoreError } from "./errors.ts";

/**
 * Runs a program and returns its standard output.
 * @throws with its error output
 */
export function command(program: string, args: readonly string[], input = ""): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(program, args, { stdio: ["pipe", "pipe", "pipe"] });
    let stdout = "";
    let stderr = "";
    child.stdout.setEncoding("utf8").on("data", (text: string) => (stdout += text));
    child.stderr.setEncoding("utf8").on("data", (text: string) => (stderr += text));
    child.on("error", reject);
    // A program that ends without reading its input is judged by how it ended, not by the broken pipe.
    child.stdin.on("error", () => {});
    child.stdin.end(input);
    child.on("close", (code, signal) => {
      if (code === 0) return resolve(stdout);
      const line = [program, ...args].join(" ");
      const ending = signal ? `died of ${signal}` : `ended with ${code}`;
      reject(
        new Error(
          `"${line.length > 200 ? `${line.slice(0, 200)}…` : line}" ${ending}: ${stderr.trim() || stdout.trim()}`,
        ),
      );
    });
  });
}

export function ip(lines: readonly string[]): Promise<string> {
  return command("ip", ["-batch", "-"], batch(lines));
}

/** Runs `ip -batch` here, then in a network namespace. All in one shell: each process costs Node 30 ms of CPU time. */
export function ipHereAndIn(namespace: string, here: readonly string[], inside: readonly string[]): Promise<string> {
  const script = 'printf %s "$2" | ip -batch -; printf %s "$3" | ip -n "$1" -batch -';
  return command("sh", ["-ec", script, "sh", namespace, batch(here), batch(inside)]);
}

const batch = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join("");

/** Deletes a link, a route or a namespace that may be gone already. */
export async function ipDelete(
  line: string,
  gone: RegExp,
  run: (lines: readonly string[]) => Promise<unknown> = ip,
): Promise<void> {
  await ignoreError((error) => gone.test(String(error)), run([line]));
}
