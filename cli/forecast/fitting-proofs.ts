import { ExpectedError } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import type { Risk } from "../../runner/forecast/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { settingTexts } from "../../scenarios/values.ts";
import { chooseDrill } from "../drills/drill.ts";
import { canRun } from "../drills/drills-for.ts";
import { fitsHere } from "../drills/fitting-drills.ts";

/** The risks, without the drills that this platform can't run: suggesting those would only waste time. */
export async function withFittingProofs(risks: readonly Risk[], environment: Environment): Promise<Risk[]> {
  const kinds = await loadKinds();
  const proofs = new Map(risks.flatMap(({ proof }) => (proof ? [[keyOf(proof), proof] as const] : [])));
  const loaded = await Promise.all(
    [...proofs].map(async ([key, proof]) => ({
      key,
      proof,
      scenario: (await chooseDrill(proof.drill, kinds, { set: settingTexts(proof.set) })).scenario,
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
