/** The runs that take a zone away. Each drill is written when its turn comes, as earlier runs move the replicas. */
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { planZoneRun, zoneRunId, type SurveyCells, type SurveyPlan } from "../../runner/campaigns/index.ts";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import { withSecretsAsParameters } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import type { World } from "../../runner/platform/index.ts";
import { suiteOf } from "../../scenarios/suite.ts";
import type { Platforms } from "../campaign/host.ts";
import { drillLoader, type LoadedDrill } from "../gate/suite.ts";
import { saveRecord } from "../terminal/output-file.ts";

interface ZoneRuns {
  readonly plan: SurveyPlan;
  readonly world: World;
  readonly platforms: Platforms;
  readonly cells: SurveyCells;
  readonly folder: string;
  readonly includeOutages: boolean | undefined;
  readonly signal: AbortSignal;
}

export async function* zoneRuns(input: ZoneRuns): AsyncGenerator<LoadedDrill> {
  const { plan, world, platforms, cells, folder, includeOutages, signal } = input;
  for (const zone of plan.zoneOutage?.zones ?? []) {
    const run = await planZoneRun(zone, plan, world, { clock: realClock, signal, includeOutages }).catch(
      (error: unknown) => {
        if (signal.aborted || !(error instanceof ExpectedError)) throw error;
        return void cells.zones.fail(zone, error.message);
      },
    );
    if (run) cells.zones.begin(zone, run.leftOut, run.drill?.owners);
    if (!run?.drill) continue;
    const path = join(folder, `zone-outage-${encodeURIComponent(zone)}.yaml`);
    const { drill, set } = withSecretsAsParameters(parse(run.drill.text) as object, await loadKinds());
    saveRecord(path, stringify(drill, { aliasDuplicateObjects: false }));
    const suite = suiteOf([path]);
    const load = await drillLoader(
      { suite, file: undefined },
      new Map([[undefined, () => loadKinds()]]),
      undefined,
      platforms,
    );
    yield load({ ...suite.drills[0]!, id: zoneRunId(zone), set });
  }
}
