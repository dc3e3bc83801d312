import { createHash } from "node:crypto";
import { createReadStream, existsSync, readdirSync, realpathSync } from "node:fs";
import { appendFile, open, readdir } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import type { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { z } from "zod";
import { isMapping } from "../../scenarios/yaml-tree.ts";
import {
  checkSshSignature,
  ExpectedError,
  jsonOf,
  messageOf,
  ownFolder,
  privateFile,
  readOwn,
  replaceFile,
  signWithSsh,
} from "../core/index.ts";
import { platformKey, type Environment } from "../environment/index.ts";
import type { Entry } from "./entries.ts";
import { isRunId } from "./journal-file.ts";
import { journalPath, linesOf, parseEntry } from "./read-journal.ts";

/**
 * A journal's state at some time, as one token that can be stored elsewhere: `<run>.<lines>.<SHA-256 of those lines>`.
 * Appending to the journal doesn't invalidate it.
 *
 * Webhooks and chats get no receipt for a killed run, or for a game day's own journal. In a versioned bucket, a delete
 * marker or a newer version can hide a receipt, because `aws s3 sync` only gets the newest version.
 */
export interface Receipt {
  readonly run: string;
  readonly lines: number;
  readonly sha256: string;
  /** Where it was found, to follow `the receipt`: `in webhook.log`. */
  readonly from: string;
}

/** All receipts in any text, such as a webhook's log or the export of a chat. */
export function receiptsIn(text: string, from: string): Receipt[] {
  const found = new Set(text.match(/\d{8}T\d{6}Z-[a-z0-9-]{1,250}\.[1-9]\d{0,11}\.[0-9a-f]{64}/g));
  return [...found].map((word) => {
    const [run, lines, sha256] = word.split(".");
    return { run: run!, lines: Number(lines), sha256: sha256!, from };
  });
}

/** The receipt of a run's journal as it is now; undefined if it has no first entry. */
export async function receiptOf(folder: string): Promise<string | undefined> {
  const { run, day } = (firstEntry(folder) ?? {}) as { readonly run?: unknown; readonly day?: unknown };
  const name = run ?? day;
  if (typeof name !== "string") return undefined;
  const { lines, sha256 } = await hashOfLines(journalPath(folder));
  return `${name}.${lines}.${sha256}`;
}

/** The journal has fewer `lines` than the receipt, or other ones. */
export interface ReceiptMisfit {
  readonly code: "cut" | "not-as-receipt";
  readonly lines: number;
  readonly receipt: Receipt;
}

/** Why a journal doesn't match a receipt; undefined if it does. */
export async function whyNotAsIn(receipt: Receipt, folder: string): Promise<ReceiptMisfit | undefined> {
  const { lines, sha256 } = await hashOfLines(journalPath(folder), receipt.lines);
  if (lines < receipt.lines) return { code: "cut", lines, receipt };
  return sha256 === receipt.sha256 ? undefined : { code: "not-as-receipt", lines, receipt };
}

/** The first entry of a journal; undefined where there is none, or it can't be read. */
export function firstEntry(folder: string): Entry | undefined {
  try {
    const [first] = linesOf(journalPath(folder));
    return first && !first.torn ? parseEntry(first.line) : undefined;
  } catch (error) {
    if (error instanceof ExpectedError) return undefined;
    throw error;
  }
}

async function hashOfLines(path: string, most?: number): Promise<{ lines: number; sha256: string }> {
  const { lines, bytes } = await extentOf(path, most);
  const hash = createHash("sha256");
  if (bytes > 0) await pipeline(firstBytes(path, bytes), hash);
  return { lines, sha256: hash.digest("hex") };
}

/** How many of a folder's newest runs are searched for the last one on a platform. */
const mostLookedAt = 200;

const keptSchema = z.object({
  receipt: z.string(),
  /** The run's or game day's, with symlinks resolved. */
  folder: z.string(),
  /**
   * Only set by a run at its own end: a new record begins in this folder, and the next run on that platform follows it.
   */
  platform: z.string().optional(),
});
type Kept = z.output<typeof keptSchema>;

/** In the user's own folder, so that others who can write to the runs can't forge a match. */
function keptFile(variables: NodeJS.ProcessEnv): string | undefined {
  const folder = ownFolder("state", variables);
  return folder && join(folder, "receipts.ndjson");
}

async function readKept(variables: NodeJS.ProcessEnv): Promise<Kept[]> {
  const file = keptFile(variables);
  const lines = ((file && (await readOwn(file))) ?? "").split("\n");
  // A full disk may have left half a line.
  return lines.flatMap((line) => keptSchema.safeParse(jsonOf(line)).data ?? []);
}

/**
 * Stores the journal's current receipt on this machine, and returns it. A failure is only reported, as the record is
 * valid without it.
 *
 * @param ranOn given by the run itself, at its end
 */
export async function keepReceipt(
  folder: string,
  variables: NodeJS.ProcessEnv,
  say: (line: string) => void,
  ranOn?: Environment,
): Promise<string | undefined> {
  let receipt: string | undefined;
  try {
    receipt = await receiptOf(folder);
    const file = keptFile(variables);
    if (receipt === undefined || file === undefined) return receipt;
    const kept: Kept = {
      receipt,
      folder: realpathSync(dirname(journalPath(folder))),
      ...(ranOn && { platform: platformKey(ranOn) }),
    };
    await appendFile(file, `\n${JSON.stringify(kept)}`, privateFile);
  } catch (error) {
    say(`no receipt of ${journalPath(folder)} is kept on this machine: ${messageOf(error)}`);
  }
  return receipt;
}

/** This user's stored receipts for a folder of runs, by subfolder name. */
export async function keptReceipts(out: string, variables: NodeJS.ProcessEnv): Promise<Map<string, Receipt[]>> {
  const within = existsSync(out) ? realpathSync(out) : resolve(out);
  const found = new Map<string, Receipt[]>();
  for (const { receipt, folder, platform } of await readKept(variables)) {
    if (dirname(folder) !== within) continue;
    const before = platform === undefined ? (found.get(basename(folder)) ?? []) : [];
    // Not about a run: where a receipt is from.
    found.set(basename(folder), [...before, ...receiptsIn(receipt, "that this machine has kept")]);
  }
  return found;
}

/**
 * The receipt of the previous run on this platform: this user's last, or a later one in the folder of runs. Undefined
 * if none is known, as on a fresh CI runner.
 */
export async function previousReceipt(
  run: string,
  environment: Environment,
  out: string,
  variables: NodeJS.ProcessEnv,
): Promise<string | undefined> {
  const platform = platformKey(environment);
  // Names begin with the time, and a receipt with the name.
  const kept = (await readKept(variables)).findLast((one) => one.platform === platform && one.receipt < run)?.receipt;
  const later = (existsSync(out) ? readdirSync(out) : []).filter(
    (name) => isRunId(name) && name < run && name > (kept ?? ""),
  );
  const last = later
    .sort()
    .slice(-mostLookedAt)
    .findLast((name) => {
      const started = firstEntry(join(out, name));
      return (
        started?.type === "run.started" &&
        started.run === name &&
        isMapping(started.environment) &&
        platformKey(started.environment) === platform
      );
    });
  return last === undefined ? kept : receiptOf(join(out, last));
}

/** The previous run's receipt, as recorded in this run. */
export function previousOf(folder: string): Receipt | undefined {
  const started = firstEntry(folder);
  return started?.type === "run.started" ? receiptsIn(String(started.previous), `in run ${started.run}`)[0] : undefined;
}

export interface JournalSignature {
  readonly file: string;
  /** It covers the journal up to this line. */
  readonly lines: number;
  /** The key's fingerprint, `SHA256:…`; null if the signature doesn't match. */
  readonly key: string | null;
  /** The key's owner, according to the file of allowed signers. */
  readonly signer: string | null;
  /** The file allows the key at the time that the journal gives, but not now. */
  readonly expired?: true;
}

/**
 * Signs a journal with an SSH key, and returns the signature's path. `journal.57.sig` covers the first 57 lines, so
 * appending doesn't invalidate it.
 * A recovered or resumed run is signed again, so only a receipt shows that it was cut back to its earlier signature.
 * The record of a lost run is not signed at all, so `verify --signers` reports it as changed.
 *
 * @throws ExpectedError when it can't be signed
 */
export async function signJournal(folder: string, key: string): Promise<string> {
  const path = journalPath(folder);
  const { lines, bytes } = await extentOf(path);
  const signature = join(dirname(path), `${basename(path, ".ndjson")}.${lines}.sig`);
  replaceFile(signature, await signWithSsh(firstBytes(path, bytes), key));
  return signature;
}

/** Throws ExpectedError if the environment's key can't sign, so that this shows before anything is broken. */
export async function requireSigning({ signingKey }: Pick<Environment, "signingKey">): Promise<void> {
  if (signingKey !== undefined) await signWithSsh("", signingKey);
}

/**
 * Signs a finished journal, if its environment has a key. A failure is only reported, as the record is valid unsigned.
 */
export async function signEnd(
  folder: string,
  { signingKey }: Pick<Environment, "signingKey">,
  say: (line: string) => void,
): Promise<void> {
  if (signingKey === undefined) return;
  try {
    await signJournal(folder, signingKey);
  } catch (error) {
    say(`${journalPath(folder)} is not signed: ${messageOf(error)}`);
  }
}

/**
 * Checks all signatures beside a journal, in line order.
 *
 * @param signers a file of allowed signers; without it, any key is accepted
 * @param atMs when the journal was written, in Unix time
 * @throws ExpectedError when ssh-keygen or the file of signers is missing
 */
export async function checkSignatures(
  folder: string,
  { signers, atMs }: { readonly signers?: string | undefined; readonly atMs?: number | undefined },
): Promise<JournalSignature[]> {
  const path = journalPath(folder);
  const found = (await readdir(dirname(path))).flatMap((file) => {
    const [, journal, lines] = /^(\w+)\.(\d{1,12})\.sig$/.exec(file) ?? [];
    return journal === basename(path, ".ndjson") && Number(lines) > 0 ? [{ file, lines: Number(lines) }] : [];
  });
  const checked: JournalSignature[] = [];
  for (const { file, lines } of found.sort((a, b) => a.lines - b.lines)) {
    const { lines: there, bytes } = await extentOf(path, lines);
    const whole = there === lines;
    const { key, signer } = whole
      ? await checkSshSignature(firstBytes(path, bytes), join(dirname(path), file), { signers, atMs })
      : { key: null, signer: null };
    const isExpired =
      signer !== null &&
      atMs !== undefined &&
      (await checkSshSignature(firstBytes(path, bytes), join(dirname(path), file), { signers })).signer === null;
    checked.push({ file, lines, key, signer, ...(isExpired && { expired: true }) });
  }
  return checked;
}

function firstBytes(path: string, bytes: number): Readable {
  return createReadStream(path, { end: bytes - 1 });
}

async function extentOf(path: string, most = Infinity): Promise<{ lines: number; bytes: number }> {
  let [lines, bytes, read] = [0, 0, 0];
  const file = await open(path, "r");
  try {
    for await (const chunk of file.createReadStream({ autoClose: false }) as AsyncIterable<Buffer>) {
      for (let end = chunk.indexOf(0x0a); end >= 0 && lines < most; end = chunk.indexOf(0x0a, end + 1)) {
        lines += 1;
        bytes = read + end + 1;
      }
      if (lines >= most) break;
      read += chunk.length;
    }
  } finally {
    await file.close();
  }
  return { lines, bytes };
}
