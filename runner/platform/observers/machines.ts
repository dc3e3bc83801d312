import { gzipSync } from "node:zlib";
import { quoted } from "../../../scenarios/shell.ts";
import { ExpectedError, jsonOf, type ObserverGroup } from "../../core/index.ts";
import type { MachineRef, MachinesClient } from "../machines/index.ts";
import { keyOf, programFile, type Delivery, type ObserverLine } from "./way.ts";

/** Systems Manager limits the size of a command, and returns 24,000 characters of its output. */
const partLength = 40_000;
const mostBytes = 16_000;

/** Others may write to /tmp, so a folder that isn't ours is never used. */
const folderOf = (run: string, { id }: MachineRef): string =>
  `umask 077; if [ "$(id -u)" = 0 ]; then d=/run; else d=\${XDG_RUNTIME_DIR:-/tmp}; fi; d=$d/firedrill-observer-${keyOf(`${run} ${id}`)}`;

const caller = `require("http").request({ socketPath: "socket", method: "POST" }, (answer) => answer.pipe(process.stdout))
.on("error", () => { console.log("it is not running"); process.exit(1); }).end(process.env.CALL)`;

/** Each call is a script, as Systems Manager has no connections. The observer listens on a socket in its folder. */
export async function startOnMachine(
  { machine, zone }: Extract<ObserverGroup, { in: "machine" }>,
  { run, files, signal }: Delivery,
  node: string,
  client: MachinesClient,
): Promise<ObserverLine> {
  const { exitCode, output } = await client.run(machine, `${quoted(node)} --version`, { signal });
  const [major = 0, minor = 0] = /^v(\d+)\.(\d+)/m.exec(output)?.slice(1).map(Number) ?? [];
  if (exitCode !== 0 || major * 1_000 + minor < 22_019)
    throw new ExpectedError(
      `${machine.name} needs Node 22.19 or newer (${output}); install it, or give its path as observers.node in the environment file`,
    );
  await client.act(machine, `${folderOf(run, machine)}\nmkdir "$d"`, { signal });
  const inFolder = `${folderOf(run, machine)}\n[ ! -L "$d" ] && [ -O "$d" ] && cd "$d" || { echo 'its folder is gone'; exit 1; }`;
  for (const [name, text] of Object.entries(files)) {
    const packed = gzipSync(text).toString("base64");
    for (let from = 0; from < packed.length; from += partLength) {
      const unpack = from + partLength < packed.length ? "" : `&& base64 -d < parts | gzip -d > ${name} && rm parts`;
      const part = packed.slice(from, from + partLength);
      await client.act(machine, `${inFolder}\necho ${part} >> parts ${unpack}`, { signal });
    }
  }
  await client.act(
    machine,
    `${inFolder}
setsid ${quoted(node)} "$d/${programFile}" socket > log 2>&1 < /dev/null &
while [ ! -S socket ]; do kill -0 $! 2> /dev/null || { tail -n 5 log; exit 1; }; sleep 0.1; done`,
    { signal },
  );
  return {
    async call(request, late) {
      const script = `${inFolder}\nCALL=${quoted(JSON.stringify(request))} ${quoted(node)} -e ${quoted(caller)}`;
      return jsonOf(await client.act(machine, script, { signal: late }));
    },
    place: () => ({ zone, machine: machine.id }),
    deadlineMs: 8_000,
    mostBytes,
  };
}

/** An observer exits when its folder is gone, which is safer than a signal to a process id. */
export async function removeFromMachine(machine: MachineRef, run: string, client: MachinesClient): Promise<void> {
  await client.act(machine, `${folderOf(run, machine)}\n[ ! -O "$d" ] || rm -rf "$d"`);
}
