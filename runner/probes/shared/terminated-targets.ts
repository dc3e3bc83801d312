import type { Answer, Target } from "../../core/index.ts";
import type { HitTarget } from "../../kinds/index.ts";

/**
 * The answer without what the faults have killed. While a kill call is in flight, its target may be healthy or gone, so
 * an answer that depends on it is unknown.
 *
 * @param judge the answer without these targets; fewer targets never make it worse
 */
export function withoutKilled(hit: readonly HitTarget[], judge: (killed: readonly Target[]) => Answer): Answer {
  const killed = hit.filter(({ survives }) => !survives);
  const answer = judge(killed);
  const sure = killed.filter(({ isUnsure }) => !isUnsure);
  if (answer.value !== "bad" || sure.length === killed.length) return answer;
  return judge(sure).value === "bad" ? answer : { value: "unknown", why: "a fault is being injected" };
}
