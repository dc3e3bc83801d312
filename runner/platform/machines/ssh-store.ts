import { hash } from "node:crypto";
import { posix } from "node:path";
import { quoted } from "../../../scenarios/shell.ts";
import { ExpectedError } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import { lastLines } from "./shell.ts";
import { reachBySsh } from "./ssh.ts";
import type { Store } from "../store.ts";

/** A login may print other things. */
const marker = "firedrill-store:";

/**
 * A store for small objects, in a folder on the host of `lock.ssh`. It has a connection of its own: one that hangs is
 * closed, which must not interrupt an undo on that host.
 */
export function sshStore(
  { host, folder, ...login }: NonNullable<NonNullable<Environment["lock"]>["ssh"]>,
  { reach, machines }: Pick<Environment, "reach" | "machines">,
  links: Parameters<typeof reachBySsh>[1],
): Omit<Store, "where"> & { close(): Promise<void> } {
  const ssh = reachBySsh({ by: "address", ...reach?.ssh, ...login }, links);
  const machine = { id: host, name: host, address: machines?.find(({ name }) => name === host)?.address };
  const run = async (key: string, script: string, signal: AbortSignal): Promise<string> => {
    const start = `set -e; root=${quoted(folder)}; file=${quoted(posix.join(folder, key))}`;
    const { exitCode, output } = await ssh.run(machine, `${start}\n${script}`, signal);
    const answer = new RegExp(`${marker}(\\S*)`).exec(output)?.[1];
    if (exitCode !== 0 || answer === undefined) throw new ExpectedError(lastLines(output) || `exit code ${exitCode}`);
    return answer;
  };
  return {
    async get(key, signal) {
      // To `test -e`, a file in a folder that we may not enter would look missing.
      const script = `case $(LC_ALL=C stat -c %s "$file" 2>&1) in
  *"No such file or directory") body=- ;;
  *) body=$(base64 < "$file") ;;
esac
echo "${marker}$body" | tr -d '\\n'`;
      const answer = await run(key, script, signal);
      if (answer === "-") return undefined;
      const body = Buffer.from(answer, "base64");
      return { body, version: hash("sha256", body) };
    },
    async put(key, body, ifVersion, signal) {
      // The kernel releases flock's lock however the shell ends. A drill may cut the host's power, hence the syncs.
      const script = `umask 022; mkdir -p "$root"; dir=$(dirname "$file")
mkdir -p -m "$(stat -L -c %a "$root")" "$dir"; cd "$dir"
[ -w . ] || { echo "$(id -un) may not write to $dir"; exit 1; }
exec 9< .; flock 9
version=; [ ! -e "$file" ] || version=$(sha256sum < "$file")
[ "\${version%% *}" = ${quoted(ifVersion ?? "")} ] || { echo ${marker}conflict; exit; }
rm -f "$file.new"; echo ${body.toString("base64")} | base64 -d > "$file.new"
sync "$file.new"; mv -f "$file.new" "$file"; sync .
echo ${marker}written`;
      return (await run(key, script, signal)) === "written";
    },
    close: async () => ssh.close?.(),
  };
}
