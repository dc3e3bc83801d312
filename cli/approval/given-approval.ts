import { existsSync } from 'node:fs';
import { ExpectedError } from '../../runner/core/index.ts';
import { approvalRule, type Environment } from '../../runner/environment/index.ts';
import { drillFingerprint, seedOf, type GivenApproval } from '../../runner/planning/index.ts';
import type { Scenario } from '../../scenarios/schema.ts';
import { userAtHost } from '../who-runs.ts';
import { approvalPath, readApproval } from './approval-file.ts';
import { ownKeys, signerOf, type Signer } from './ssh-signature.ts';

export interface ApprovalOptions {
  /** The plan's hash. */
  readonly plan?: string | undefined;
  /** The file of its approval. */
  readonly approval?: string;
  /** Where runs are kept. */
  readonly out: string;
}

/**
 * The approval that a run was given: the file that was named, or, where the environment requires one, the plan's or else the
 * drill's, from the approvals folder.
 *
 * @returns undefined when there is none
 * @throws ExpectedError when the file is not an approval
 */
export async function givenApproval({ plan, approval: named, out }: ApprovalOptions, environment: Environment, scenario: Scenario): Promise<GivenApproval | undefined> {
  const rule = approvalRule(environment);
  const usual = [...(plan === undefined ? [] : [plan]), drillFingerprint(scenario, environment)].map((hash) => approvalPath(hash, environment, out));
  const path = named ?? (rule && usual.find((file) => existsSync(file)));
  if (path === undefined) return undefined;
  const { by, at, hash, text, signature } = await readApproval(path);
  if (plan === undefined && seedOf(hash) !== undefined) throw new ExpectedError(`${path} approves one plan; add --plan ${hash}`);
  const signer: Signer = signature === undefined ? {} : await signerOf(text, signature, environment);
  const { key, name, doubt } = signer;
  const own = key !== undefined && (await ownKeys(environment, process.env)).has(key) ? `the key that approved it, ${key}, is one of yours, or signs this environment's journals` : by === userAtHost(environment) ? `${by} has approved it` : undefined;
  return {
    by: name ?? by, at, hash, verified: name !== undefined && doubt === undefined,
    ...(key === undefined ? {} : { key }), ...(doubt === undefined ? {} : { doubt }), ...(own === undefined ? {} : { own }),
  };
}
