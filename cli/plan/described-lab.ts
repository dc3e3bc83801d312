import { realClock } from "../../runner/core/index.ts";
import { environmentSchema, type Environment } from "../../runner/environment/index.ts";
import { prepareFault, type FaultHost, type Kinds } from "../../runner/kinds/index.ts";
import { prepare, type Prepared } from "../../runner/planning/index.ts";
import { askAws, connectDescribed, withGroups, type SkippedCheck } from "../../runner/platform/index.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { labFor } from "../platform/own-lab.ts";
import { mask } from "../terminal/output.ts";
import { version } from "../version.js";

const always =
  "no lab is running, so probes and permissions were not checked; ids, addresses, the etcd leader and where pods run will differ in a real one";

/** Plans and checks a drill for the lab that it needs, without starting that lab. */
export async function prepareForLab(
  scenario: Scenario,
  kinds: Kinds,
  seed: number,
): Promise<{ environment: Environment; prepared: Prepared }> {
  const { describeLab } = await import("../../lab/index.ts");
  const lab = await describeLab(labFor(scenario, kinds));
  try {
    const environment = environmentSchema.parse(lab.environment);
    const skipped: SkippedCheck[] = [];
    const options = { version: version(), clock: realClock, mask };
    const { world, inventory } = await connectDescribed(environment, lab, options, (check) => skipped.push(check));
    const aws = withGroups(await askAws(world), inventory);
    const identity = { ...aws, etcdClusterId: inventory.etcd?.clusterId, clusterUid: inventory.kubernetes?.uid };
    const untried = new Set([always]);
    const prepared = await prepare({
      scenario,
      world,
      kinds: withoutSkippedChecks(scenario, kinds, skipped, untried),
      seed,
      clock: realClock,
      approval: "later",
      described: { identity, inventory },
    });
    await world.close();
    return { environment, prepared: { ...prepared, untried: [...untried, ...(prepared.untried ?? [])] } };
  } finally {
    lab.close();
  }
}

/**
 * Draws no conclusions from skipped checks, and adds them to `untried`.
 * @param skipped fills up during planning
 */
function withoutSkippedChecks(
  { faults, respond = [] }: Scenario,
  kinds: Kinds,
  skipped: SkippedCheck[],
  untried: Set<string>,
): Kinds {
  const wrapped = [...faults, ...respond].map(({ kind: name }): [string, Kinds["faults"][string]] => {
    const kind = kinds.faults[name]!;
    const plan: FaultHost["plan"] = async (spec, context) => {
      const planned = await prepareFault(kind, spec, context);
      const checks = skipped.splice(0);
      if (checks.length === 0) return planned;
      untried.add(`for ${spec.id} (${name}): ${[...new Set(checks.map(({ what }) => what))].join("; ")}`);
      const { unobservable: _, verifiedBy: _by, ...rest } = planned;
      return checks.some(({ causesObjections }) => causesObjections) ? { ...rest, objections: [] } : rest;
    };
    return [name, { ...kind, host: { ...kind.host, plan } }];
  });
  return {
    ...kinds,
    faults: Object.create(
      kinds.faults,
      Object.getOwnPropertyDescriptors(Object.fromEntries(wrapped)),
    ) as Kinds["faults"],
  };
}
