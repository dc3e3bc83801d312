import { runsOnce } from "../../scenarios/once.ts";
import { uptimeSlos, type Scenario, type Slo } from "../../scenarios/schema.ts";
import { definitionOf } from "../../scenarios/slo-forms.ts";
import { breaksNothing } from "../core/index.ts";
import { wallsOf, type Environment } from "../environment/index.ts";

/**
 * The SLOs whose loss ends the faults at once. In a protected environment, those are all that can be certainly lost
 * while the faults are in force, whatever the drill says.
 */
export function earlyUndoSlos(scenario: Scenario, environment: Environment): Slo[] {
  if (!environment.protected || breaksNothing(scenario)) return scenario.undoEarly ? uptimeSlos(scenario) : [];
  return [...scenario.slos, ...wallsOf(environment).slos].filter((slo) => {
    const { needs, detects } = definitionOf(slo);
    // Whether data is lost or inconsistent is only known once it has been read back, after the faults.
    const isKnownLater = (needs !== undefined && detects !== undefined) || runsOnce(scenario.probes[slo.probe]);
    return !isKnownLater && slo.during !== "recovery" && slo.outageUntilUndo !== "expected";
  });
}
