import type { ServiceForecast } from "./forecast.ts";
import type { Proof, Risk } from "./risk.ts";
import { proofOf } from "./risks/workloads.ts";
import type { Service } from "./services.ts";
import type { Snapshot } from "./snapshot.ts";

export interface Claim {
  /** Its risk's id, if it has one. */
  readonly id: string;
  readonly says: string;
  readonly proof: Proof & { readonly slo: string };
  /** The verdict of that SLO if the claim is right. */
  readonly expects: "broken" | "held";
  /** The result of the newest run that settled it, if any. */
  readonly proven?: { readonly as: "confirmed" | "refuted"; readonly run: string };
}

/**
 * The testable claims: each risk that a drill can demonstrate, and for services that should survive a zone loss, that
 * they do.
 */
export function claimsOf(
  snapshot: Snapshot,
  services: readonly { readonly service: Service; readonly forecast: ServiceForecast }[],
  risks: readonly Risk[],
): Claim[] {
  const falls = risks.flatMap(({ id, says, proof }): Claim[] =>
    proof?.slo === undefined ? [] : [{ id, says, proof: { ...proof, slo: proof.slo }, expects: "broken" }],
  );
  const fallen = new Set(
    risks.flatMap(({ service, takesDown }) => (takesDown && service !== undefined ? [service] : [])),
  );
  const stands = services
    .filter(({ service: { kind } }) => kind === "workload")
    .flatMap(({ service, forecast: { id, name, zones } }): Claim[] => {
      const [worst] = zones.filter(({ state }) => state === "weaker").sort((a, b) => a.left - b.left);
      const zone = worst?.things[0]?.name;
      const { proof } = zone === undefined || fallen.has(id) ? {} : proofOf(service, zone, snapshot);
      return proof?.slo === undefined
        ? []
        : [
            {
              id: `survives ${id}`,
              says: `${name} survives losing its pods in ${zone}`,
              proof: { ...proof, slo: proof.slo },
              expects: "held",
            },
          ];
    });
  return [...falls, ...stands];
}

/** A finished run, reduced to what can settle a claim. */
export interface ProvingRun {
  readonly run: string;
  readonly environment: string;
  readonly drill: string;
  readonly set: Readonly<Record<string, string>>;
  readonly slos: Readonly<Record<string, "held" | "broken" | "inconclusive">>;
  /** The run as a whole was inconclusive, so none of its SLOs counts as held. */
  readonly inconclusive: boolean;
}

/**
 * Marks each claim with what a run has shown; `runs` are newest first. A run confirms that a service goes down in
 * whichever zone it was in then, since the killed pods may have come back in another.
 */
export function settle(claims: readonly Claim[], runs: readonly ProvingRun[], environment: string): Claim[] {
  return claims.map((claim) => {
    const { drill, set, slo } = claim.proof;
    const own = runs.filter((run) => run.environment === environment && run.drill === drill);
    const decisive = own.find((run) => {
      const { zone, ...rest } = set;
      if (!Object.entries(rest).every(([name, value]) => run.set[name] === value)) return false;
      if (run.slos[slo] === "broken" && claim.expects === "broken") return true;
      // Surviving the loss of another zone says nothing about this one.
      return (
        run.set["zone"] === zone && (run.slos[slo] === "broken" || (run.slos[slo] === "held" && !run.inconclusive))
      );
    });
    return decisive
      ? { ...claim, proven: { as: decisive.slos[slo] === claim.expects ? "confirmed" : "refuted", run: decisive.run } }
      : claim;
  });
}

/** How many drills one proof runs, for claims that something goes down and claims that it survives. */
const most = { broken: 4, held: 2 } as const;

/** The most important claims that are not settled yet. */
export function mostImportant(claims: readonly Claim[]): Claim[] {
  const open = claims.filter(({ proven }) => proven === undefined);
  return (["broken", "held"] as const).flatMap((expected) =>
    open.filter(({ expects }) => expects === expected).slice(0, most[expected]),
  );
}
