import { drillsOf } from "../../../runner/campaigns/index.ts";
import { exitCodes, ExpectedError, realClock, replaceFile } from "../../../runner/core/index.ts";
import { approvalRule, environmentLimitBytes, type Environment } from "../../../runner/environment/index.ts";
import { loadKinds, type Kinds } from "../../../runner/kinds/index.ts";
import { rightsOf, rolesFor } from "../../../runner/planning/index.ts";
import { namedIn, readGameday, type GamedaySlot } from "../../../scenarios/gameday.ts";
import { readText } from "../../../scenarios/read-file.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { sizeLimitBytes } from "../../../scenarios/yaml-tree.ts";
import { chooseEnvironment } from "../../platform/environment-file.ts";
import { catalogueFor } from "../../gameday/drills.ts";
import { namedOptions, platformOptions } from "../../gameday/platform.ts";
import { requireMayRun } from "../../trust/may-run.ts";
import { scheduleOf } from "../configuration.ts";
import { recurringOf } from "../scheduler.ts";
import { version } from "../../version.js";
import { quoted } from "../../../scenarios/shell.ts";
import { accountName, emitKubernetes, environmentInCluster } from "./kubernetes.ts";
import {
  hasPrivateValues,
  approvalOf,
  replacedLockWarnings,
  requireAbsolutePlugins,
  variablesIn,
  withApprovals,
} from "./environment.ts";
import { emitGithub } from "./github.ts";
import { filesNamedBy } from "./named-files.ts";
import type { EmitInput, EmittedFile } from "./schedule.ts";
import { emitSystemd } from "./systemd.ts";
import { mkdir } from "node:fs/promises";
import { basename, dirname, join, relative, resolve } from "node:path";
import type { OptionsOf } from "../../options.ts";
import type { schedule as declared } from "../command.ts";
import { warn, writing } from "../../terminal/output.ts";
import { chooseListedDrill } from "../../drills/drill.ts";

type EmitOptions = OptionsOf<typeof declared> & Required<Pick<OptionsOf<typeof declared>, "emit">>;

/** Writes the schedule for an existing scheduler. Touches no platform. */
export async function emitCommand(file: string, options: EmitOptions): Promise<number> {
  const gameday = await readGameday(file);
  const schedule = scheduleOf(gameday);
  const chosen = await chooseEnvironment(platformOptions(gameday, file, options));
  if (!chosen) throw new ExpectedError("specify the platform with --env or --lab, or with environment in the file");
  const { environment } = chosen;
  checkProtection(environment, options.allowProtected);
  if (environment.plugins && namedOptions(options) === undefined) await requireMayRun({ ...chosen, by: file });
  const kinds = await loadKinds(environment);
  const drills = await drillsOfAll(schedule, file, kinds, chosen.environment);
  const environmentText = await readText(chosen.file, environmentLimitBytes);
  const input: EmitInput = {
    hasPrivateValues: hasPrivateValues(environmentText, drills, kinds),
    name: gameday.name,
    title: gameday.title,
    recurring: schedule.map((slot) => recurringOf(slot, gameday)),
    files: await Promise.all(
      filesOf(schedule, file).map(async (path) => ({
        path,
        text: await readText(join(dirname(file), path), sizeLimitBytes),
      })),
    ),
    gamedayFile: basename(file),
    environment: environmentText,
    version: version(),
    allowProtected: options.allowProtected,
  };
  if (options.emit !== "github") requireAbsolutePlugins(input.environment);
  const approvals = (approvalRule(environment) ? drills : []).flatMap((drill) => {
    const path = approvalOf(drill, environment, options.out);
    if (path === undefined)
      warn(
        `warning: ${drill.name} has no approval, and will be skipped; have a second person run firedrill approve, then emit again`,
      );
    return path ?? [];
  });
  const complete =
    options.emit === "github"
      ? input
      : await withApprovals(await withScripts(input, chosen.file, options), environment, approvals);
  const folder = options.to ?? `${gameday.name}-${options.emit}`;
  await write(folder, emit(complete, drills, options, file, chosen, kinds));
  if (options.emit === "kubernetes")
    for (const warning of replacedLockWarnings(environment, options.namespace)) warn(`warning: ${warning}`);
  process.stdout.write(nextStep[options.emit](folder));
  const variables = variablesIn(input.environment);
  if (variables.length > 0)
    process.stdout.write(
      `the environment file needs ${variables.join(", ")}: set each ${secretsPlace[options.emit](gameday.name)}\n`,
    );
  return exitCodes.held;
}

