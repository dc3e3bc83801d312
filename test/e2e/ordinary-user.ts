import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { chmodSync, chownSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { root } from "./firedrill.ts";

const nobody = 65_534;

interface OrdinaryUser {
  readonly folder: string;
  /** Runs the real command line, which must succeed. */
  run(...args: string[]): Promise<{ stdout: string }>;
  remove(): void;
}

/**
 * An unprivileged user: this one, or "nobody" if the tests run as root. The checkout and Node may be unreadable to
 * "nobody" (below /root, say), so a private mount namespace shows them elsewhere.
 */
export function ordinaryUser(): OrdinaryUser {
  const folder = mkdtempSync(join(tmpdir(), "firedrill-user-"));
  const labs = join(folder, "labs");
  mkdirSync(labs, { mode: 0o700 });
  const isRoot = process.getuid?.() === 0;
  const env = { ...process.env, HOME: folder, NODE_COMPILE_CACHE: undefined, FIREDRILL_RUNTIME_DIR: labs };
  /** Node's libraries are next to its bin folder. */
  const nodeHome = dirname(dirname(process.execPath));
  const shown = {
    checkout: isRoot ? join(folder, "checkout") : root,
    nodeHome: isRoot ? join(folder, "node") : nodeHome,
  };
  if (isRoot) {
    for (const place of Object.values(shown)) mkdirSync(place);
    chmodSync(folder, 0o755);
    for (const path of [folder, labs]) chownSync(path, nobody, nobody);
  }

  return {
    folder,
    async run(...args) {
      const command = [
        join(shown.nodeHome, "bin", basename(process.execPath)),
        join(shown.checkout, "cli/main.js"),
        ...args,
      ];
      const become = ["setpriv", `--reuid=${nobody}`, `--regid=${nobody}`, "--clear-groups", "--", ...command];
      const script = 'mount --bind "$1" "$2" && mount --bind "$3" "$4" && shift 4 && exec "$@"';
      const all = isRoot
        ? ["unshare", "--mount", "sh", "-c", script, "sh", root, shown.checkout, nodeHome, shown.nodeHome, ...become]
        : command;
      const { status, stdout, stderr } = spawnSync(all[0]!, all.slice(1), { cwd: folder, env, encoding: "utf8" });
      assert.equal(status, 0, `firedrill ${args.join(" ")}\n${stdout}\n${stderr}`);
      return { stdout };
    },
    remove: () => rmSync(folder, { recursive: true }),
  };
}
