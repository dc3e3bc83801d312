import { outdatedNats } from "./own-programs.ts";
import { findProgram } from "./requirements.ts";

export interface Made {
  readonly specimen: boolean;
  readonly events: boolean;
  /** The SSH server that its machines run; null where they have none. */
  readonly sshd: string | null;
  /** The nats-server that its brokers run instead of the system's. */
  readonly nats: string | null;
}

/** What a lab can't do here that the same lab can do elsewhere, and how to fix that: a line each. */
export function warningsOf({ specimen, events, sshd, nats }: Made, installed = findProgram("nats-server")): string[] {
  const program = nats ?? installed;
  const outdated = events && program !== undefined ? outdatedNats(program) : undefined;
  return [
    ...(specimen && sshd === null
      ? [
          "no drill watches the wall around the vault: that needs a lab started by root, with sshd and ssh-keygen installed (openssh-server)",
        ]
      : []),
    ...(outdated === undefined
      ? []
      : [
          `nats-server ${outdated} may skip an event when a broker hangs, and broker-loss then finds it lost: run drills in a lab started with lab up --events --nats <program>, 2.11 or newer`,
        ]),
  ].map((line) => `warning: ${line}`);
}
