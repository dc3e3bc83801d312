import type { Scenario } from "../../../scenarios/schema.ts";
import type { Kinds } from "../../../runner/kinds/index.ts";
import { sampleScenario } from "../sample-scenario.ts";

/** Drills that together use the example of every fault and probe. */
export function everyKind({ faults, probes }: Kinds): Scenario[] {
  const withExample = (kinds: Kinds["faults"] | Kinds["probes"]): object[] =>
    Object.entries(kinds).map(([kind, { example }]) => ({ id: kind, kind, ...example }));
  return [
    sampleScenario({
      faults: withExample(faults) as never,
      probes: Object.fromEntries(withExample(probes).map((probe) => [(probe as { id: string }).id, probe])) as never,
    }),
  ];
}

/** A drill of these faults, without probes. */
export function drillOf(...faults: readonly object[]): Scenario {
  return sampleScenario({ faults: faults.map((fault, index) => ({ id: `f${index}`, ...fault })) as never, probes: {} });
}
