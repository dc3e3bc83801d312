// The first file that mocha loads. Each worker of a parallel run gets an isolation of its own, so that a connection or a
// process is blamed on the right test.
import childProcess, { type ForkOptions } from "node:child_process";
import { isolate, isolated } from "./network.ts";
import { markProcesses } from "./processes.ts";

isolate();
markProcesses();

// A worker can't start itself again, as it would lose its channel to mocha, and mocha has no option to wrap it.
const { fork } = childProcess;
if (process.argv.includes("--parallel") && process.send === undefined)
  childProcess.fork = ((worker: string, args: string[], options: ForkOptions) => {
    const { command, env } = isolated([process.execPath, ...process.execArgv], options.env ?? process.env);
    const [execPath, ...execArgv] = command;
    return fork(worker, args, { ...options, execPath, execArgv, env });
  }) as typeof fork;
