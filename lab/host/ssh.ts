import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sshConfigFile, sshFolder } from "../world/config.ts";
import { findProgram } from "./requirements.ts";

/**
 * Makes the keys of a lab's machines. An SSH server needs users and groups besides root, which only root can give to a
 * namespace.
 *
 * @param folder the lab's own
 * @returns the path of the server's program; null where machines have none
 */
export function prepareSsh(folder: string): string | null {
  const server = findProgram("sshd");
  if (process.getuid?.() !== 0 || server === undefined || findProgram("ssh-keygen") === undefined) return null;
  const own = join(folder, sshFolder);
  rmSync(own, { recursive: true, force: true });
  mkdirSync(own, { mode: 0o700 });
  for (const key of ["host", "user"])
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "lab", "-f", join(own, key)]);
  writeFileSync(join(own, "known_hosts"), `* ${readFileSync(join(own, "host.pub"), "utf8")}`);
  writeFileSync(
    join(folder, sshConfigFile),
    `Host *\n  User root\n  IdentityFile ${join(own, "user")}\n  IdentitiesOnly yes\n  UserKnownHostsFile ${join(own, "known_hosts")}\n  GlobalKnownHostsFile none\n  StrictHostKeyChecking yes\n`,
    { mode: 0o600 },
  );
  return server;
}
