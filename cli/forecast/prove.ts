import { mkdir } from "node:fs/promises";
import { join } from "node:path";
import {
  exitCodes,
  ExpectedError,
  privateFolder,
  randomSeed,
  realClock,
  refusalText,
} from "../../runner/core/index.ts";
import { withCampaign } from "../../runner/campaigns/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { mostImportant, type Claim, type Forecast, type ProvingRun, type Risk } from "../../runner/forecast/index.ts";
import { readOnce, runId } from "../../runner/journal/index.ts";
import { loadKinds, type Kinds } from "../../runner/kinds/index.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { chooseDrill } from "../drills/drill.ts";
import { canRun, fitsHere } from "../drills/fitting-drills.ts";
import { gateCommand } from "../gate/gate.ts";
import { listFolders, mayPass, readEach } from "../results/read-runs.ts";
import type { OptionsOf } from "../options.ts";
import { lookOnly } from "../plan/plan.ts";
import { reportOf } from "../results/judged-run.ts";
import { warn, writing } from "../terminal/output.ts";
import type { forecast } from "./command.ts";
import { campaignHost } from "../campaign/host.ts";
import { interruptSignal } from "../terminal/processes.ts";
import { saveRecord } from "../terminal/output-file.ts";

/** Reads only the runs of drills that settle claims. */
export async function provingRuns({ claims }: Pick<Forecast, "claims">, out: string): Promise<ProvingRun[]> {
  const drills = new Set(claims.map(({ proof }) => proof.drill));
  if (drills.size === 0) return [];
  const proving = await readOnce<ProvingRun>(out, "proving");
  const { runs } = await readEach(
    await listFolders(out),
    (name) => [...drills].some((drill) => mayPass({ drill })(name)),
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
 * Runs the drills that settle the most important claims, after asking, and skips those that the environment refuses.
 * Returns 0 unless something is still broken or it was interrupted.
 */
export async function prove(
  { claims }: Forecast,
  environment: Environment,
  options: OptionsOf<typeof forecast>,
): Promise<number> {
  const id = runId("forecast", realClock.wall());
  const interrupt = interruptSignal("firedrill exits once nothing is left to undo");
  const { out } = options;
  // It only holds the lock: its gate starts the runs.
  const platforms = new Map([[null, { environment, flags: [] }]]);
  const host = campaignHost({ kind: "forecast", id, folder: out, out, platforms });
  return withCampaign(host, { interrupt }, ({ signal }) => proveClaims(claims, environment, options, signal));
}

async function proveClaims(
  claims: Forecast["claims"],
  environment: Environment,
  options: OptionsOf<typeof forecast>,
  stop: AbortSignal,
): Promise<number> {
  const { env, lab, out, yes, json, allowProtected } = options;
  const allowed = await withinPolicy(mostImportant(claims), environment, await loadKinds(), allowProtected, stop);
  if (allowed.length === 0) {
    warn("no claims are left that a drill could test here");
    return exitCodes.held;
  }
  for (const { says } of allowed) warn(`to be tested: ${says}`);
  const suite = await writeSuite(allowed, out);
  const exitCode = await gateCommand([suite], {
    env: env === undefined ? [] : [env],
    lab: lab === undefined ? [] : [lab],
    only: [],
    out,
    yes,
    json,
    allowProtected,
  });
  const told: readonly number[] = [exitCodes.notUndone, exitCodes.interrupted, exitCodes.badInput, exitCodes.refused];
  return told.includes(exitCode) ? exitCode : exitCodes.held;
}

async function withinPolicy(
  claims: readonly Claim[],
  environment: Environment,
  kinds: Kinds,
  allowProtected: string | undefined,
  stop: AbortSignal,
): Promise<Claim[]> {
  const allowed: Claim[] = [];
  for (const claim of claims) {
    stop.throwIfAborted();
    const { drill, set } = claim.proof;
    const { scenario } = await chooseDrill(drill, kinds, { set: settingTexts(set), variantFor: environment });
    const refusals = await lookOnly(
      { scenario, kinds, environment, seed: randomSeed(), allowProtected },
      async (prepared) => prepared.refusals.map(refusalText),
    );
    if (refusals.length === 0) allowed.push(claim);
    else warn(`left out: ${claim.says}: ${refusals.join("; ")}`);
  }
  return allowed;
}

/** JSON is valid YAML. */
async function writeSuite(claims: readonly Claim[], out: string): Promise<string> {
  const path = join(out, `${runId("forecast", realClock.wall())}.yaml`);
  const suite = {
    name: "forecast",
    title: "Tests the claims of a forecast",
    drills: claims.map(({ proof: { drill, set } }, index) => ({ drill, id: `claim-${index + 1}`, set })),
  };
  const write = async (): Promise<void> => {
    await mkdir(out, privateFolder);
    saveRecord(path, `${JSON.stringify(suite, null, 2)}\n`);
  };
  await writing(path, write, "; specify where to keep runs with --out");
  return path;
}

/** Drops the suggested drills that this platform can't run. */
export async function withFittingProofs(risks: readonly Risk[], environment: Environment): Promise<Risk[]> {
  const kinds = await loadKinds();
  const proofs = new Map(risks.flatMap(({ proof }) => (proof ? [[keyOf(proof), proof] as const] : [])));
  const loaded = await Promise.all(
    [...proofs].map(async ([key, proof]) => ({
      key,
      proof,
      scenario: (await chooseDrill(proof.drill, kinds, { set: settingTexts(proof.set), variantFor: environment }))
        .scenario,
    })),
  );
  const possible = loaded.filter(({ scenario }) => canRun(scenario, environment, kinds));
  // Drills with settings were made for this platform.
  const doubtful = possible.filter(({ proof }) => Object.keys(proof.set).length === 0).map(({ scenario }) => scenario);
  const fits =
    doubtful.length === 0
      ? []
      : await fitsHere(doubtful, environment, kinds).catch((error: unknown) => {
          // A forecast is made of what can be read, and drills need more than that.
          if (error instanceof ExpectedError) return doubtful.map((scenario) => ({ scenario, reason: error.message }));
          throw error;
        });
  const unfit = fits.flatMap(({ scenario, reason }) => (reason === undefined ? [] : [scenario]));
  const fitting = new Set(possible.flatMap(({ key, scenario }) => (unfit.includes(scenario) ? [] : [key])));
  return risks.map(({ proof, ...risk }) => (proof && fitting.has(keyOf(proof)) ? { ...risk, proof } : risk));
}

function keyOf({ drill, set }: NonNullable<Risk["proof"]>): string {
  return JSON.stringify([drill, set]);
}
