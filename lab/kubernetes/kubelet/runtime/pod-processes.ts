import { spawn } from "node:child_process";
import { once } from "node:events";
import { programPath } from "./programs.ts";

/** The processes of a pod whose containers share them. */
export interface PodProcesses {
  /** The file of their PID namespace. */
  readonly path: string;
  end(): void;
}

/** What stands for the pod: the first process, which reaps the others. */
const pauseProgram = 'echo started; while :; do sleep 1000 & wait "$!"; done';

export async function createPodProcesses(): Promise<PodProcesses> {
  const argv = [
    "--pdeathsig",
    "KILL",
    programPath("unshare"),
    "--pid",
    "--fork",
    "--kill-child",
    "--",
    programPath("sh"),
    "-c",
    pauseProgram,
  ];
  const child = spawn(programPath("setpriv"), argv, { stdio: ["ignore", "pipe", "ignore"] });
  await once(child.stdout, "data");
  return { path: `/proc/${child.pid}/ns/pid_for_children`, end: () => void child.kill("SIGKILL") };
}
