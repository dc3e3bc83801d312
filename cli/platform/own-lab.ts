import { spawn } from "node:child_process";
import { once } from "node:events";
import { ExpectedError } from "../../runner/core/index.ts";
import { needsOf, type Kinds } from "../../runner/kinds/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { exitNumber } from "../terminal/processes.ts";
import { ownLabMarker } from "./environment-file.ts";
import { warn } from "../terminal/output.ts";

/** What a lab has besides etcd. */
export interface LabParts {
  readonly kubernetes: boolean;
  /** linkerd and the services. */
  readonly specimen: boolean;
  /** Brokers, over which services publish and consume events. */
  readonly events: boolean;
}

/**
 * What a drill needs of a lab.
 *
 * @throws ExpectedError when no lab can run it
 */
export function labFor(scenario: Scenario, kinds: Kinds): LabParts {
  if (scenario.lab === "none") throw new ExpectedError(`no lab can run ${scenario.name}; name a platform with --env`);
  const specimen = scenario.lab === "specimen";
  const events =
    specimen && Object.values(scenario.probes).some(({ kind }) => kinds.probes[kind]?.needs?.includes("events"));
  return { kubernetes: specimen || needsOf(scenario, kinds).kubernetes, specimen, events };
}

/**
 * Makes a lab, runs this very command in it, and ends the lab, however the command ends. The lab ends too when this
 * process is killed.
 *
 * @param parts what the lab has
 * @returns the exit code of the command
 * @throws ExpectedError when no lab can be made here
 */
export async function inOwnLab({ quiet, ...parts }: LabParts & { readonly quiet: boolean }): Promise<number> {
  const say = (line: string): void => void (quiet || warn(line));
  const interrupt = new AbortController();
  const forward = new Set<(signal: NodeJS.Signals) => void>([() => interrupt.abort()]);
  const onSignal = (signal: NodeJS.Signals): void => forward.forEach((listener) => listener(signal));
  const signals = ["SIGINT", "SIGTERM"] as const;
  for (const signal of signals) process.on(signal, onSignal);
  try {
    const { labForCaller } = await import("../../lab/index.ts");
    const lab = await labForCaller({ ...parts, onProgress: say, signal: interrupt.signal });
    try {
      const arguments_ = [...process.execArgv, ...process.argv.slice(1), "--env", lab.environmentFile];
      const child = spawn(process.execPath, arguments_, {
        stdio: "inherit",
        env: { ...process.env, [ownLabMarker]: lab.name },
      });
      // A terminal sends Ctrl-C to both of us; the child treats the second one as the same request.
      forward.add((signal) => child.kill(signal));
      const [code, killedBy] = (await once(child, "exit")) as [number | null, NodeJS.Signals | null];
      return exitNumber({ code, killedBy });
    } finally {
      await lab.end();
      say("the lab has been shut down");
    }
  } finally {
    for (const signal of signals) process.off(signal, onSignal);
  }
}