/** Warns of the environment's other files, without which a slot would be refused. */
async function withScripts(
  input: EmitInput,
  file: string,
  { emit: target, namespace }: EmitOptions,
): Promise<EmitInput> {
  const isCluster = target === "kubernetes";
  const text = isCluster
    ? environmentInCluster(input.environment, { namespace, image: "", account: accountName })
    : input.environment;
  const { scripts, notCopied } = await filesNamedBy(text, file);
  const folder = isCluster ? "/etc/firedrill" : `/etc/firedrill/${input.name}`;
  if (notCopied.length > 0)
    warn(
      `warning: these files are not copied; put them where the schedule runs, relative to ${folder}, or name them by absolute paths:\n${notCopied.map((one) => `  ${one}`).join("\n")}`,
    );
  return { ...input, files: [...input.files, ...scripts] };
}

/** At run time, nobody is there to read a refusal. */
function checkProtection({ name, protected: isProtected }: Environment, allowed: string | undefined): void {
  if (allowed !== undefined && allowed !== name)
    throw new ExpectedError(
      `--allow-protected names ${allowed}, but this is environment ${name}; check that you have the right environment file`,
    );
  if (isProtected && allowed === undefined)
    warn(
      `warning: environment ${name} is protected, so every drill with a fault will be refused; emit again with --allow-protected ${name}`,
    );
}

function emit(
  input: EmitInput,
  drills: readonly Scenario[],
  { emit: target, namespace, image, source }: EmitOptions,
  file: string,
  platform: { readonly file: string; readonly environment: Environment },
  kinds: Kinds,
): EmittedFile[] {
  switch (target) {
    case "systemd":
      return emitSystemd(input);
    case "github":
      return emitGithub({
        ...input,
        source: requireSource(source),
        fromMs: realClock.wall(),
        folder: inRepository(dirname(file)),
        environmentFile: relative(dirname(file), platform.file),
      });
    case "kubernetes":
      if (image === undefined)
        throw new ExpectedError(
          "specify the image that the schedule runs with --image <registry>/firedrill@sha256:…; there is no public one, so build it from deploy/Dockerfile",
        );
      return emitKubernetes({
        ...input,
        namespace,
        image,
        environment: environmentInCluster(input.environment, { namespace, image, account: accountName }),
        roles: rolesFor(
          rightsOf(drills, kinds, {
            looks: true,
            harness: true,
            environment: { ...platform.environment, enter: undefined },
          }),
        ),
        zonesHit: zonesOf(drills),
      });
  }
}

