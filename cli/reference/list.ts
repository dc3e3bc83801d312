import { tableLines } from "../../reports/words/columns.ts";
import { exitCodes, ExpectedError, type ExitCode } from "../../runner/core/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { catalogue, findDrill } from "../../scenarios/find.ts";
import { isMapping, readYaml } from "../../scenarios/yaml-tree.ts";
import { kindsIn } from "../drills/known-kinds.ts";
import { platformWords } from "../terminal/arguments.ts";
import { printJson, terminalColumns, visibleLines, warn } from "../terminal/output.ts";
import { usualEnvironmentFile, type OptionsOf } from "../options.ts";
import type { list } from "./command.ts";
import { fittingText } from "./fitting-text.ts";

type Listable = "faults" | "probes" | "drills";
type ListOptions = OptionsOf<typeof list>;

export async function listCommand(
  what: Listable,
  { json = false, fits = false, ...platform }: ListOptions,
): Promise<ExitCode> {
  if (fits) return listFitting(what, json, platform);
  if (platform.env !== undefined && what === "drills")
    throw new ExpectedError("--env needs --fits, except for firedrill list probes and firedrill list faults");
  const found =
    what === "drills"
      ? await drills()
      : Object.entries((await knownKinds(platform.env))[what]).map(([name, { summary }]) => ({ name, summary }));
  if (json) printJson(found);
  else process.stdout.write(listText(found, terminalColumns(process.stdout)));
  return exitCodes.held;
}

/** A default environment that is broken or not trusted doesn't hide the built-in kinds. */
async function knownKinds(env: string | undefined): Promise<Kinds> {
  try {
    return await kindsIn({ env });
  } catch (error) {
    if (env !== undefined || !(error instanceof Error && "exitCode" in error)) throw error;
    warn(`plugins are left out: ${error.message}`);
    return loadKinds();
  }
}

async function listFitting(
  what: Listable,
  json: boolean,
  platform: Pick<ListOptions, "env" | "lab">,
): Promise<ExitCode> {
  if (what !== "drills") throw new ExpectedError("--fits only applies to drills: firedrill list drills --fits");
  // The plain lists load nothing that reaches a platform.
  const { requireEnvironment } = await import("../platform/environment-file.ts");
  const { fittingDrills } = await import("../drills/fitting-drills.ts");
  const { withHowToGrant } = await import("../platform/granting.ts");
  const chosen = await requireEnvironment(platform, "to check the drills against");
  const all = await fittingDrills(chosen.environment).catch((error: unknown) =>
    withHowToGrant(error, chosen.environment),
  );
  const words = platform.env === usualEnvironmentFile ? [] : platformWords(platform);
  if (json) printJson(all);
  else
    process.stdout.write(
      visibleLines(fittingText(all, chosen.environment.name, words, terminalColumns(process.stdout))),
    );
  return exitCodes.held;
}

interface Listed {
  readonly name: string;
  readonly summary: string;
}

export function listText(found: readonly Listed[], columns: number | undefined): string {
  return tableLines({ rows: found.map(({ name, summary }) => [name, summary]) }, columns)
    .flat()
    .map((line) => `${line}\n`)
    .join("");
}

/** Titles only, so the kinds need not be loaded. */
async function drills(): Promise<Listed[]> {
  const names = await catalogue();
  return Promise.all(
    names.map(async (name) => {
      const { value } = readYaml((await findDrill(name)).text);
      return { name, summary: isMapping(value) ? String(value["title"]) : "" };
    }),
  );
}
