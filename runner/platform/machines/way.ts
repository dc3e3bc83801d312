import type { Ran } from "./shell.ts";

/** What is needed to reach a machine. */
export interface MachineRef {
  /** As in the inventory. */
  readonly id: string;
  readonly name: string;
  readonly address?: string | undefined;
}

/** A way to reach machines: a file next to this one, plus its lines in `machines.ts`. */
export interface MachineWay {
  /**
   * Runs a script with the machine's `/bin/sh`, as root if possible.
   *
   * @throws MachineUnreachable when the machine stopped answering before the end; the signal's reason
   */
  run(machine: MachineRef, script: string, signal?: AbortSignal): Promise<Ran>;
  /** All machines are one computer, whatever they are called. */
  readonly isOneMachine?: true;
  close?(): Promise<void>;
}
