import type { PlannedFault, Target } from "../core/index.ts";

/**
 * The worst-case targets: all of them or, if another tool draws them, as many as can be drawn together. Earlier ones
 * are preferred where possible.
 */
export function largestDraw({ targets, draws }: Pick<PlannedFault, "targets" | "draws">): readonly Target[] {
  if (!draws) return targets;
  const drawn = draws.map(() => new Set<string>());
  // A target may be in several draws: it makes room if another draw can take it.
  const place = (id: string, tried: Set<number>): boolean =>
    draws.some(({ of, most }, index) => {
      if (tried.has(index) || !of.includes(id)) return false;
      tried.add(index);
      const own = drawn[index]!;
      if (own.size >= most) {
        const moved = [...own].find((other) => place(other, tried));
        if (moved === undefined) return false;
        own.delete(moved);
      }
      own.add(id);
      return true;
    });
  return targets.filter(({ id }) => place(id, new Set()));
}
