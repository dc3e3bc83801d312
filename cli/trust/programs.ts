import { globSync } from "node:fs";
import { homedir } from "node:os";
import { delimiter, join, resolve, sep } from "node:path";
import { ExpectedError, ignoreError, ownFolder } from "../../runner/core/index.ts";
import {
  addressesIn,
  commandDigest,
  commandFolder,
  inCluster,
  isLocalCode,
  reachedScriptDigests,
  scriptDigests,
  settingsIn,
  snapshotOf,
  unhashedAmong,
  unhashedScripts,
  type CommandSettings,
  type Environment,
  type Setting,
} from "../../runner/environment/index.ts";
import { FileRefused, readWhole } from "../../scenarios/read-file.ts";
import { shellWords } from "../terminal/arguments.ts";

export interface Program {
  /** What it is and who names it, for people; without secrets. */
  readonly says: string;
  /** Plain data that changes whenever something else would be run. */
  readonly is: unknown;
  /** Scripts that `is` can't cover, a line each. */
  readonly unhashed?: readonly string[];
}

/**
 * Leaves out what the user's own kubeconfig and ssh configuration name: `kubectl` and `ssh` run that every day.
 * An agreement doesn't cover the server that gets the token of a kubeconfig's login plugin, or the content of a script
 * that an ssh configuration names.
 *
 * @throws ExpectedError for a script that can't be hashed: an agreement would cover any content
 */
export async function programsOf(environment: Environment): Promise<Program[]> {
  const settings = settingsIn(environment);
  const programs = [
    ...settings.flatMap((one) => ofSshArgument(one, environment)),
    ...(await Promise.all(settings.map((one) => ofSetting(one, environment)))).flat(),
  ];
  const unhashed = programs.flatMap((one) => one.unhashed?.map((why) => `${one.says}: ${why}`) ?? []);
  if (unhashed.length > 0) throw new ExpectedError(unhashed.join("\n"));
  return programs;
}

/** OpenSSH before 9.6 hands its arguments to a shell, where the user's own configuration has a proxy. */
function ofSshArgument({ declared: { sshArgument }, section, value }: Setting, environment: Environment): Program[] {
  const isGiven = sshArgument === true || sshArgument?.(section, environment);
  return isGiven && /[^\w.:%@+-]/.test(String(value))
    ? [{ says: `ssh may hand this to a shell: ${String(value)}`, is: value }]
    : [];
}

async function ofSetting(setting: Setting, environment: Environment): Promise<Program[]> {
  const { name, value, declared, section } = setting;
  if (declared.is === "command-group") {
    const group = value as CommandSettings;
    const commands = Object.values(group).filter((one) => Array.isArray(one));
    return [
      {
        says: `${name}: ${commands.map((words) => shellWords(words)).join("; ")}`,
        is: withReachedScripts(commandDigest(group), commands, group.folder ?? ".", environment),
        unhashed: unhashedScripts(group),
      },
    ];
  }
  if (isLocalCode(declared) && !setting.isDefault()) {
    const words = value as string[];
    // What it prints may be a token, so the agreement also covers where that can go.
    const code = withReachedScripts(
      commandDigest(words),
      declared.is === "command" ? [words] : [],
      commandFolder(words),
      environment,
    );
    const is = [name, code, addressesIn(environment).map((address) => address.value)];
    return [{ says: `${name}: ${shellWords(words)}`, is, unhashed: unhashedScripts(words) }];
  }
  const text = String(value);
  if (declared.is === "program" && !setting.isDefault()) {
    if (environment.enter && text === (await import("../../lab/index.ts")).labPaths.node) return [];
    // Where the machine is this one, a relative path leads into the checkout.
    const digests = (await scriptDigests([text], { program: ".", args: "." })).filter((one) => one !== null);
    return [{ says: `${name}: ${text}`, is: [name, value, ...digests], unhashed: unhashedAmong(digests) }];
  }
  if (declared.is !== "path") return [];
  if (declared.format === "kubeconfig") return ofKubeconfig(text, String(section["context"]));
  return declared.format === "ssh-config" && !isOwn(text) ? ofSshConfig(text) : [];
}

/** An approval is for a team, so its digest has nothing that differs between machines. An agreement is for this one. */
function withReachedScripts(
  digest: string,
  commands: readonly (readonly string[])[],
  folder: string,
  environment: Environment,
): unknown {
  const scripts = commands.flatMap((words) => reachedScriptDigests({ words, folder }, snapshotOf(environment)));
  return scripts.length === 0 ? digest : [digest, scripts];
}

