import type { Scenario } from "../../../scenarios/schema.ts";
import type { Kinds, TrafficDemand } from "../../kinds/index.ts";
import { hostsOfRequest } from "../../platform/index.ts";
import { partsOf } from "./load-parts.ts";

/** Everything a drill would send, listed per probe and per load. */
export function demandsOf({ probes, load = {} }: Pick<Scenario, "probes" | "load">, kinds: Kinds): TrafficDemand[] {
  const ofProbes = Object.entries(probes).flatMap(([name, spec]) => {
    const traffic = kinds.probes[spec.kind]?.traffic?.(spec);
    return traffic ? [{ who: `probe ${name}`, ...traffic }] : [];
  });
  const ofLoads = Object.entries(load).map(([name, one]) => {
    const parts = partsOf(name, one);
    return {
      who: `load ${name}`,
      hosts: [
        ...new Set([
          ...parts.flatMap(({ spec }) => hostsOfRequest(spec)),
          ...parts.flatMap(({ copy }) => (copy ? hostsOfRequest(copy) : [])),
        ]),
      ],
      perSecond: one.rate + parts.reduce((sum, { copy, perSecond }) => sum + (copy ? perSecond : 0), 0),
    };
  });
  return [...ofProbes, ...ofLoads];
}