/** firedrill is not in any package registry, so anybody could publish under its name. */
function requireSource(source: string | undefined): string {
  if (source !== undefined && /^git\+(?:https|ssh):\/\/[\w.@:/~+-]+#[0-9a-f]{40}$/.test(source)) return source;
  throw new ExpectedError(
    `${source === undefined ? "specify where the workflow installs firedrill from" : `--source is "${source}"; give a repository and a full commit hash`}: --source git+https://<repository>#<commit>`,
  );
}

async function drillsOfAll(
  schedule: readonly GamedaySlot[],
  file: string,
  kinds: Kinds,
  environment: Environment,
): Promise<Scenario[]> {
  const named = (drill: string): string => namedIn(file, drill);
  const catalogue = await catalogueFor(schedule, kinds, environment);
  const all = schedule.flatMap((slot) => {
    const { draw } = slot;
    if (!draw) return drillsOf({ key: "" }, slot, [], named);
    const names =
      "tag" in draw.of
        ? catalogue.filter(({ tags }) => "tag" in draw.of && tags.includes(draw.of.tag)).map(({ drill }) => drill)
        : draw.of.drills;
    return names.map((drill) => ({ drill: named(drill), set: [] as string[], seed: 0 }));
  });
  return Promise.all(
    all.map(async ({ drill, set }) => {
      const { scenario: written } = await chooseListedDrill(drill, kinds, { set });
      if (set.length === 0 && !approvalRule(environment)) return written;
      try {
        return (await chooseListedDrill(drill, kinds, { set }, environment)).scenario;
      } catch (error) {
        if (!(error instanceof ExpectedError)) throw error;
        warn(`warning: the rights of ${written.name} are only correct if set names its namespace: ${error.message}`);
        return written;
      }
    }),
  );
}

function filesOf(schedule: readonly GamedaySlot[], file: string): string[] {
  const named = schedule.flatMap(({ drills = [], draw }) => [
    ...drills.map(({ drill }) => drill),
    ...(draw && "drills" in draw.of ? draw.of.drills : []),
  ]);
  const paths = named
    .filter((drill) => !/^[a-z][a-z0-9-]*$/.test(drill))
    .map((drill) => relative(dirname(resolve(file)), resolve(dirname(file), drill)));
  const outside = paths.find((path) => path.startsWith(".."));
  if (outside !== undefined)
    throw new ExpectedError(
      `drill ${outside} is outside the folder of ${file}, and would not be found at run time; move it into that folder`,
    );
  return [...new Set([basename(file), ...paths])];
}

/** Zones that faults name; randomly drawn ones are only known at run time. */
function zonesOf(drills: readonly Scenario[]): string[] {
  const zones = drills.flatMap(({ faults }) => faults.map(({ select }) => select?.zone));
  return [...new Set(zones.filter((zone) => typeof zone === "string"))].sort();
}

function inRepository(folder: string): string {
  const path = relative(".", folder);
  if (path.startsWith(".."))
    throw new ExpectedError(`the game day is outside the working directory; run this from the root of its repository`);
  return path;
}

async function write(folder: string, files: readonly EmittedFile[]): Promise<void> {
  const ignored = files.flatMap(({ path, isPrivate }) => (isPrivate ? `/${path}\n` : []));
  if (ignored.length > 0)
    warn(`warning: your files hold private values, so .gitignore lists their copies in ${folder}`);
  const all: readonly EmittedFile[] = [
    ...files,
    ...(ignored.length > 0 ? [{ path: ".gitignore", text: ignored.join("") }] : []),
  ];
  for (const { path, text, isExecutable, isPrivate } of all) {
    const target = join(folder, path);
    await writing(target, async () => {
      await mkdir(dirname(target), { recursive: true });
      replaceFile(target, text, { mode: (isExecutable ? 0o777 : 0o666) & (isPrivate ? 0o700 : 0o777) });
    });
  }
}

const nextStep: Readonly<Record<EmitOptions["emit"], (folder: string) => string>> = {
  kubernetes: (folder) => `written to ${folder}; review it, then run: kubectl apply -k ${quoted(folder)}\n`,
  systemd: (folder) => `written to ${folder}; review it, then run as root in that folder: sh install.sh\n`,
  github: (folder) => `written to ${folder}; review it, then put ${folder}/.github/workflows into your repository\n`,
};

const secretsPlace: typeof nextStep = {
  kubernetes: (name) => `in the Secret firedrill-${name}`,
  systemd: (name) => `in /etc/firedrill/${name}/secrets.env`,
  github: () => "as a secret of the repository, or in an earlier step of both workflows",
};
