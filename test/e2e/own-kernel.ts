import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, globSync, readFileSync } from "node:fs";
import { chmod, mkdir, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { createInterface } from "node:readline";
import type { Duplex } from "node:stream";
import { quoted } from "../../scenarios/shell.ts";
import type { Ran } from "../../runner/platform/machines/way.ts";
import { clientOf, type MachinesClient } from "../../runner/platform/machines/client.ts";
import { noteUntested } from "../notes.ts";
import { withTools } from "../toolsets.ts";

const usr = resolve(import.meta.dirname, "../programs/forky/usr");
const program = join(usr, "bin/linux.uml");

/** Whether User-mode Linux and systemd are installed. If not, the feature is recorded as untested. */
export function ownKernelFor(feature: string): boolean {
  const isInstalled = existsSync(program) && existsSync("/lib/systemd/systemd");
  if (!isInstalled) noteUntested(feature, "needs systemd, and User-mode Linux from scripts/newer-programs.sh");
  return isInstalled;
}

export interface OwnMachine {
  /** Answers for any machine name. */
  readonly machines: MachinesClient;
  /**
   * Runs a script as root, and returns its output.
   * @throws unless it exits with 0
   */
  sh(script: string): Promise<string>;
  /** Runs a program as root. */
  exec(argv: readonly string[], input?: string): Promise<Ran>;
  /** The other ends of its serial lines, from `/dev/tty2` on. */
  readonly lines: readonly Duplex[];
  end(): Promise<void>;
}

interface OwnMachineOptions {
  /** Extra systemd units, by name. */
  readonly units?: Readonly<Record<string, string>>;
  /** Kernel modules, such as `sch_netem`. Those that they depend on are loaded too. */
  readonly modules?: readonly string[];
  readonly lines?: number;
}

const plain = "[Unit]\nDefaultDependencies=no\n";

/** Loads a module without kmod, which few containers have: finit_module is call 313. */
const load = (file: string): string =>
  `perl -e 'open F, shift or die $!; syscall(313, fileno F, my $none = "", 0) == 0 or die "$!\\n"' ${file}`;

/** The files of these modules, each after those that it depends on. A module that is built in has none. */
function moduleFiles(names: readonly string[]): string[] {
  const [folder = ""] = globSync(join(usr, "lib/uml/modules/*"));
  const lines = ["modules.dep", "modules.builtin"].flatMap((list) =>
    readFileSync(join(folder, list), "utf8").split("\n"),
  );
  const files = names.flatMap((name) => {
    const line = lines.find((one) => one.split(":")[0]!.endsWith(`/${name}.ko`));
    if (line === undefined) throw new Error(`User-mode Linux has no module ${name}`);
    return line.includes(":") ? line.match(/[^\s:]+/g)!.toReversed() : [];
  });
  return [...new Set(files)].map((file) => join(folder, file));
}

/**
 * A User-mode Linux machine with its own kernel, clock, control groups, network and systemd, for faults that would
 * escape a namespace. It sees this machine's files read-only, has its own `/run` and `/tmp`, and ends with this
 * process.
 */
export async function startOwnMachine({
  units = {},
  modules = [],
  lines = 0,
}: OwnMachineOptions = {}): Promise<OwnMachine> {
  const folder = await mkdtemp(join(tmpdir(), "own-kernel-"));
  const write = async (name: string, text: string): Promise<void> => {
    await writeFile(join(folder, name), text);
    await chmod(join(folder, name), 0o755);
  };
  const own = {
    "default.target": `${plain}Wants=agent.service\n`,
    // The default dependencies of the units that tests add.
    ...Object.fromEntries(
      ["sysinit.target", "basic.target", "timers.target", "sockets.target", "shutdown.target"].map((name) => [
        name,
        plain,
      ]),
    ),
    "agent.service": `${plain}[Service]\nExecStart=/run/shared/agent\nStandardInput=tty-force\nStandardOutput=tty\nTTYPath=/dev/tty1\n`,
    ...units,
  };
  await mkdir(join(folder, "units"));
  for (const [name, text] of Object.entries(own)) await write(`units/${name}`, text);
  await write(
    "init",
    `#!/bin/sh
mount -t proc proc /proc
mount -t tmpfs run /run
mkdir /run/shared
mount -t hostfs -o ${folder} shared /run/shared
exec env -i container= PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin SYSTEMD_UNIT_PATH=/run/shared/units SYSTEMD_GENERATOR_PATH=/nowhere \\
  /lib/systemd/systemd --show-status=no --log-target=console --log-level=warning
`,
  );
  await write(
    "agent",
    `#!/bin/sh
stty raw -echo
{ ${["true", ...moduleFiles(modules).map(load)].join(" && ")}; } 2> /run/shared/modules.out
echo ready $?
# Not before: the checkout may be in there.
mount -t tmpfs tmp /tmp
while read -r n; do
  { sh "/run/shared/$n.sh" > "/run/shared/$n.out" 2>&1 < /dev/null; echo "$n $?"; } &
done
systemctl poweroff --force --force
`,
  );

  const variables = { PATH: process.env["PATH"], TMPDIR: folder, LD_LIBRARY_PATH: join(usr, "lib/x86_64-linux-gnu") };
  const more = Array.from({ length: lines }, (_, index) => index);
  const args = [
    "mem=256M",
    "root=/dev/root",
    "rootfstype=hostfs",
    "rootflags=/",
    "ro",
    "quiet",
    `init=${folder}/init`,
    "con=null",
    "con0=null,fd:1",
    "con1=fd:3",
    ...more.map((index) => `con${index + 2}=fd:${index + 4}`),
    `uml_dir=${folder}`,
  ];
  const child = spawn(program, args, {
    // Its loader's path is relative: see scripts/newer-programs.sh.
    cwd: usr,
    detached: true,
    env: variables,
    stdio: ["ignore", "pipe", "pipe", "pipe", ...more.map(() => "pipe" as const)],
  });
  let console = "";
  for (const stream of [child.stdout!, child.stderr!])
    stream.setEncoding("utf8").on("data", (text: string) => (console = (console + text).slice(-8_000)));
  const line = child.stdio[3] as Duplex;
  const waiting = new Map<string, (code: number) => void>();
  createInterface(line).on("line", (text) => {
    const [n = "", code] = text.trim().split(" ");
    waiting.get(n)?.(Number(code));
    waiting.delete(n);
  });
  const ended = once(child, "exit").then(() => {
    throw new Error(`the machine has ended: ${console}`);
  });
  ended.catch(() => {
    // Reported to whoever waits for it.
  });
  const told = (n: string): Promise<number> =>
    Promise.race([new Promise<number>((done) => waiting.set(n, done)), ended]);
  if ((await told("ready")) !== 0)
    throw new Error(`no module of its kernel was loaded: ${await readFile(join(folder, "modules.out"), "utf8")}`);

  let count = 0;
  const run = async (_machine: unknown, script: string, signal?: AbortSignal): Promise<Ran> => {
    signal?.throwIfAborted();
    const n = String((count += 1));
    await writeFile(join(folder, `${n}.sh`), script);
    const done = told(n);
    line.write(`${n}\n`);
    const exitCode = await done;
    return { exitCode, output: (await readFile(join(folder, `${n}.out`), "utf8")).trimEnd() };
  };
  return {
    machines: clientOf({ run: (machine, script, signal) => run(machine, withTools(script), signal) }),
    async sh(script) {
      const { exitCode, output } = await run(undefined, script);
      if (exitCode !== 0) throw new Error(output || `it ended with ${exitCode}`);
      return output;
    },
    async exec(argv, input = "") {
      const file = `input-${(count += 1)}`;
      await writeFile(join(folder, file), input);
      return run(undefined, `exec ${argv.map(quoted).join(" ")} < /run/shared/${file}`);
    },
    lines: more.map((index) => child.stdio[index + 4] as Duplex),
    async end() {
      if (child.exitCode === null) {
        process.kill(-child.pid!, "SIGKILL");
        await once(child, "close");
      }
      await rm(folder, { recursive: true, force: true });
    },
  };
}
