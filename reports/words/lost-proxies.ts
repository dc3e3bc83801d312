import { listedInProse } from "../../runner/core/counts.ts";
import type { NoteFact } from "../../runner/judging/index.ts";
import { commandLines } from "../../runner/core/command-lines.ts";

/** Which pods came back without their mesh's proxy, and what became of them. */
export function lostProxiesInWords({ pods, byHand }: Extract<NoteFact, { code: "no-proxy" }>): string {
  const names = listedInProse(pods.map(({ name, namespace }) => `${name} in ${namespace}`));
  const [noun, its, it, is] = pods.length === 1 ? ["pod", "its", "it", "is"] : ["pods", "their", "them", "are"];
  const lost = `${noun} ${names} came back without ${its} proxy`;
  if (byHand !== undefined)
    return `${lost}, and ${is} still running outside the mesh; replace ${it} once the mesh works again:${commandLines(...byHand.split("\n"))}`;
  const evicted = pods.filter(({ isEvicted }) => isEvicted).length;
  const replaced = `; firedrill has replaced ${evicted === pods.length ? it : `${evicted} of them`}`;
  return `${lost} while the injector was down, as its webhook has failurePolicy Ignore${evicted > 0 ? replaced : ""}`;
}