/** Whether it may have any, now or later; reads no file. A lab has none but the commands that were added to it. */
export function mayHavePrograms(environment: Environment): boolean {
  return settingsIn(environment).some(
    (one) =>
      isLocalCode(one.declared) ||
      (!environment.enter &&
        (one.declared.is === "program" || "format" in one.declared || ofSshArgument(one, environment).length > 0)),
  );
}

/** Whether a file is in a place that no checkout writes to. */
function isOwn(file: string): boolean {
  const folders = [join(homedir(), ".kube"), join(homedir(), ".ssh"), ownFolder("runtime", process.env)];
  const ofKubectl = (process.env["KUBECONFIG"] ?? "").split(delimiter).filter(Boolean);
  return (
    folders.some((folder) => folder !== undefined && resolve(file).startsWith(folder + sep)) ||
    ofKubectl.some((one) => resolve(one) === resolve(file))
  );
}

async function ofKubeconfig(kubeconfig: string, context: string): Promise<Program[]> {
  const { loginProgram } = await import("../../runner/platform/index.ts");
  const program = await readUnlessOwn(kubeconfig, () => loginProgram(kubeconfig, context));
  return program
    ? [{ says: `${kubeconfig}: ${shellWords(program.shown)}`, is: program.is, unhashed: program.unhashed }]
    : [];
}

export async function readUnlessOwn<T>(kubeconfig: string, read: () => Promise<T>): Promise<T | undefined> {
  const { filesOf } = await import("../../runner/platform/index.ts");
  if (kubeconfig === inCluster || (await filesOf(kubeconfig)).every(isOwn)) return undefined;
  // An unreadable file runs and sends nothing, and the command that needs the cluster reports it.
  return ignoreError((error) => error instanceof ExpectedError, read());
}

/**
 * Keywords of ssh_config(5) that neither start a program nor load a library. Any other may: new ones come with each
 * release.
 */
const harmless =
  /^(?:host|hostname|hostkeyalias|port|user|identityfile|identitiesonly|certificatefile|(?:user|global)knownhostsfile|stricthostkeychecking|checkhostip|hashknownhosts|updatehostkeys|addressfamily|batchmode|compression|connecttimeout|connectionattempts|serveralive(?:interval|countmax)|tcpkeepalive|loglevel|ciphers|macs|kexalgorithms|hostkeyalgorithms|pubkeyacceptedalgorithms|preferredauthentications|(?:pubkey|password|kbdinteractive|gssapi)authentication|control(?:master|path|persist))(?:[\s=]|$)/i;
const sshConfigLimitBytes = 1024 * 1024;

async function ofSshConfig(config: string): Promise<Program[]> {
  const lines: string[] = [];
  // Grows while it is walked.
  const files = new Set([config]);
  for (const file of files) {
    for (const line of await linesOf(file)) {
      lines.push(line);
      for (const pattern of /^include[\s=]+(.*)/i.exec(line)?.[1]?.match(/"[^"]*"|\S+/g) ?? []) {
        for (const found of globSync(
          resolve(homedir(), ".ssh", pattern.replaceAll('"', "").replace(/^~(?=\/)/, homedir())),
        ).sort())
          files.add(found);
      }
    }
  }
  // Any other line may end up in such a command, as %h or %r.
  return lines.filter((line) => !harmless.test(line)).map((line) => ({ says: `${config}: ${line}`, is: lines }));
}

async function linesOf(file: string): Promise<string[]> {
  try {
    // Byte by byte: ssh also reads invalid UTF-8.
    const text = (await readWhole(file, sshConfigLimitBytes)).toString("latin1");
    return text
      .split("\n")
      .map((line) => line.replaceAll(/^[ \t]+|[ \t\r]+$/g, ""))
      .filter((line) => line !== "" && !line.startsWith("#"));
  } catch (error) {
    if (!(error instanceof FileRefused)) throw error;
    // If the system won't let us read it, ssh can't either. But ssh can read a pipe, or a file that is too large for
    // us.
    if (error.code !== undefined) return [];
    throw new ExpectedError(`the ssh configuration ${file} ${error.message}`, undefined, { cause: error });
  }
}
