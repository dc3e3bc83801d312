import { lstatSync } from "node:fs";
import { mkdir } from "node:fs/promises";
import { dirname } from "node:path";
import {
  advice,
  exitCodes,
  ExpectedError,
  privateFolder,
  randomSeed,
  realClock,
  refusalText,
  Refused,
  signWithSsh,
} from "../../runner/core/index.ts";
import { approvalRule, type Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { drillFingerprint, lackOfSigners, seedOf } from "../../runner/planning/index.ts";
import { formatDuration } from "../../scenarios/duration.ts";
import { askForName } from "../terminal/confirm.ts";
import { chooseDrill } from "../drills/drill.ts";
import { shellWords } from "../terminal/arguments.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { lookOnly, powersFor } from "../plan/plan.ts";
import { planText } from "../plan/plan-text.ts";
import { terminalColumns, visibleLines, writing } from "../terminal/output.ts";
import { writeOutputFile } from "../terminal/output-file.ts";
import { userAtHost } from "../who-runs.ts";
import { approvalPath, approvalText, readApprovals } from "../approval/approval-file.ts";
import { approvalNamespace, signerOf } from "../approval/ssh-signature.ts";
import type { OptionsOf } from "../options.ts";
import type { approve } from "./command.ts";

/** Long enough to type a passphrase. */
const passphraseMs = 120_000;
const runsFolder = "runs";

type ApproveOptions = OptionsOf<typeof approve>;

/**
 * Plans again, shows the plan, and records its approval. A whole drill can be approved instead, whatever it selects;
 * the plan is then only an example.
 *
 * @param what a plan's hash, or the drill if all its plans are approved
 * @param ofPlan the drill that the plan belongs to
 * @throws Refused if the plan has changed or would be refused
 */
export async function approveCommand(
  what: string,
  ofPlan: string | undefined,
  options: ApproveOptions,
): Promise<number> {
  const seed = seedOf(what);
  if (ofPlan !== undefined && seed === undefined)
    throw new ExpectedError(`"${what}" is not a plan; give the hash that firedrill plan prints, in full`);
  if (ofPlan === undefined && seed !== undefined)
    throw new ExpectedError(`${what} is a plan; name its drill as well: firedrill approve ${what} <drill>`);
  const name = ofPlan ?? what;
  const chosen = await chooseEnvironment(options);
  const kinds = await loadKinds(chosen?.environment);
  const { scenario } = await chooseDrill(name, kinds, options, chosen?.environment);
  if (!chosen) throw new ExpectedError("specify the platform to run on with --env or --lab, as for firedrill plan");
  const { environment } = chosen;
  requireUseful(environment, options, ofPlan === undefined);
  const prepared = await lookOnly(
    { scenario, kinds, environment, seed: seed ?? randomSeed(), allowProtected: options.allowProtected },
    async (seen) => seen,
  );
  if (ofPlan !== undefined && prepared.planHash !== what) {
    throw new Refused([
      `this is plan ${prepared.planHash}, not ${what}: the drill, its settings, the environment or the platform changed since it was planned; plan again: ${advice("plan")}`,
    ]);
  }
  // A drill may be approved at an hour at which it may not run.
  if (ofPlan !== undefined && prepared.refusals.length > 0) throw new Refused(prepared.refusals);
  const hash = ofPlan === undefined ? drillFingerprint(scenario, environment) : what;
  process.stdout.write(
    planText(
      scenario,
      environment,
      { ...prepared, powers: powersFor(scenario, kinds, environment) },
      { seed, columns: terminalColumns(process.stdout) },
    ),
  );
  if (ofPlan === undefined)
    process.stdout.write(
      visibleLines(
        `${prepared.refusals.map((one) => `now refused    ${refusalText(one)}\n`).join("")}\n${ofAllPlans(environment)}\n`,
      ),
    );
  else process.stdout.write(`\n${asOftenAs(environment)}\n`);
  const kind = ofPlan === undefined ? "drill" : "plan";
  if (!options.yes) await askForName(environment, `approve this ${kind}`, `approving a ${kind}`);

  const by = userAtHost(environment);
  const text = approvalText({
    approves: `${kind} ${hash}`,
    drill: scenario.name,
    environment: environment.name,
    by,
    at: new Date(realClock.wall()).toISOString(),
  });
  const signature =
    options.key === undefined
      ? ""
      : await signWithSsh(text, options.key, {
          namespace: await approvalNamespace(environment),
          asks: true,
          deadlineMs: passphraseMs,
        });
  const file = options.out ?? approvalPath(hash, environment, runsFolder);
  const needsTwo = approvalRule(environment)?.needsTwo === true;
  const others = needsTwo ? await ofOtherSigners(file, { hash, text, signature }, environment) : [];
  await write(file, [...others, text + signature].join(""));
  const how = options.key === undefined ? "not signed" : `signed with ${options.key}`;
  const isShared = options.out === undefined && approvalRule(environment)?.folder !== undefined;
  const add = [...(ofPlan === undefined ? [] : ["--plan", hash]), ...(isShared ? [] : ["--approval", file])];
  const second =
    needsTwo && others.length === 0
      ? `environment ${environment.name} requires two signers: a second person types the same command with their own key, which adds their signature to that file\n`
      : "";
  const next =
    add.length === 0
      ? "firedrill run will find it there"
      : `to run it, ${needsTwo ? "add" : "someone else must add"}: ${shellWords(add)}`;
  process.stdout.write(visibleLines(`approved by ${by}, ${how}; written to ${file}\n${second}${next}\n`));
  return exitCodes.held;
}

/**
 * The approvals by other allowed signers that the file already holds for this plan or drill.
 *
 * @throws ExpectedError if the new signature would not count, or the file is something else
 */
export async function ofOtherSigners(
  file: string,
  own: { readonly hash: string; readonly text: string; readonly signature: string },
  environment: Environment,
): Promise<string[]> {
  const { name, doubt } = await signerOf(own.text, own.signature, environment);
  if (doubt !== undefined) throw new ExpectedError(`this approval would not count: ${doubt}`);
  const existing = lstatSync(file, { throwIfNoEntry: false });
  const kept: string[] = [];
  for (const { hash, text, signature } of existing?.isFile() && existing.size > 0 ? await readApprovals(file) : []) {
    if (hash !== own.hash || signature === undefined) continue;
    const signer = await signerOf(text, signature, environment);
    if (signer.name !== undefined && signer.name !== name) kept.push(`${text}${signature.trimEnd()}\n`);
  }
  return kept;
}

function requireUseful(environment: Environment, { key }: ApproveOptions, isOfDrill: boolean): void {
  const rule = approvalRule(environment);
  if (rule?.lacksSigners) throw new Refused([lackOfSigners(environment)]);
  if (rule?.signers !== undefined && key === undefined)
    throw new ExpectedError(
      `environment ${environment.name} requires a signature; add --key with an SSH key of yours that ${rule.signers} allows`,
    );
  if (isOfDrill && rule && rule.drillValidMs === undefined) {
    throw new ExpectedError(
      `environment ${environment.name} accepts approvals of plans only: put the hash from firedrill plan before the drill's name, or set requireApproval.drillDays`,
    );
  }
}

function asOftenAs(environment: Environment): string {
  const { validMs } = approvalRule(environment) ?? {};
  return `An approval isn't used up: this plan may be run any number of times${validMs === undefined ? "" : ` in the next ${formatDuration(validMs)}`}.`;
}

function ofAllPlans(environment: Environment): string {
  const { drillValidMs } = approvalRule(environment) ?? {};
  const until =
    drillValidMs === undefined
      ? ""
      : `, until ${new Date(realClock.wall() + drillValidMs).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  return `The plan above is an example. You approve every run of this drill in ${environment.name}${until}: whatever it selects within its limits.`;
}

async function write(file: string, text: string): Promise<void> {
  const remedy = "; name another file with --out";
  // Someone else has to read it, but the runs folder stays private.
  if (dirname(file) === runsFolder) await writing(file, () => mkdir(runsFolder, privateFolder), remedy);
  await writeOutputFile(file, text, { isShared: true, remedy });
}
