import { createHash, type Hash } from "node:crypto";
import { createReadStream, lstatSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { ExpectedError } from "../core/index.ts";
import type { Entry } from "./entries.ts";
import { lineHash, splitHash } from "./journal-file.ts";
import { journalPath, linesOf, parseEntry } from "./read-journal.ts";
import { checkSignatures, whyNotAsIn, type JournalSignature, type Receipt, type ReceiptMisfit } from "./receipts.ts";

type LineMisfit =
  | { readonly code: "no-entry" | "no-hash" | "edited" }
  | { readonly code: "out-of-order"; readonly seq: number; readonly expected: number };
type FileMisfit = "file-elsewhere" | "not-a-file" | "file-gone" | "file-changed";

/** What is wrong with a record, or limits what it proves. `signers` is the file of allowed signers. */
export type RecordFinding =
  | (LineMisfit & { readonly line: number })
  | ReceiptMisfit
  | { readonly code: FileMisfit; readonly file: string }
  | { readonly code: "not-as-signed"; readonly file: string; readonly lines: number }
  | { readonly code: "signature-missing" | "key-expired"; readonly signers: string }
  | { readonly code: "key-unknown"; readonly key: string | null; readonly signers: string }
  | { readonly code: "added" | "added-unsigned"; readonly from: number; readonly to: number }
  | { readonly code: "hashed-late"; readonly from: number }
  | { readonly code: "files-unhashed"; readonly files: readonly string[] }
  | { readonly code: "torn" | "no-end" | "no-hashes" | "unsigned" | "owner-unchecked" };

/** Its findings are sentences once `reports/words` has worded them. */
export interface VerifiedRun<Finding = string> extends Pick<JournalCheck, "run" | "lines" | "sha256"> {
  /** Each modification; empty if none was detected. */
  readonly changes: readonly Finding[];
  /** What the answer rests on: anybody who edits the journal can recompute its hashes. */
  readonly proof: "signature" | "hashes" | "none";
  /** The valid signature that covers the most lines; null if there is none. */
  readonly signature: JournalSignature | null;
  /** The receipts that it matches, if any. */
  readonly receipts?: readonly Pick<Receipt, "lines" | "from">[];
  /** Caveats. */
  readonly notes: readonly Finding[];
  /** The files that the journal names, if they are beside it. */
  readonly files: readonly string[];
}

/**
 * Verifies a run, or a game day, by the hashes in its journal, and by the signatures beside it.
 *
 * @param folder the folder of a run, or the path of a journal
 * @param signers a file of allowed signers: anything that none of them has signed counts as modified
 * @param receiptsOf the receipts kept elsewhere, by the name in the journal
 * @throws ExpectedError when it is not a journal, or signatures can't be checked here
 */
export async function verifyRun(
  folder: string,
  signers?: string,
  receiptsOf: (run: string | null) => readonly Receipt[] = () => [],
): Promise<VerifiedRun<RecordFinding>> {
  const check = await checkJournal(folder);
  const signatures = await checkSignatures(folder, {
    signers,
    atMs: check.lastAt === null ? undefined : Date.parse(check.lastAt),
  });
  const signature = signatures.findLast(({ key }) => key !== null) ?? null;
  const misfits: RecordFinding[] = [
    ...(check.misfit ? [check.misfit] : []),
    ...check.files.flatMap(({ file, why }) => (why === null ? [] : [{ code: why, file }])),
    ...signatures.flatMap(({ file, lines, key }) =>
      key === null ? [{ code: "not-as-signed" as const, file, lines }] : [],
    ),
  ];
  const untrusted = signers === undefined ? [] : whyUntrusted(check, signature, signers);
  const { run, lines, sha256, hashedFrom } = check;
  const compared = await Promise.all(
    receiptsOf(run).map(async (receipt) => ({ ...receipt, why: await whyNotAsIn(receipt, folder) })),
  );
  const receipts = compared.flatMap((one) => (one.why === undefined ? [{ lines: one.lines, from: one.from }] : []));
  return {
    run,
    lines,
    sha256,
    signature,
    changes: [...misfits, ...untrusted, ...compared.flatMap(({ why }) => why ?? [])],
    ...(receipts.length > 0 && { receipts }),
    proof: signature ? "signature" : hashedFrom === null ? "none" : "hashes",
    notes: notesOn(check, signature, signers),
    files: check.files.flatMap(({ file }) => (basename(file) === file ? [file] : [])),
  };
}

/** Whether only notifications follow this many lines. They carry the receipt, so no receipt of a run covers them. */
export function hasOnlyNotificationsAfter(folder: string, lines: number): boolean {
  let seen = 0;
  for (const { line } of linesOf(journalPath(folder))) {
    seen += 1;
    if (seen > lines && parseEntry(line)?.type !== "notification") return false;
  }
  return true;
}

function whyUntrusted({ lines }: JournalCheck, signature: JournalSignature | null, signers: string): RecordFinding[] {
  if (!signature) return [{ code: "signature-missing", signers }];
  if (signature.signer === null) return [{ code: "key-unknown", key: signature.key, signers }];
  return signature.lines < lines ? [{ code: "added-unsigned", from: signature.lines + 1, to: lines }] : [];
}

function notesOn(
  { lines, hashedFrom, torn, ended, files }: JournalCheck,
  signature: JournalSignature | null,
  signers: string | undefined,
): RecordFinding[] {
  const unhashed = files.flatMap(({ file, hashed }) => (hashed ? [] : [file]));
  const notes: RecordFinding[] = [];
  if (torn) notes.push({ code: "torn" });
  if (!ended) notes.push({ code: "no-end" });
  if (hashedFrom === null) notes.push({ code: "no-hashes" });
  else if (hashedFrom > 1) notes.push({ code: "hashed-late", from: hashedFrom });
  if (unhashed.length > 0) notes.push({ code: "files-unhashed", files: unhashed });
  if (!signature && hashedFrom !== null) notes.push({ code: "unsigned" });
  if (signature?.expired) notes.push({ code: "key-expired", signers: signers! });
  if (signature && signers === undefined) {
    notes.push({ code: "owner-unchecked" });
    // As by a recovery in an environment without a key.
    if (signature.lines < lines) notes.push({ code: "added", from: signature.lines + 1, to: lines });
  }
  return notes;
}

interface JournalCheck {
  /** The name of the run or game day; null if the journal has lost its beginning. */
  readonly run: string | null;
  /** Complete lines only. */
  readonly lines: number;
  /** The first line that has a hash; null if none has, as in journals of early versions. */
  readonly hashedFrom: number | null;
  /** The first line that doesn't fit those before it. */
  readonly misfit: (LineMisfit & { readonly line: number }) | null;
  /** The last line is half-written: the run was killed. */
  readonly torn: boolean;
  /** It has an entry that ends the run, or the day. */
  readonly ended: boolean;
  /** When its last entry was written, UTC. */
  readonly lastAt: string | null;
  /** SHA-256 of the whole file, in hexadecimal. */
  readonly sha256: string;
  readonly files: readonly NamedFile[];
}

interface NamedFile {
  readonly file: string;
  /** Null if it is unchanged. */
  readonly why: FileMisfit | null;
  /** Whether the entry has its hash; those of early versions of firedrill lack it. */
  readonly hashed: boolean;
}

/** Hashes can't reveal that whole lines were cut off the end: that takes a signature. */
async function checkJournal(folder: string): Promise<JournalCheck> {
  const path = journalPath(folder);
  const before = createHash("sha256");
  const named: Extract<Entry, { type: "history" }>[] = [];
  let [run, lines, entries, hashedFrom, torn, ended]: [string | null, number, number, number | null, boolean, boolean] =
    [null, 0, 0, null, false, false];
  let misfit: JournalCheck["misfit"] = null;
  let last: Entry | undefined;
  for (const { line, torn: open } of linesOf(path)) {
    const entry = parseEntry(line);
    torn = open && !entry;
    if (!torn) {
      lines += 1;
      if (hashedFrom === null && splitHash(line)) hashedFrom = lines;
      const why: LineMisfit | undefined =
        hashedFrom === null || misfit ? undefined : whyMisfit(line, entry, last, before);
      if (why !== undefined) misfit = { ...why, line: lines };
    }
    before.update(open ? line : `${line}\n`);
    if (!entry) continue;
    entries += 1;
    last = entry;
    run = nameIn(entry) ?? run;
    ended = ends.get(entry.type) ?? ended;
    if (entry.type === "history") named.push(entry);
  }
  if (entries === 0 || (run === null && hashedFrom === null))
    throw new ExpectedError(`${path} is not a journal of a run; give the folder of a run, or of a game day`);
  const files = await Promise.all(named.map((entry) => checkFile(dirname(path), entry)));
  return { run, lines, hashedFrom, misfit, torn, ended, lastAt: last?.at ?? null, sha256: before.digest("hex"), files };
}

/** Whether an entry of this type shows that a run or game day has ended; undefined for types that don't say. */
const ends: ReadonlyMap<string, boolean> = new Map([
  ["run.ended", true],
  ["day.ended", true],
  ["day.resumed", false],
]);

function nameIn(entry: { readonly type: string; readonly run?: string; readonly day?: string }): string | undefined {
  return { "run.started": entry.run, "day.started": entry.day }[entry.type];
}

/**
 * All earlier lines are intact, so either this one was edited, or something was removed or inserted right before it.
 */
function whyMisfit(
  line: string,
  entry: Entry | undefined,
  last: Entry | undefined,
  before: Hash,
): LineMisfit | undefined {
  if (!entry) return { code: "no-entry" };
  const split = splitHash(line);
  if (!split) return { code: "no-hash" };
  if (lineHash(before, split.text) === split.hash) return undefined;
  const expected = (last?.seq ?? -1) + 1;
  return entry.seq === expected ? { code: "edited" } : { code: "out-of-order", seq: entry.seq, expected };
}

async function checkFile(folder: string, { file, sha256 }: Extract<Entry, { type: "history" }>): Promise<NamedFile> {
  const hashed = sha256 !== undefined;
  // A journal may come from anybody: paths outside its folder aren't treated as its files.
  if (basename(file) !== file) return { file, hashed, why: "file-elsewhere" };
  const path = join(folder, file);
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found?.isFile()) return { file, hashed, why: found ? "not-a-file" : "file-gone" };
  return { file, hashed, why: hashed && (await fileHash(path)) !== sha256 ? "file-changed" : null };
}

/** SHA-256 of a file, in hexadecimal. */
export async function fileHash(path: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path), hash);
  return hash.digest("hex");
}
