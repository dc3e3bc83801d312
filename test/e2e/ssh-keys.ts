import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Creates keys for a test's SSH server and its root login.
 *
 * @param more lines for the client
 * @returns the client's configuration file; `host` and `user.pub` are next to it
 */
export function makeSshKeys(folder: string, more: readonly string[] = []): string {
  const path = (name: string): string => join(folder, name);
  for (const key of ["host", "user"])
    execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", "test", "-f", path(key)]);
  writeFileSync(path("known_hosts"), `* ${readFileSync(path("host.pub"), "utf8")}`);
  const lines = [
    "User root",
    `IdentityFile ${path("user")}`,
    "IdentitiesOnly yes",
    `UserKnownHostsFile ${path("known_hosts")}`,
    "GlobalKnownHostsFile none",
    "StrictHostKeyChecking yes",
    ...more,
  ];
  writeFileSync(path("config"), `Host *\n${lines.map((line) => `  ${line}\n`).join("")}`, { mode: 0o600 });
  return path("config");
}

/**
 * A script for the server's machine that lets this user log in as root with a plain shell, whatever its own settings.
 */
export const letsIn = (user: string, home: string): string => `mkdir -p -m 755 /run/sshd
echo '${user}:x:0:0:${user}:${home}:/bin/sh' | cat - /etc/passwd > /run/passwd
echo '${user}:*:::::::' > /run/shadow
for file in passwd shadow; do mount --bind /run/$file /etc/$file; done`;

export const sshServer = (folder: string): readonly string[] => [
  "/usr/sbin/sshd",
  "-f",
  "/dev/null",
  "-h",
  join(folder, "host"),
  "-o",
  `AuthorizedKeysFile=${join(folder, "user.pub")}`,
  "-o",
  "StrictModes=no",
  "-o",
  "UsePAM=no",
  "-o",
  "PidFile=none",
];
