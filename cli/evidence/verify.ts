import { existsSync, statSync } from "node:fs";
import { access } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { recordWords, verifiedInWords, verifiedText } from "../../reports/words/evidence.ts";
import { dayFileName } from "../../runner/campaigns/index.ts";
import { count, exitCodes, ExpectedError, messageOf, type ExitCode } from "../../runner/core/index.ts";
import {
  hasOnlyNotificationsAfter,
  journalFileName,
  previousOf,
  receiptOf,
  verifyRun,
  whyNotAsIn,
  type VerifiedRun,
} from "../../runner/journal/index.ts";
import { runNames } from "../../runner/recovery/index.ts";
import { downloadRun } from "../store/download.ts";
import { localRecord } from "../store/local-record.ts";
import { isFolder } from "../terminal/arguments.ts";
import { noSuchFolder, noSuchRun } from "../terminal/mistyped.ts";
import { print } from "../terminal/output.ts";
import { knownReceipts } from "./known-receipts.ts";
import type { OptionsOf } from "../options.ts";
import type { verify } from "./command.ts";

type VerifyOptions = OptionsOf<typeof verify>;

const asJson = (data: object): string => JSON.stringify({ schemaVersion: 1, ...data }, null, 2);

/**
 * @param name a run or game day by name, folder or journal; all in `--out` by default
 * @returns 1 if a change was found; else 0 if a trusted key or receipt vouches for each record, and 4 if not
 */
export async function verifyCommand(name: string | undefined, options: VerifyOptions): Promise<ExitCode> {
  const { out } = options;
  if (name === undefined && options.env !== undefined)
    throw new ExpectedError("with --env, name a run; firedrill evidence verifies all runs in a store");
  await requireSigners(options.signers);
  const path =
    name === undefined
      ? undefined
      : ([join(out, name), name].find((one) => existsSync(one)) ?? (await downloadRun(name, out, options)));
  if (name !== undefined && path === undefined) throw noSuchRun(name, out);
  if (path === undefined && !existsSync(out)) throw noSuchFolder(out, "--out");
  const [firstRun] = (path !== undefined && isFolder(path) && localRecord(path)?.runs) || [];
  if (firstRun !== undefined)
    throw new ExpectedError(
      `${name} has no journal of its own; name one of its runs, such as ${firstRun}, or verify all runs with firedrill evidence`,
    );
  const journals =
    path === undefined
      ? (await runNames(out)).flatMap((one) => journalIn(join(out, one)) ?? [])
      : [journalIn(path) ?? path];
  if (!options.receipts) return path === undefined ? verifyAll(journals, options) : verifyOne(journals[0]!, options);
  for (const journal of journals) {
    const receipt = await receiptOf(journal);
    if (receipt !== undefined) print(receipt);
    else if (path !== undefined)
      throw new ExpectedError(`${path} is not a journal of a run; give the folder of a run, or of a game day`);
  }
  return exitCodes.held;
}

/** Otherwise a mistyped file would make every unsigned record count as changed. */
export async function requireSigners(file: string | undefined): Promise<void> {
  try {
    if (file !== undefined) await access(file);
  } catch (cause) {
    const message = `${file} can't be read: ${messageOf(cause)}; give an allowed signers file, as used by git`;
    throw new ExpectedError(message, undefined, { cause });
  }
}

function journalIn(folder: string): string | undefined {
  return [journalFileName, dayFileName].map((file) => join(folder, file)).find((path) => existsSync(path));
}

/** Anybody can recompute hashes and sign with a key of their own, so only a trusted key or receipt verifies a record. */
function withTrust(
  journal: string,
  record: VerifiedRun,
  trustedLines: number,
): VerifiedRun & { readonly verified: boolean } {
  const { changes, signature, notes } = record;
  if (changes.length > 0) return { ...record, verified: false };
  const verified =
    typeof signature?.signer === "string" || (trustedLines > 0 && hasOnlyNotificationsAfter(journal, trustedLines));
  return { ...record, verified, notes: verified ? notes : [...notes, recordWords.notVerified(trustedLines)] };
}

