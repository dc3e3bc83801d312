import { randomUUID } from "node:crypto";
import type { Clock } from "../../core/index.ts";
import { done, presentAct, type Change } from "../changes.ts";
import { inFewWords, KubernetesFailure, type KubernetesCall } from "./failure.ts";

/** The header that carries a call's audit log id, in both directions. */
export const auditHeader = "Audit-ID";

/** A call's id in the audit log: ours, which the API server adopts unless something in between replaced it. */
export interface AuditId {
  id: string;
}

/** The parts of a request that decide whether it changes something. */
interface MaybeChange extends KubernetesCall {
  readonly method?: string;
  readonly query?: Readonly<Record<string, unknown>>;
  readonly isProbing?: true;
}

/** Reviews are queries with a body, and dry runs store nothing. */
export function isChange({ method = "GET", resource, query, isProbing }: MaybeChange): boolean {
  return method !== "GET" && !/^selfsubject\w*reviews$/.test(resource) && query?.["dryRun"] === undefined && !isProbing;
}

/**
 * Makes a mutating call with its own audit id, and reports the outcome.
 *
 * @param make makes the call; replaces the id if the response names a different one
 */
export async function toldOf<T>(
  { verb, resource, namespace, name }: KubernetesCall,
  { clock, changed }: { readonly clock: Clock; changed(change: Change): void },
  make: (audit: AuditId) => Promise<T>,
): Promise<T> {
  const audit: AuditId = { id: randomUUID() };
  const sentMs = clock.now();
  const tell = (outcome: string): void => {
    const target = [namespace, name].filter((part) => part !== undefined).join("/");
    changed({
      service: "kubernetes",
      action: `${verb} ${resource}`,
      target,
      requestId: audit.id,
      outcome,
      sentMs,
      endedMs: clock.now(),
      act: presentAct(),
    });
  };
  try {
    const answer = await make(audit);
    tell(done);
    return answer;
  } catch (error) {
    const wasAnswered = error instanceof KubernetesFailure && error.status > 0;
    tell(wasAnswered ? inFewWords(error) : "no answer");
    throw error;
  }
}
