import type { Draft } from "../draft.ts";
import { checkAutoscalers, checkStores, checkUses } from "./needs.ts";
import { checkPolicies } from "./policies.ts";
import { checkRights } from "./rights.ts";
import { checkRoutes } from "./routes.ts";
import { checkServices } from "./traffic.ts";

/** Records the links that a change breaks, whichever of their ends it touches. One that was broken before doesn't count. */
export function checkLinks(draft: Draft): void {
  for (const [address, change] of draft.links.changes) {
    const { malformed } = draft.links.after.objects.get(address) ?? {};
    if (malformed !== undefined)
      draft.notesOn(change).unknown("not-understood", [malformed], "it is missing or has the wrong type");
  }
  for (const check of [
    checkServices,
    checkRoutes,
    checkStores,
    checkUses,
    checkAutoscalers,
    checkPolicies,
    checkRights,
  ])
    check(draft);
}