async function verifyOne(journal: string, { signers, against, json }: VerifyOptions): Promise<ExitCode> {
  const folder = resolve(statSync(journal).isDirectory() ? journal : dirname(journal));
  const known = await knownReceipts(dirname(folder), against);
  const own = verifiedInWords(await verifyRun(journal, signers, known.of(basename(folder))));
  const previous = previousOf(journal);
  const before = previous && journalIn(join(dirname(folder), previous.run));
  const whyNot = previous && before && (await whyNotAsIn(previous, before));
  const isUnknown = against !== undefined && !known.brought.some(({ run }) => run === own.run);
  const notes = [
    ...own.notes,
    ...(previous && !before ? [recordWords.previousMissing(previous.run)] : []),
    ...(isUnknown ? [recordWords.noReceipt(against)] : []),
  ];
  const changes = [...own.changes, ...(whyNot ? [recordWords.previousChanged(previous.run, whyNot)] : [])];
  const verified = withTrust(journal, { ...own, notes, changes }, known.trustedLines(basename(folder), own.run));
  print(json ? asJson(verified) : verifiedText(verified, basename(folder)));
  if (verified.changes.length > 0) return exitCodes.broken;
  return isUnknown || !verified.verified ? exitCodes.inconclusive : exitCodes.held;
}

async function verifyAll(
  journals: readonly string[],
  { out, signers, against, json }: VerifyOptions,
): Promise<ExitCode> {
  const known = await knownReceipts(out, against);
  const records: (Pick<VerifiedRun, "run" | "changes" | "notes"> & { folder: string; verified: boolean })[] = [];
  for (const journal of journals) {
    const folder = basename(dirname(journal));
    try {
      const own = verifiedInWords(await verifyRun(journal, signers, known.of(folder)));
      records.push({ folder, ...withTrust(journal, own, known.trustedLines(folder, own.run)) });
    } catch (error) {
      // A run that crashed before its first line has nothing to verify; but one with a receipt once had more, and one
      // that must be signed may have.
      if (!(error instanceof ExpectedError) || (await receiptOf(journal)) !== undefined) throw error;
      records.push({
        folder,
        run: null,
        verified: false,
        ...(signers !== undefined || known.of(folder)(null).length > 0
          ? { changes: [error.message], notes: [] }
          : { changes: [], notes: [error.message] }),
      });
    }
  }
  const missing = known.without(new Set(records.map(({ run, folder }) => run ?? folder)));
  const changed = records.filter(({ changes }) => changes.length > 0);
  const unverified = records.filter(({ changes, verified }) => changes.length === 0 && !verified);
  const unknown =
    against === undefined ? [] : records.filter(({ run }) => !known.brought.some((receipt) => receipt.run === run));
  const all = records.map((one) =>
    unknown.includes(one) ? { ...one, notes: [...one.notes, recordWords.noReceipt(against, one.folder)] } : one,
  );
  const noted = all.flatMap(({ folder, notes }) => notes.map((note) => ({ folder, note })));
  const lines = [
    `${count(records.length, "record")} in ${out}: ${changed.length} changed${unverified.length > 0 ? `, ${unverified.length} not verified` : ""}${missing.length > 0 ? `; ${missing.length} more missing` : ""}`,
    ...changed.flatMap(({ folder, changes }) => [`${folder}: CHANGED`, ...changes.map((change) => `  ${change}`)]),
    ...missing.map((receipt) => `${receipt.run}: ${recordWords.missing(receipt)}`),
    ...[...Map.groupBy(noted, ({ note }) => note)].map(
      ([note, some]) => `note on ${some.length === 1 ? some[0]!.folder : count(some.length, "record")}: ${note}`,
    ),
  ];
  print(json ? asJson({ records: all, missing }) : lines.join("\n"));
  if (changed.length > 0) return exitCodes.broken;
  return unknown.length + unverified.length > 0 || missing.some((one) => known.brought.includes(one))
    ? exitCodes.inconclusive
    : exitCodes.held;
}
