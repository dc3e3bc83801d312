import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { join } from "node:path";
import type { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { recordedPath } from "../../environment/index.ts";
import { quoted } from "../../../scenarios/shell.ts";
import { commandLines, messageOf, ownFolder, temporaryFolder, time, type Clock } from "../../core/index.ts";
import { lastLines, readsScript, runIn, runThrough } from "./shell.ts";
import {
  hostOf,
  MachineUnreachable,
  ownOptions,
  sshByHand,
  type MachineRef,
  type MachineWay,
  type SshSettings,
} from "./way.ts";
import type { Variables } from "../proxy.ts";

interface SshLinks {
  readonly variables: Variables;
  readonly clock: Clock;
  readonly snapshot?: ConfigSnapshot | undefined;
  readonly patienceMs?: number;
}

interface Line {
  readonly process: ChildProcessWithoutNullStreams;
  /** Its control socket, through which other sessions use it. */
  readonly socket: string;
  /** A script is running in its own shell. */
  isBusy: boolean;
}

const opened = "firedrill: connected";

/** For the connection and the login shell together. */
const longestLoginMs = 20_000;

/**
 * Uses the system's OpenSSH client, so the user's configuration, agent, jump hosts and known hosts work as they do for
 * `ssh`. One connection per machine carries all commands: through a persistent shell, or in separate sessions while
 * that is busy. It ends with this process, however that ends, because the shell reads from us.
 */
export function reachBySsh(
  settings: SshSettings,
  { variables, clock, snapshot, patienceMs = longestLoginMs }: SshLinks,
): MachineWay {
  const lines = new Map<string, Promise<Line>>();
  /** One for each running command. A forgotten line stays open for those, as one may be an undo. */
  let inUse: Promise<Line>[] = [];
  let folder: Promise<string> | undefined;
  let opening = 0;
  // Nobody is there to answer a prompt.
  const limits = [
    "BatchMode=yes",
    "ConnectTimeout=10",
    "ServerAliveInterval=5",
    "ServerAliveCountMax=2",
    "ControlPersist=no",
  ];
  const config = settings.config && recordedPath(settings.config, snapshot, variables);
  const options = [...ownOptions({ ...settings, config }), "-T", ...limits.flatMap((option) => ["-o", option])];
  const shell = `/bin/sh -c ${quoted(readsScript)}`;

  const connect = async (machine: MachineRef): Promise<Line> => {
    // The path of a socket has at most 108 characters, and ssh adds some of its own. Labs are kept in the same folder:
    // the dot tells them apart.
    folder ??= mkdtemp(join(ownFolder("runtime", variables) ?? temporaryFolder(variables), ".ssh-"));
    const socket = join(await folder, String((opening += 1)));
    const process = spawn("ssh", [...options, "-M", "-S", socket, "--", hostOf(settings, machine), shell], {
      env: variables,
      // The undo needs it after a signal to our process group. It ends when its input does.
      detached: true,
      stdio: ["pipe", "pipe", "pipe"],
    });
    const { promise, resolve, reject } = Promise.withResolvers<Line>();
    let said = "";
    // Something that the login shell starts may hang forever.
    const takeBack = clock.schedule(clock.now() + patienceMs, () => {
      reject(
        new MachineUnreachable(
          `${hostOf(settings, machine)} did not start a command over ssh within ${time(patienceMs)}${said && `, and said: ${lastLines(said)}`}; this command must finish by itself:${commandLines(sshByHand(settings, machine, "true"))}`,
        ),
      );
      process.kill();
    });
    const hear = (text: string): void => {
      said = (said + text).slice(-4_000);
      if (!said.includes(opened)) return;
      takeBack();
      for (const stream of [process.stdout, process.stderr]) stream.off("data", hear);
      resolve({ process, socket, isBusy: false });
    };
    process.stdin.on("error", () => {});
    process.stdin.write(`echo '${opened}'\n`);
    for (const stream of [process.stdout, process.stderr]) stream.setEncoding("utf8").on("data", hear);
    process.once("error", (error) => {
      takeBack();
      reject(new MachineUnreachable(`ssh can't be started (${messageOf(error)}); install an OpenSSH client`));
    });
    process.once("close", () => {
      takeBack();
      reject(
        new MachineUnreachable(
          `${hostOf(settings, machine)} can't be reached by ssh: ${lastLines(said).replace(/\.$/, "") || "it exited without any output"}${remedyFor(said, sshByHand(settings, machine))}`,
        ),
      );
    });
    return promise;
  };

  /** Another may have taken its place by now. */
  const forget = ({ id }: MachineRef, line: Promise<Line>): void => {
    if (lines.get(id) === line) lines.delete(id);
  };

  const lineTo = (machine: MachineRef): Promise<Line> => {
    const known = lines.get(machine.id);
    if (known) return known;
    const line = connect(machine);
    lines.set(machine.id, line);
    line.then(
      ({ process }) => process.once("close", () => forget(machine, line)),
      () => forget(machine, line),
    );
    return line;
  };

  return {
    async run(machine, script, signal) {
      const line = lineTo(machine);
      inUse.push(line);
      const { promise: aborted, reject } = Promise.withResolvers<never>();
      const onAbort = (): void => reject(signal?.reason);
      signal?.addEventListener("abort", onAbort, { once: true });
      try {
        const open = await Promise.race([line, aborted]);
        if (open.isBusy)
          return await runThrough(
            "ssh",
            [...options, "-o", "ControlMaster=no", "-S", open.socket, "--", hostOf(settings, machine), shell],
            script,
            { signal, variables },
          );
        open.isBusy = true;
        const ran = await Promise.race([runIn(open.process, script), aborted]);
        open.isBusy = false;
        return ran;
      } catch (error) {
        // A connection that timed out may never answer, so the next command gets a new one.
        forget(machine, line);
        throw error;
      } finally {
        signal?.removeEventListener("abort", onAbort);
        inUse = inUse.toSpliced(inUse.indexOf(line), 1);
        if (lines.get(machine.id) !== line && !inUse.includes(line))
          line.then(
            ({ process }) => process.kill(),
            () => {},
          );
      }
    },
    async close() {
      const ended = [...new Set([...lines.values(), ...inUse])].map(async (line) => {
        const { process } = await line;
        process.stdin.end();
        process.kill();
      });
      await Promise.allSettled(ended);
      if (folder) await rm(await folder, { recursive: true, force: true });
    },
  };
}

function remedyFor(said: string, command: string): string {
  if (/Host key verification failed/i.test(said))
    return `; connect once by hand, and compare the host key:${commandLines(command)}`;
  if (/Permission denied/i.test(said)) return `; this must work without a prompt:${commandLines(command)}`;
  return "";
}
