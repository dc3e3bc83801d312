import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import {
  exitCodes,
  ExpectedError,
  messageOf,
  privateFolder,
  randomSeed,
  realClock,
  replaceFile,
} from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { mostImportant, type Claim, type Forecast, type ProvingRun } from "../../runner/forecast/index.ts";
import { readOnce, runId } from "../../runner/journal/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { chooseDrill } from "../drills/drill.ts";
import { gateCommand } from "../gate/gate.ts";
import { reportOf } from "../report/judged-run.ts";
import { readEach } from "../history/read-runs.ts";
import { lookOnly } from "../plan/plan.ts";
import { visibleLines } from "../terminal/visible-lines.ts";
import type { OptionsOf } from "../options.ts";
import type { forecast } from "./command.ts";

/** The drills whose runs settle claims: no other runs are read. */
export async function provingRuns({ claims }: Pick<Forecast, "claims">, out: string): Promise<ProvingRun[]> {
  const drills = new Set(claims.map(({ proof }) => proof.drill));
  if (drills.size === 0) return [];
  const proving = await readOnce<ProvingRun>(out, "proving");
  const { runs } = await readEach(
    out,
    (name) => [...drills].some((drill) => name.includes(drill)),
    (name) =>
      proving.of(name, async (folder) => {
        const { run } = await reportOf(folder);
        return {
          run: run.run.id,
          environment: run.environment.name,
          drill: run.run.drill,
          inconclusive: run.verdict.value === "inconclusive",
          set: Object.fromEntries(
            Object.entries(run.scenario.parameters).map(([name, { value }]) => [name, String(value)]),
          ),
          slos: Object.fromEntries(run.slos.map(({ name, verdict }) => [name, verdict])),
        };
      }),
  );
  await proving.keep();
  // Their names begin with the time.
  return runs.sort((a, b) => (a.run < b.run ? 1 : -1));
}

/**
 * Runs the drills that settle the most important claims, after asking. What the environment refuses is named and left
 * out.
 *
 * @returns the exit code if it must be passed on (something is still broken, or it was interrupted); else 0
 */
export async function prove(
  { claims }: Forecast,
  environment: Environment,
  options: OptionsOf<typeof forecast>,
): Promise<number> {
  const { env, lab, out, yes, json, allowProtected } = options;
  const say = (line: string): void => void process.stderr.write(`${visibleLines(line)}\n`);
  const allowed = await withinPolicy(mostImportant(claims), environment, await loadKinds(), { allowProtected, say });
  if (allowed.length === 0) {
    say("no claims are left that a drill could test here");
    return exitCodes.held;
  }
  for (const { says } of allowed) say(`to be tested: ${says}`);
  const suite = await writeSuite(allowed, out);
  const exitCode = await gateCommand([suite], {
    ...(env === undefined ? {} : { env: [env] }),
    ...(lab === undefined ? {} : { lab: [lab] }),
    only: [],
    out,
    ...(yes ? { yes } : {}),
    ...(json ? { json } : {}),
    ...(allowProtected === undefined ? {} : { allowProtected }),
  });
  const told: readonly number[] = [exitCodes.notUndone, exitCodes.interrupted, exitCodes.badInput, exitCodes.refused];
  return told.includes(exitCode) ? exitCode : exitCodes.held;
}

async function withinPolicy(
  claims: readonly Claim[],
  environment: Environment,
  kinds: Kinds,
  { allowProtected, say }: { readonly allowProtected: string | undefined; say(line: string): void },
): Promise<Claim[]> {
  const allowed: Claim[] = [];
  for (const claim of claims) {
    const { drill, set } = claim.proof;
    const { scenario } = await chooseDrill(drill, kinds, { set: settingTexts(set) });
    const refusals = await lookOnly(
      { scenario, kinds, environment, seed: randomSeed(), allowProtected },
      async (prepared) => prepared.refusals,
    );
    if (refusals.length === 0) allowed.push(claim);
    else say(`left out: ${claim.says}: ${refusals.join("; ")}`);
  }
  return allowed;
}

/** JSON is YAML. @throws ExpectedError when it can't be written */
async function writeSuite(claims: readonly Claim[], out: string): Promise<string> {
  const path = join(out, `${runId("forecast", realClock.wall())}.yaml`);
  const suite = {
    name: "forecast",
    title: "Tests the claims of a forecast",
    drills: claims.map(({ proof: { drill, set } }, index) => ({ drill, id: `claim-${index + 1}`, set })),
  };
  try {
    await mkdir(out, privateFolder);
    replaceFile(path, `${JSON.stringify(suite, null, 2)}\n`);
  } catch (error) {
    throw new ExpectedError(
      `${path} could not be written: ${messageOf(error)}; specify where to keep runs with --out`,
      undefined,
      { cause: error },
    );
  }
  return path;
}
