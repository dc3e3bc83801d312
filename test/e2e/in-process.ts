import { Readable, Writable } from "node:stream";
import { runProgram } from "../../cli/program.ts";
import { expectEnded, main, root, type Ended } from "./firedrill.ts";

const hooked = ["uncaughtException", "SIGINT", "SIGTERM"] as const;

/**
 * Runs the command line in this process, which saves half a second. Only for commands that read files and answer: runs,
 * signals, labs and secret masking need a real process.
 */
export async function expectAnswer(code: number, args: readonly string[], cwd = root): Promise<Ended> {
  const said = { stdout: "", stderr: "" };
  const into = (name: keyof typeof said): Writable =>
    new Writable({
      write(chunk: Buffer, _encoding, done) {
        said[name] += chunk.toString();
        done();
      },
    });
  const standIns = {
    stdin: Readable.from([]),
    stdout: into("stdout"),
    stderr: into("stderr"),
    argv: [process.execPath, main, ...args],
    execArgv: [],
  };
  const real = Object.keys(standIns).map((name) => [name, Object.getOwnPropertyDescriptor(process, name)!] as const);
  const events: NodeJS.EventEmitter = process;
  const listeners = new Set(hooked.flatMap((event) => events.listeners(event)));
  const folder = process.cwd();
  process.chdir(cwd);
  for (const [name, value] of Object.entries(standIns))
    Object.defineProperty(process, name, { value, configurable: true });
  try {
    return expectEnded(code, args, { code: await runProgram(args), ...said });
  } finally {
    for (const [name, descriptor] of real) Object.defineProperty(process, name, descriptor);
    process.chdir(folder);
    for (const event of hooked)
      for (const listener of events.listeners(event))
        if (!listeners.has(listener)) events.off(event, listener as () => void);
  }
}

export const answers = (code: number, ...args: string[]): Promise<Ended> => expectAnswer(code, args);
