import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { activeSnapshot, ConfigSnapshot } from "../../scenarios/config-snapshot.ts";
import { check, refusalOf } from "../../scenarios/problem.ts";
import { isMapping, pathText, readYaml, type Finding, type Path, type Report } from "../../scenarios/yaml-tree.ts";
import { withoutPasswords } from "../../scenarios/passwords.ts";
import { readText, textOf } from "../../scenarios/read-file.ts";
import { rememberFile, writtenIn } from "../../scenarios/schema.ts";
import { asBadFile, branchCopyAround, ExpectedError } from "../core/index.ts";
import { commandDigest, inOwnFolder, rememberDigest, scriptDigests } from "./command-settings.ts";
import { keyAt, maskedNames, rememberLiterals, settingsIn } from "./declared.ts";
import { denyProblems } from "./deny-entries.ts";
import { eachValue, isSecret, isSecretPlace, lacking, resolveValues, type ValueSources } from "./environment-values.ts";
import { environmentSchema, type Environment } from "./environment.ts";
import { moduleDigests } from "./module-files.ts";
import { recordFiles, snapshotOf } from "./recorded-files.ts";

/** It may list thousands of machines, and comes from whoever runs the drills. */
export const environmentLimitBytes = 1024 * 1024;

/**
 * Reads an environment file, and the scripts that it names, through a snapshot: by default the active one, or else a new one.
 *
 * @throws ExpectedError when it can't be read; ScenarioError with all problems in it, each with line and column
 */
export async function readEnvironment(
  file: string,
  sources: ValueSources,
  snapshot = activeSnapshot() ?? new ConfigSnapshot(),
): Promise<Environment> {
  const text = await snapshot
    .read(file, environmentLimitBytes)
    .then(textOf)
    .catch(asBadFile(`the environment file ${file}`));
  const environment = await parseEnvironment(text, file, sources, snapshot);
  await recordFiles(environment, file, snapshot);
  if (environment.plugins && !snapshot.matches(`plugins of ${resolve(file)}`, commandDigest(environment.plugins)))
    throw new ExpectedError(`a plugin of ${file} has changed since this campaign began; start the campaign again`);
  return environment;
}

/**
 * What the file of an environment says now, if it has been edited since its snapshot was taken. It may only be used to
 * refuse something.
 *
 * @returns undefined if the file is unchanged or gone
 * @throws ExpectedError or ScenarioError if the edited file is invalid
 */
export async function editedEnvironment(
  environment: Environment,
  sources: Pick<ValueSources, "variables" | "mask">,
): Promise<Environment | undefined> {
  const file = writtenIn(environment.limits);
  const recorded = file && snapshotOf(environment)?.get(file);
  if (!recorded || !existsSync(file)) return undefined;
  const text = await readText(file, environmentLimitBytes).catch(asBadFile(`the environment file ${file}`));
  return text === textOf(recorded) ? undefined : parseEnvironment(text, file, { ...sources, mayLack: () => true });
}

/**
 * Parses an environment file: fills in values from variables and files, makes paths absolute, and masks its secrets
 * from now on.
 *
 * @param file its location: paths in it are relative to its folder
 * @throws ScenarioError with all problems, each with line and column; no message shows a secret
 */
