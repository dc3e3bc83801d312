import { readsScript, runThrough } from "./shell.ts";
import type { MachineWay } from "./way.ts";
import type { Variables } from "../proxy.ts";

/** All machines are this one. */
export function reachLocal(variables: Variables): MachineWay {
  return {
    isOneMachine: true,
    run: (_machine, script, signal) => runThrough("/bin/sh", ["-c", readsScript], script, { signal, variables }),
  };
}
