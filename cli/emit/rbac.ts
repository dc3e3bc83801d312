import { addHarnessRules, rolesFor, RuleSet, type Role } from "../../runner/planning/index.ts";

/**
 * What the harness needs besides what its drills do, where the environment file names nothing else: in its own
 * namespace the lock, the watchdog's Job, and the undo records that the two share; in the cluster its nodes, to find
 * out where it runs.
 */
export function ownRights(name: string, namespace: string, labels: Readonly<Record<string, string>>): Role[] {
  const rules = new RuleSet();
  addHarnessRules(rules, { lock: { lease: { namespace } }, watchdog: { job: { namespace } } });
  return rolesFor({ rbac: rules.all() }).map((role) => ({ ...role, metadata: { ...role.metadata, name, labels } }));
}