export async function parseEnvironment(
  text: string,
  file: string,
  sources: ValueSources,
  snapshot?: ConfigSnapshot,
): Promise<Environment> {
  const tree = readYaml(text, { what: "the environment", quiet: true, limitBytes: environmentLimitBytes });
  const findings: Finding[] = [...tree.findings];
  const reported = new Set<string>();
  const report: Report = (path, of, message) => {
    // Errors that follow from an unresolved value add nothing.
    const first = !reported.has(pathText(path)) && !tree.unreadable.has(pathText(path));
    if (first) findings.push({ offset: tree.offsetOf(path, of), text: message });
    reported.add(pathText(path));
  };
  const readable = isMapping(tree.value);
  if (!readable && findings.length === 0) {
    report([], "value", "the environment is not a mapping; give one with name, aws, etcd and the rest");
  }
  const value = readable ? await resolveValues(tree.value, file, sources, report) : undefined;
  const checked = readable
    ? check({ schema: environmentSchema, value, path: [], report, what: "the environment", secret: isSecretPlace })
    : undefined;
  const environment = checked as Environment | undefined;
  if (environment && findings.length === 0) {
    refuseSecretNames(environment, sources, report);
    refuseSecretAddresses(environment, report);
    if (sources.isStrict) for (const { path, message } of denyProblems(environment)) report(path, "value", message);
    if (branchCopyAround(environment.lock?.file ?? "") !== undefined) {
      report(
        ["lock", "file"],
        "value",
        "lock.file is relative, so with --env-from each commit would have its own lock and hold; give an absolute path, or use store",
      );
    }
  }
  if (findings.length > 0) throw refusalOf(file, tree, findings, (said) => sources.mask.text(said));
  const { commands, limits, notify } = environment!;
  // Nothing is sent to a receiver whose secret is missing.
  for (const receivers of notify ? [notify.webhooks, notify.slack, notify.grafana ?? {}] : [])
    for (const [name, one] of Object.entries(receivers))
      if (Object.values(one).includes(lacking)) delete receivers[name];
  rememberFile(limits, file);
  if (valueAt(tree.value, ["limits"]) !== undefined) writtenLimits.add(limits);
  rememberLiterals(environment!, (path) => !String(valueAt(tree.value, path)).startsWith("${"));
  if (sources.withoutPlugins) delete environment!.plugins;
  await readCode(environment!, tree.value, dirname(file), snapshot);
  return commands
    ? { ...environment!, commands: await inOwnFolder(commands, (tree.value as Environment).commands!, file, snapshot) }
    : environment!;
}

function valueAt(data: unknown, path: Path): unknown {
  return path.reduce((part, step) => (part as Record<PropertyKey, unknown> | undefined)?.[step], data);
}

const folders = new WeakMap<readonly string[], string>();

/** Where a command that stands on its own runs: in the folder of its file, where its scripts were hashed. */
export function commandFolder(words: readonly string[]): string {
  return folders.get(words) ?? ".";
}

/** Hashes the files of each command and module that stands on its own, as they are now. */
export async function readCode(
  environment: Environment,
  written: unknown,
  folder: string,
  snapshot?: ConfigSnapshot,
): Promise<void> {
  for (const { declared, path, value } of settingsIn(environment)) {
    if (declared.is !== "command" && declared.is !== "modules") continue;
    const resolved = value as string[];
    folders.set(resolved, folder);
    const words = (valueAt(written, path) as string[] | undefined) ?? resolved;
    rememberDigest(resolved, words, [
      declared.is === "command"
        ? await scriptDigests(words, { program: folder, args: folder }, snapshot)
        : await moduleDigests(resolved),
    ]);
  }
}

/**
 * The values that name the platform identify a run and are needed to undo it after a crash, so they must be readable in
 * its journal.
 */
function refuseSecretNames(environment: Environment, { mask }: ValueSources, report: Report): void {
  for (const { path } of maskedNames(environment, mask)) {
    report(
      path,
      "value",
      `${pathText(path)} contains one of this file's secrets, so neither can be masked; change one of the two`,
    );
  }
}

/** Addresses appear in every report and error, so they must not contain a password. */
function refuseSecretAddresses(environment: Environment, report: Report): void {
  eachValue(environment, (value, path) => {
    if (typeof value !== "string" || isSecret(path)) return;
    const key = pathText(path);
    const address = URL.parse(value);
    // A command is recorded so that an undo can run it, so it can't be masked.
    if (keyAt(path).declared.is === "command") {
      if (withoutPasswords(value) !== value)
        report(
          path,
          "value",
          `${key} has a password or a key in an address; have a shell read it from a variable: [sh, -c, 'program "https://user:$PASSWORD@host"']`,
        );
    } else if (address && address.username + address.password !== "") {
      report(
        path,
        "value",
        `${key} contains a user or a password; give only the address${path[0] === "etcd" ? ", and etcd.username and etcd.password" : path[0] === "prometheus" ? ", and its username and password under credentials" : ""}`,
      );
    }
  });
}

const writtenLimits = new WeakSet<object>();

/** Whether its file has the key `limits`. Once parsed, `limits: {}` looks the same as none. */
export function hasLimitsKey({ limits }: Environment): boolean {
  return writtenLimits.has(limits);
}
