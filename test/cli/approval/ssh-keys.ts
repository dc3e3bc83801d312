import { execFileSync } from "node:child_process";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

/** An SSH key without a passphrase. */
export interface SshKey {
  /** The private key; the public one is next to it. */
  readonly file: string;
  /** `ssh-ed25519 AAAA…` */
  readonly publicKey: string;
}

export function makeKey(folder: string, name: string): SshKey {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const file = join(folder, name);
  execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", "", "-C", name, "-f", file]);
  return { file, publicKey: readFileSync(`${file}.pub`, "utf8").split(" ").slice(0, 2).join(" ") };
}

/** Writes a file of allowed signers, each a line of name, options and key. */
export function allowSigners(file: string, ...lines: readonly string[]): string {
  writeFileSync(file, lines.map((line) => `${line}\n`).join(""));
  return file;
}
