import { spawn } from "node:child_process";
import { awsAddress } from "../names.ts";

/** Whether a machine can reach AWS, from which its agent fetches commands. */
const asksAws = `timeout 2 bash -c 'exec 3<> /dev/tcp/${awsAddress}/80' 2> /dev/null`;
const again = "sleep 0.3";

/**
 * Runs a script on a machine, as the Systems Manager agent does: once the machine can reach AWS over its own network.
 *
 * @param first the machine's first process
 * @returns undefined when it didn't within this time, in milliseconds
 */
export async function runScript(
  first: number,
  script: string,
  withinMs: number,
): Promise<{ readonly exitCode: number; readonly output: string } | undefined> {
  const untilSeconds = Math.ceil(withinMs / 1_000);
  const agent = `tries=0; until ${asksAws}; do tries=$((tries + 1)); [ $((tries / 3)) -ge ${untilSeconds} ] && exit 251; ${again}; done; exec /bin/sh -c "$1"`;
  const child = spawn(
    "nsenter",
    ["-t", String(first), "-m", "-n", "-u", "-p", "--", "/bin/sh", "-c", agent, "agent", script],
    { stdio: ["ignore", "pipe", "pipe"] },
  );
  let output = "";
  for (const stream of [child.stdout, child.stderr])
    stream.setEncoding("utf8").on("data", (text: string) => (output += text));
  const exitCode = await new Promise<number>((resolve, reject) =>
    child.once("error", reject).once("close", (code) => resolve(code ?? 251)),
  );
  return exitCode === 251 ? undefined : { exitCode, output };
}
