import { readlinkSync, writeFileSync } from "node:fs";
import { setTimeout as wait } from "node:timers/promises";
import { isAlive, type ProcessRef } from "../procfs.ts";

/**
 * How a program starts in its own user namespace: it is nobody until its users are mapped, and then has to exec again
 * to become root. That clears the parent-death signal, so it is set again.
 */
export const onceMapped = [
  "sh",
  "-c",
  'until read -r first < /proc/self/uid_map; do sleep 0.01; done; exec setpriv --pdeathsig KILL "$@"',
  "sh",
];

const everyone = "0 0 4294967295";

/**
 * Gives the user namespace of a process all users and groups of this system, as SSH servers need them. Only root may.
 *
 * @param unshare a process that is about to enter its own namespace
 */
export async function mapEveryone(unshare: ProcessRef): Promise<void> {
  const namespaceOf = (pid: number | "self"): string => readlinkSync(`/proc/${pid}/ns/user`);
  const own = namespaceOf("self");
  while (isAlive(unshare) && namespaceOf(unshare.pid) === own) await wait(2);
  if (!isAlive(unshare)) return;
  writeFileSync(`/proc/${unshare.pid}/gid_map`, everyone);
  writeFileSync(`/proc/${unshare.pid}/uid_map`, everyone);
}
