import { listedInProse } from "../../runner/core/counts.ts";
import type { NoteFact } from "../../runner/judging/index.ts";
import { commandLines } from "../../runner/core/command-lines.ts";

type Fact = Extract<NoteFact, { code: "no-proxy" }>;

function grammarOf(pods: Fact["pods"]) {
  const names = listedInProse(pods.map(({ name, namespace }) => `${name} in ${namespace}`));
  return pods.length === 1
    ? { subject: `pod ${names}`, its: "its", it: "it", is: "is", has: "has" }
    : { subject: `pods ${names}`, its: "their", it: "them", is: "are", has: "have" };
}

/** Which pods started without their mesh's proxy, and what became of them. */
export function lostProxiesInWords({ pods: all, byHand }: Fact): string {
  const why = "while the injector was down (the injector's webhook has failurePolicy Ignore)";
  const pods = all.filter(({ hasEnded }) => !hasEnded);
  const ended = grammarOf(all.filter(({ hasEnded }) => hasEnded));
  const ran = `${ended.subject} ran without ${ended.its} proxy`;
  if (pods.length === 0) return `${ran} ${why}`;
  const { subject, its, it, is } = grammarOf(pods);
  const lost = `${subject} came back without ${its} proxy`;
  if (byHand !== undefined)
    return `${lost}, and ${is} still running outside the mesh; replace ${it} once the mesh works again:${commandLines(...byHand.split("\n"))}`;
  const evicted = pods.filter(({ isEvicted }) => isEvicted).length;
  return [
    `${lost} ${why}`,
    ...(evicted > 0 ? [`firedrill has replaced ${evicted === pods.length ? it : `${evicted} of them`}`] : []),
    ...(pods.length < all.length ? [`${ran} too, and ${ended.has} ended`] : []),
  ].join("; ");
}
