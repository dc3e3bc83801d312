import { exitCodes, ExpectedError, type ExitCode } from "../../runner/core/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { catalogue, findDrill } from "../../scenarios/find.ts";
import { nearest, suggestOne } from "../../scenarios/nearest.ts";
import { quoted } from "../../scenarios/shell.ts";
import { environmentWithPlugins } from "../drills/known-kinds.ts";
import { catalogueEntries, search } from "./catalogue.ts";
import { explanationsOf } from "./explanation.ts";
import type { SchemaKind } from "./command.ts";

/** Wider lines are hard to read, however wide the terminal is. */
const widestColumns = 100;

export async function explainCommand(
  name: string,
  files: readonly SchemaKind[],
  schema = false,
  env?: string,
): Promise<ExitCode> {
  const columns = Math.min(process.stdout.columns ?? 80, widestColumns);
  const file = files.find((one) => one === name);
  if (file) {
    const { explainFile, schemaText } = await import("./schema.ts");
    process.stdout.write(await (schema ? schemaText(file, env) : explainFile(file, columns)));
    return exitCodes.held;
  }
  if (schema) throw new ExpectedError(`there is no JSON Schema of "${name}"; ${suggestOne(name, files)}`);
  const drills = await catalogue();
  const isDrill = drills.includes(name) || /\/|\.(ya?ml|json)$/.test(name);
  const owner = isDrill ? undefined : files.find((one) => name.startsWith(`${one}.`));
  if (owner) {
    const { explainKey } = await import("./schema.ts");
    process.stdout.write(await explainKey(owner, name.slice(owner.length + 1), columns));
    return exitCodes.held;
  }
  const builtIn = await loadKinds();
  const isBuiltIn = name in builtIn.faults || name in builtIn.probes;
  const environment = isBuiltIn || (isDrill && env === undefined) ? undefined : await environmentWithPlugins({ env });
  const kinds = await loadKinds(environment);
  // A kind comes last, so that the output ends with its example.
  const pages = [
    ...(isDrill
      ? [await (await import("./drill-explanation.ts")).explainDrill(await findDrill(name), kinds, columns)]
      : []),
    ...explanationsOf(kinds, name, columns, environment),
  ];
  if (pages.length === 0) {
    const near = nearest(name, [...Object.keys(kinds.faults), ...Object.keys(kinds.probes), ...files, ...drills]);
    const all = `see firedrill list faults, firedrill list probes and firedrill list drills, or name a kind of file: ${files.join(", ")}; to search the manual, run firedrill help ${quoted(name)}`;
    const hasMatches = near === undefined && search(await catalogueEntries(), name).length > 0;
    const matches = hasMatches ? `\nDrills that match it: firedrill list drills ${quoted(name)}` : "";
    throw new ExpectedError(
      `there is no fault, probe or drill "${name}"; ${near === undefined ? all : `did you mean ${near}?`}${matches}`,
    );
  }
  process.stdout.write(pages.join("\n"));
  return exitCodes.held;
}
