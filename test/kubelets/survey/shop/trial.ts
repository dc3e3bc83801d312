// Surveys one server of the shop beside the witness, applies the fixes, and surveys it again.
import assert from "node:assert/strict";
import { resolve } from "node:path";
import { parse, stringify } from "yaml";
import { usualEnvironmentFile } from "../../../../cli/options.ts";
import type { Cause, FailureId, SurveyCell } from "../../../../runner/campaigns/index.ts";
import type { JudgedRun } from "../../../../runner/judging/judged-run.ts";
import { quoted } from "../../../../scenarios/shell.ts";
import { put, textAt } from "../../../scratch.ts";
import { newUser, type User } from "../../cluster/index.ts";
import { describeCell, printedFixes, selected, survey } from "../harness.ts";
import { compare, isUncured, table } from "./comparison.ts";
import { servers, shopHost, type ServerName, type Shop } from "./index.ts";
import { withNeeds, workloadRef } from "./manifests.ts";
import { startWitness } from "./witness.ts";

export interface Trial {
  /** The application whose path the witness and the entry URL request. Default: the surveyed server. */
  readonly through?: ServerName;
  /** The true names of its weakness, of which the first has to be found. Absent if it is sound. */
  readonly causes?: readonly Cause["code"][];
  /** Default: all. */
  readonly failures?: readonly FailureId[];
  /** Default: less than the survey's own, to spare a small machine. */
  readonly rate?: string;
  /** More settings for the survey, such as `path=/cart`. */
  readonly set?: readonly string[];
  /** For a fix that has no command: how a team patches its servers' containers to follow the advice. */
  readonly byHand?: Partial<Record<ServerName, object>>;
}

/** Prints a table for each survey. With FIREDRILL_TEST_KEEP=<folder>, the runs and all output are kept there. */
export async function expectWitnessedSurvey(shop: Shop, name: ServerName, trial: Trial): Promise<void> {
  const { through = name, causes = [], set = [], rate = "20/s", byHand } = trial;
  const failures = process.env["FIREDRILL_TEST_FAILURES"]?.split(",") ?? trial.failures;
  const { isDatabase } = servers[name];
  const path = servers[through].path!;
  await shop.start(through, "edge");
  const user = await userWithEntryUrl(shop, path, isDatabase ? "all" : "50%");
  const out = resolve(process.env["FIREDRILL_TEST_KEEP"] ?? user.folder, shop.name, name);
  const words = ["firedrill", "survey", "--namespace", shop.name, "--out", out];
  words.push(...[`rate=${rate}`, ...set].map((setting) => `--set=${name}.${setting}`));
  const chosen = failures?.map((failure) => `${name}/${failure}`) ?? [name];
  if (isDatabase) words.push("--include-outages");

  async function witnessedSurvey(title: string, only: readonly string[]) {
    const line = [...words, ...only.map((one) => `--only=${one}`)].map(quoted).join(" ");
    const witness = await startWitness(shop, path);
    const { result, output } = await survey(user, out, line);
    const testimony = await witness.stop();
    const folder = resolve(out, result.survey);
    put(folder, "witness.json", JSON.stringify(testimony));
    const timed = selected(result).map((cell) => ({ ...cell, faultMs: faultMsOf(folder, cell.run) }));
    const { cells, mismatches } = compare(timed, testimony);
    console.log(`\n${title}; the witness sent ${testimony.sent}\n${table(cells)}\n`);
    const ran = cells.filter(({ state }) => state !== "not-run");
    if (!cells.some(({ run }) => run !== undefined)) mismatches.push("no cell ran");
    mismatches.push(
      ...cells.filter(({ skipped }) => /^(stopped|refused)$/.test(skipped?.code ?? "")).map(describeCell),
    );
    return { cells: ran, mismatches, output };
  }

  const { cells, mismatches, output } = await witnessedSurvey(name, chosen);
  const red = cells.filter(({ state }) => state !== "held");
  const named = (cell: SurveyCell) => cell.causes.map(({ code }) => code);
  // Where the evidence is split, a second suspect is named beside the true cause.
  const isExplained = (cell: SurveyCell) =>
    named(cell).some((code) => causes.includes(code)) &&
    cell.causes.every(({ code, suspected }) => causes.includes(code) || suspected);
  mismatches.push(...red.filter((cell) => !isExplained(cell)).map(describeCell));
  if (causes[0] && !red.flatMap(named).includes(causes[0])) mismatches.push(`${causes[0]} was not found`);

  const commands = printedFixes(output).flatMap((fix) => fix.commands);
  if (causes[0] === "no-sigterm" && commands.length > 0) mismatches.push("a command was printed, but none can fix it");
  for (const command of commands) await user.shell(`timeout 300 sh -c ${quoted(command)}`);
  if (isDatabase) {
    // No command can give it replication, and a second pod would be a second database.
    const replicas = await shop.kubectl("get", workloadRef(name), "--output=jsonpath={.spec.replicas}");
    if (replicas !== "1") mismatches.push(`after its fix, ${name} has ${replicas} replicas`);
  } else if (red.length > 0 && (commands.length > 0 || byHand !== undefined)) {
    for (const [changed, container] of Object.entries(commands.length === 0 ? byHand! : {})) {
      const patch = { spec: { template: { spec: { containers: [{ name: changed, ...container }] } } } };
      await shop.kubectl("patch", `deployment/${changed}`, "--patch", JSON.stringify(patch));
      await shop.rolledOut(changed);
    }
    // A printed command must also break no other cell.
    const again = commands.length > 0 ? chosen : red.map(({ id }) => id);
    const after = await witnessedSurvey(`${name}, after its fix`, again);
    const uncured = after.cells.filter(isUncured).map((cell) => `${describeCell(cell)} (${cell.lost.length} lost)`);
    mismatches.push(...[...after.mismatches, ...uncured].map((mismatch) => `after its fix, ${mismatch}`));
  } else if (red.length > 0) mismatches.push("there is no fix to apply");
  assert.ok(mismatches.length === 0, `${mismatches.join("\n")}\n\n${output}`);
}

/** Deletes the applications and databases, which other tests don't need. The front door stays. */
export async function stopBackends(shop: Shop): Promise<void> {
  await shop.kubectl("delete", "deployments,statefulsets", `--selector=app notin (${withNeeds(["edge"]).join()})`);
}

async function userWithEntryUrl(shop: Shop, path: string, podsOfWorkload: string): Promise<User> {
  const user = newUser();
  await user.expectExit(0, "init", "--namespace", shop.name);
  const written = textAt(user.folder, usualEnvironmentFile);
  const environment = parse(
    written.replace(/podsOfWorkload: \S*50%["']?/, `podsOfWorkload: ${podsOfWorkload}`),
  ) as object;
  const url = `http://edge.${shop.name}.svc${path}`;
  const entryUrls = { shop: { url, method: "POST", headers: { host: shopHost }, body: "{}" } };
  // An observer that waits for CPU time while a JVM starts beside it skips requests.
  const observers = { resources: { requests: { cpu: "500m" } } };
  user.write(usualEnvironmentFile, stringify({ ...environment, observers, survey: { entryUrls } }));
  return user;
}

function faultMsOf(folder: string, run: string | undefined): number | undefined {
  if (run === undefined) return undefined;
  const { firstFaultAt } = (JSON.parse(textAt(folder, run, "report.json")) as JudgedRun).run;
  return firstFaultAt === null ? undefined : Date.parse(firstFaultAt);
}
