/**
 * Asks the API server whether it would refuse the objects that a change creates or updates. Nothing is stored.
 *
 * Each object is sent alone, so two may still exceed a quota together. Deletions are not sent, and conflicts between
 * field managers are not found. Policies may also treat firedrill's credentials differently from the deployment's.
 */
import { forEachConcurrently } from "../../../../core/index.ts";
import { objectAddress } from "../../../../kubernetes-model/index.ts";
import { KubernetesFailure, type KubernetesConnection } from "../../../../platform/index.ts";
import type { DryRun } from "../../overlay.ts";
import { changesBetween, type Change, type Refusal } from "../changes.ts";
import type { Manifest } from "../parse.ts";
import type { ManifestObject } from "../shapes.ts";
import { describeRefusal, prerequisiteOf, whyInconclusive } from "./failures.ts";
import { DryRunClient, NotAsked, NotServed } from "./requests.ts";

type Outcome = "accepted" | Refusal | { readonly skipped: string };

const concurrency = 8;

/**
 * An error that is not a refusal never fails the forecast: the object is listed as skipped.
 *
 * @param namespace that of manifests that name none
 */
export async function dryRunManifests(
  connection: KubernetesConnection,
  previous: readonly Manifest[],
  next: readonly Manifest[],
  namespace: string,
): Promise<{ readonly summary: DryRun; readonly refusals: readonly Refusal[] }> {
  const changes = changesBetween(previous, next, namespace, { withVersionLabels: true });
  const applied = changes.filter((change) => change.next);
  const outcomes = await askAll(new DryRunClient(connection, namespace), applied, changes);
  const answered = outcomes.filter((one) => one !== "accepted");
  const refusals = answered.filter((one) => "reason" in one);
  const skipped = outcomes.flatMap((one, index) =>
    one !== "accepted" && "skipped" in one ? [{ address: objectAddress(applied[index]!), reason: one.skipped }] : [],
  );
  return { summary: { accepted: outcomes.length - answered.length, refused: refusals.length, skipped }, refusals };
}

async function askAll(client: DryRunClient, applied: readonly Change[], changes: readonly Change[]) {
  const outcomes = new Map<Change, Outcome>();
  // Once the API server is silent, each further object would only wait for its own deadline.
  let silence: Outcome | undefined;
  const failures = await forEachConcurrently(applied, concurrency, async (change) => {
    if (silence) return void outcomes.set(change, silence);
    const object = JSON.parse(change.json!) as ManifestObject;
    try {
      await client.apply(change, object);
      outcomes.set(change, "accepted");
    } catch (error) {
      outcomes.set(change, outcomeOf(error, change, object, changes));
      if (error instanceof KubernetesFailure && error.status === 0) silence = outcomes.get(change);
    }
  });
  if (failures.length > 0) throw failures[0];
  return applied.map((change) => outcomes.get(change)!);
}

function outcomeOf(error: unknown, change: Change, object: ManifestObject, changes: readonly Change[]): Outcome {
  if (error instanceof NotAsked) return { skipped: error.message };
  const unlessStale = (said: string, refusal: Omit<Refusal, "change">): Outcome => {
    const other = prerequisiteOf(change, said, changes);
    return other === undefined ? { change, ...refusal } : { skipped: `${other} has to be applied first` };
  };
  if (error instanceof NotServed) return unlessStale("", { path: "apiVersion", reason: error.message });
  if (!(error instanceof KubernetesFailure)) throw error;
  const why = whyInconclusive(error);
  if (why !== undefined) return { skipped: why };
  // An invalid field is invalid whatever else changes, except for the schema of a custom resource.
  const isAboutFields = error.causes.some(({ field }) => field);
  return unlessStale(isAboutFields ? "" : error.said, describeRefusal(error, object));
}
