/** Ties findings to what causes them, so that accepting one change accepts no other. */
import { hashOf } from "../../core/index.ts";
import { entryFor, isDestructive } from "../acceptance.ts";
import type { ChangeFinding, EditsOf } from "./finding.ts";
import type { Overlay } from "./overlay.ts";

export const digestOf = (value: unknown): string => hashOf(value).slice(0, 12);

/**
 * Gives each finding its actions and digest. One without causes is put down to the whole change.
 *
 * @param editsOf for findings that list only their closest causes: any deletion that bears on them counts too
 */
export function withScope(
  findings: readonly ChangeFinding[],
  { edits, disruptions, unknowns }: Overlay,
  editsOf: EditsOf = () => [],
): ChangeFinding[] {
  if (findings.length === 0) return [];
  const byAddress = Map.groupBy([...edits, ...disruptions, ...unknowns], ({ source }) => source.address);
  const scopeOf = (addresses: Iterable<string>) => {
    const parts = [...new Set(addresses)].flatMap((address) => byAddress.get(address) ?? []);
    const actions = parts.flatMap((one) =>
      "action" in one && (isDestructive(one.action) || !one.source.action) ? one.action : (one.source.action ?? []),
    );
    const digests = parts.map(({ source }) => `${source.address} ${source.digest}`);
    return { actions: [...new Set(actions)].sort(), digest: digestOf([...new Set(digests)].sort()) };
  };
  // What bears on nothing, such as a deleted dashboard, is the cause of nothing.
  const effective = edits.filter(({ services, resources }) => services.length + resources.length > 0);
  const whole = findings.some(({ causes }) => causes.length === 0) && {
    actions: scopeOf([...effective, ...disruptions, ...unknowns].map(({ source }) => source.address)).actions,
    digest: scopeOf(byAddress.keys()).digest,
  };
  return findings.map((finding) => {
    const { id, subject, service, causes } = finding;
    const deletions = editsOf(service, subject).filter(({ action }) => isDestructive(action));
    const scope =
      whole && causes.length === 0 ? whole : scopeOf([...causes, ...deletions].map(({ source }) => source.address));
    return { ...finding, ...scope, acceptAs: entryFor(id, scope) };
  });
}
