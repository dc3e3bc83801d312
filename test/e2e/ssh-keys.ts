import { execFileSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/**
 * Makes keys for an SSH server of a test and for who logs in there as root.
 *
 * @param more lines for the client
 * @returns the path of the client's configuration; beside it are `host` and `user.pub`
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
 * For a shell on the server's machine: this user is root there and may log in, whatever that machine says, and gets a
 * plain shell.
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
