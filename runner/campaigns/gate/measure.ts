import { asTracked, type Scenario } from "../../../scenarios/schema.ts";
import { hashOf } from "../../core/index.ts";

/**
 * A fingerprint of how a drill measures: what it breaks, what it watches and how often, and what each SLO is about, but
 * not what it allows, nor any words. Times of two runs with the same one can be compared.
 *
 * @returns twelve hexadecimal digits
 */
export function measureOf({ probes, load, baseline, faults, respond = [], slos, recovery }: Scenario): string {
  const what = slos.map(asTracked).map(({ name, probe, from, during, latency }) => ({
    name,
    probe,
    from,
    during,
    parts: latency && Object.keys(latency).sort(),
  }));
  const measured = {
    probes,
    load,
    baseline: baseline.for,
    faults,
    ...(respond.length > 0 && { respond }),
    slos: what,
    stableFor: recovery.stableFor,
  };
  return fingerprintOf(measured);
}

/** Stored baselines and runs have `connection: keep-alive` where today's default is `mixed`; both count as the same. */
export function fingerprintOf(parts: object): string {
  const text = JSON.stringify(parts, (key, value) =>
    key === "connection" && value === "mixed" ? "keep-alive" : value,
  );
  return hashOf(JSON.parse(text), 12);
}
