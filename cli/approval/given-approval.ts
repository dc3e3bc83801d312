import { existsSync } from "node:fs";
import { ExpectedError } from "../../runner/core/index.ts";
import { approvalRule, type Environment } from "../../runner/environment/index.ts";
import { drillFingerprint, isSameSigner, seedOf, type GivenApproval } from "../../runner/planning/index.ts";
import { approvalsGivenBy } from "../../scenarios/given-by.ts";
import type { Scenario } from "../../scenarios/schema.ts";
import { userAtHost } from "../who-runs.ts";
import { approvalPaths, readApprovals, type ApprovalFile } from "./approval-file.ts";
import { keyThatSigns, ownKeys, signerOf, type Signer } from "./ssh-signature.ts";

interface ApprovalOptions {
  readonly plan?: string | undefined;
  readonly approval?: string;
  readonly out: string;
}

/**
 * The file that was named or, if the environment requires an approval, the plan's or else the drill's from the
 * approvals folder.
 * @throws ExpectedError if the file is not an approval
 */
export async function givenApproval(
  { plan, approval: named, out }: ApprovalOptions,
  environment: Environment,
  scenario: Scenario,
): Promise<GivenApproval | undefined> {
  const rule = approvalRule(environment);
  const usual = [...(plan === undefined ? [] : [plan]), drillFingerprint(scenario, environment)].flatMap((hash) =>
    approvalPaths(hash, environment, out),
  );
  const path = named ?? (rule && usual.find((file) => existsSync(file)));
  if (path === undefined) return undefined;
  const written = await readApprovals(path);
  const ofPlan = written.find(({ hash }) => seedOf(hash) !== undefined);
  if (plan === undefined && ofPlan) {
    const remedy = approvalsGivenBy() === "option" ? `add --plan ${ofPlan.hash}` : "have the whole drill approved";
    throw new ExpectedError(`${path} approves one plan; ${remedy}`);
  }
  const checked: GivenApproval[] = [];
  for (const one of written) checked.push(await check(one, environment));

  const isSigned = checked.some(({ key }) => key !== undefined);
  const keys = isSigned ? await ownKeys(process.env) : new Set<string>();
  const journalKey =
    isSigned && environment.signingKey !== undefined ? await keyThatSigns(environment.signingKey) : undefined;
  const ofPeople = checked.map((one) =>
    journalKey !== undefined && one.key === journalKey
      ? { ...one, own: `the key that approved it, ${journalKey}, signs this environment's journals` }
      : one,
  );
  const ofOthers = ofPeople.map((one, index): GivenApproval => {
    if (one.key !== undefined && keys.has(one.key))
      return { own: `the key that approved it, ${one.key}, is one of yours`, ...one };
    // Two signers are told apart by their keys, even on a shared account.
    return !rule?.needsTwo && written[index]!.by === userAtHost(environment)
      ? { own: `${written[index]!.by} has approved it`, ...one }
      : one;
  });
  const first = best(ofOthers)!;
  const cosigner = rule?.needsTwo ? best(ofPeople.filter((one) => !isSameSigner(one, first))) : undefined;
  return { ...first, ...(cosigner && { cosigner }) };
}

async function check(
  { by, at, hash, text, signature }: ApprovalFile,
  environment: Environment,
): Promise<GivenApproval> {
  const { key, name, doubt }: Signer = signature === undefined ? {} : await signerOf(text, signature, environment);
  return {
    by: name ?? by,
    at,
    hash,
    verified: name !== undefined && doubt === undefined,
    ...(key === undefined ? {} : { key }),
    ...(doubt === undefined ? {} : { doubt }),
  };
}

/** The one most likely to count: verified, not the runner's own, and the newest. */
function best(approvals: readonly GivenApproval[]): GivenApproval | undefined {
  const rank = ({ verified, own }: GivenApproval): number => (verified ? 0 : 2) + (own === undefined ? 0 : 1);
  return approvals.toSorted((a, b) => rank(a) - rank(b) || Date.parse(b.at) - Date.parse(a.at))[0];
}
