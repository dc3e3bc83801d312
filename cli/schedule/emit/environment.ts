import { existsSync } from "node:fs";
import { basename, isAbsolute } from "node:path";
import { parseDocument, visit } from "yaml";
import { asBadFile, ExpectedError } from "../../../runner/core/index.ts";
import {
  approvalRule,
  eachValue,
  environmentLimitBytes,
  maskSecrets,
  recordedDrill,
  type Environment,
} from "../../../runner/environment/index.ts";
import type { Kinds } from "../../../runner/kinds/index.ts";
import { drillFingerprint } from "../../../runner/planning/index.ts";
import { readText } from "../../../scenarios/read-file.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { approvalPaths } from "../../approval/approval-file.ts";
import type { EmitInput, EmittedFile } from "./schedule.ts";

/** The names in the `${env:NAME}` values of an environment file. */
export function variablesIn(text: string): string[] {
  const names = new Set<string>();
  visit(parseDocument(text), {
    Scalar(_key, { value }) {
      const name = /^\$\{env:([a-z_]\w*)\}$/i.exec(String(value))?.[1];
      if (name !== undefined) names.add(name);
    },
  });
  return [...names].sort();
}

/** Whether the environment file or a drill spells out a value that records may not have. A reference holds none. */
export function hasPrivateValues(environment: string, drills: readonly Scenario[], kinds: Kinds): boolean {
  const literal = eachValue(parseDocument(environment).toJS(), (value) =>
    /^\$\{(?:env|file):/.test(String(value)) ? undefined : value,
  ) as Environment;
  const differs = (one: object, other: object): boolean => JSON.stringify(one) !== JSON.stringify(other);
  return differs(maskSecrets(literal), literal) || drills.some((drill) => differs(recordedDrill(drill, kinds), drill));
}

/** For a schedule that runs without the checkout, where a missing plugin would fail every run. */
export function requireAbsolutePlugins(text: string): void {
  const { plugins = [] } = parseDocument(text).toJS() as Pick<Environment, "plugins">;
  const relative = plugins.find((path) => !isAbsolute(path));
  if (relative !== undefined)
    throw new ExpectedError(
      `plugin ${relative} would be missing where the schedule runs; put it at the same absolute path here and there, and list that under plugins`,
    );
}

/** For a schedule in the cluster, where a Lease replaces the lock that the environment shares with others. */
export function replacedLockWarnings(environment: Environment, namespace: string): string[] {
  const { kubernetes, lock, store } = environment;
  if (!kubernetes || lock?.lease || (lock ?? store) === undefined) return [];
  const replaced = lock ? `lock.${lock.ssh ? "ssh" : "file"}` : "the lock in the store";
  return [
    `the schedule uses a Lease instead of ${replaced}, so its drills can overlap with yours, and you can't stop them with this environment file; set lock: { lease: { namespace: ${namespace} } } in everybody's file`,
  ];
}

/** The file with a drill's approval, if there is one. */
export function approvalOf(drill: Scenario, environment: Environment, out: string): string | undefined {
  return approvalPaths(drillFingerprint(drill, environment), environment, out).find((path) => existsSync(path));
}

/**
 * For a schedule that runs without the checkout: adds the signers and the approvals, and points the environment file at
 * them, which changes no approved hash. Absolute paths are meant for the target machine, and stay.
 */
export async function withApprovals(
  input: EmitInput,
  environment: Environment,
  approvals: readonly string[],
): Promise<EmitInput> {
  const rule = approvalRule(environment);
  if (rule?.drillValidMs === undefined) return input;
  const document = parseDocument(input.environment);
  const files: EmittedFile[] = [...input.files];
  const copy = async (from: string, path: string): Promise<void> =>
    void files.push({ path, text: await readText(from, environmentLimitBytes).catch(asBadFile(from)) });
  const relocate = (key: string, path: string): boolean => {
    const given = document.getIn(["requireApproval", key]);
    if (typeof given === "string" && isAbsolute(given)) return false;
    document.setIn(["requireApproval", key], path);
    return true;
  };
  if (rule.signers !== undefined && relocate("signers", "allowed_signers")) await copy(rule.signers, "allowed_signers");
  if (relocate("folder", "approvals"))
    for (const path of new Set(approvals)) await copy(path, `approvals/${basename(path)}`);
  return { ...input, files, environment: document.toString({ lineWidth: 0 }) };
}
