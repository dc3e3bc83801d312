import { listedInProse } from "../../runner/core/counts.ts";
import type { RunFacts } from "../../runner/judging/index.ts";

/** Who led etcd, or held a role, over time. */
export interface HolderLane {
  readonly name: string;
  readonly detail: string;
  readonly segments: readonly {
    readonly fromMs: number;
    readonly toMs: number;
    readonly holders: readonly string[];
    readonly isUnknown?: boolean;
    /** On its block. */
    readonly short: string;
    /** In its tooltip, and at the crosshair. */
    readonly text: string;
  }[];
}

export function holderLanes({ leader: terms, roles = [] }: Pick<RunFacts, "leader" | "roles">): HolderLane[] {
  const ofEtcd: HolderLane = {
    name: roles.length > 0 ? "etcd leader" : "leader",
    detail: "and its term",
    segments: terms.map(({ leader, term, ...span }) => ({
      ...span,
      holders: leader === null ? [] : [leader],
      short: leader === null ? "none" : `${leader} · ${term}`,
      text: leader === null ? `none (term ${term})` : `${leader}, term ${term}`,
    })),
  };
  const ofRoles = roles.map(({ role, segments }): HolderLane => ({
    name: role,
    detail: "its holder",
    segments: segments.map(({ holders, silent, ...span }) => {
      const isUnknown = holders.length === 0 && silent.length > 0;
      const who = holders.length > 0 ? listedInProse(holders) : isUnknown ? "unknown" : "none";
      const text = silent.length === 0 ? who : `${who} (no answer from ${listedInProse(silent)})`;
      return { ...span, holders, isUnknown, short: text, text };
    }),
  }));
  return [...ofRoles, ofEtcd].filter(({ segments }) => segments.length > 0);
}
