import { createHash, type Hash } from "node:crypto";
import { createReadStream, lstatSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { pipeline } from "node:stream/promises";
import { ExpectedError } from "../core/index.ts";
import type { Entry } from "./entries.ts";
import { lineHash, splitHash } from "./journal-file.ts";
import { journalPath, linesOf, parseEntry } from "./read-journal.ts";
import { checkSignatures, whyNotAsIn, type JournalSignature, type Receipt } from "./receipts.ts";

export interface VerifiedRun extends Pick<JournalCheck, "run" | "lines" | "sha256"> {
  /** Each modification, in one sentence; empty if none was detected. */
  readonly changes: readonly string[];
  /** What the answer rests on: anybody who edits the journal can recompute its hashes. */
  readonly proof: "signature" | "hashes" | "none";
  /** The valid signature that covers the most lines; null if there is none. */
  readonly signature: JournalSignature | null;
  /** The receipts that it matches, if any. */
  readonly receipts?: readonly Pick<Receipt, "lines" | "from">[];
  /** Caveats, one sentence each. */
  readonly notes: readonly string[];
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
): Promise<VerifiedRun> {
  const check = await checkJournal(folder);
  const signatures = await checkSignatures(folder, {
    signers,
    atMs: check.lastAt === null ? undefined : Date.parse(check.lastAt),
  });
  const signature = signatures.findLast(({ key }) => key !== null) ?? null;
  const misfits = [
    ...(check.misfit ? [`line ${check.misfit.line} ${check.misfit.why}`] : []),
    ...check.files.flatMap(({ file, why }) => (why === null ? [] : [`${file} ${why}`])),
    ...signatures.flatMap(({ file, lines, key }) =>
      key === null
        ? [`${file} does not fit the first ${lines} lines: they were changed or cut, or the signature was changed`]
        : [],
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

function whyUntrusted({ lines }: JournalCheck, signature: JournalSignature | null, signers: string): string[] {
  if (!signature) return [`nobody has signed it, and ${signers} says who should have`];
  if (signature.signer === null) return [`it is signed by the key ${signature.key}, which is not in ${signers}`];
  return signature.lines < lines ? [`${afterSignature(signature, lines)}: nobody has signed that`] : [];
}

function notesOn(
  { lines, hashedFrom, torn, ended, files }: JournalCheck,
  signature: JournalSignature | null,
  signers: string | undefined,
): string[] {
  const unhashed = files.flatMap(({ file, hashed }) => (hashed ? [] : [file]));
  return [
    ...(torn ? ["its last line is half-written: its writer was killed, or the disk was full"] : []),
    ...(ended ? [] : ["it has no end: its writer was killed or is still running, or its end was cut off"]),
    ...(hashedFrom === null
      ? ["it has no hashes: an early version of firedrill wrote it, or somebody took them out"]
      : []),
    ...(hashedFrom !== null && hashedFrom > 1
      ? [
          `its first ${hashedFrom - 1} lines have no hashes of their own: an early version of firedrill wrote them, or they are copies`,
        ]
      : []),
    ...(unhashed.length > 0 ? [`it has no hash of ${unhashed.join(", ")}`] : []),
    ...(signature || hashedFrom === null
      ? []
      : ["it is not signed: whoever can write to its folder can change it and make new hashes, or cut off its end"]),
    ...(signature?.expired
      ? [
          `${signers} no longer allows its key, and only the journal's own timestamps say that it was signed in time; if that key may have leaked, remove it from the file`,
        ]
      : []),
    ...(signature && signers === undefined
      ? ["the key's owner was not checked: name the file of allowed signers with --signers"]
      : []),
    ...(signature && signers === undefined && signature.lines < lines ? [afterSignature(signature, lines)] : []),
  ];
}

/** As by a recovery in an environment without a key. */
function afterSignature(signature: JournalSignature, lines: number): string {
  const from = signature.lines + 1;
  return from === lines
    ? `line ${lines} was added after it was signed`
    : `lines ${from} to ${lines} were added after it was signed`;
}

interface JournalCheck {
  /** The name of the run or game day; null if the journal has lost its beginning. */
  readonly run: string | null;
  /** Complete lines only. */
  readonly lines: number;
  /** The first line that has a hash; null if none has, as in journals of early versions. */
  readonly hashedFrom: number | null;
  /** The first line that doesn't fit those before it. */
  readonly misfit: { readonly line: number; readonly why: string } | null;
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
  readonly why: string | null;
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
      const why: string | undefined = hashedFrom === null || misfit ? undefined : whyMisfit(line, entry, last, before);
      if (why !== undefined) misfit = { line: lines, why };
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
function whyMisfit(line: string, entry: Entry | undefined, last: Entry | undefined, before: Hash): string | undefined {
  if (!entry) return "is not an entry: it was changed or added";
  const split = splitHash(line);
  if (!split) return "has no hash: it was changed or added, or an early version of firedrill wrote it";
  if (lineHash(before, split.text) === split.hash) return undefined;
  const expected = (last?.seq ?? -1) + 1;
  if (entry.seq > expected)
    return `is entry ${entry.seq}, and entry ${expected} should be there: something was cut out before it`;
  if (entry.seq < expected)
    return `is entry ${entry.seq}, and entry ${expected} should be there: it was added or moved`;
  return "was changed or added";
}

async function checkFile(folder: string, { file, sha256 }: Extract<Entry, { type: "history" }>): Promise<NamedFile> {
  const hashed = sha256 !== undefined;
  // A journal may come from anybody: paths outside its folder aren't treated as its files.
  if (basename(file) !== file) return { file, hashed, why: "is not beside the journal" };
  const path = join(folder, file);
  const found = lstatSync(path, { throwIfNoEntry: false });
  if (!found?.isFile()) return { file, hashed, why: found ? "is a link, or no file" : "is gone" };
  return { file, hashed, why: hashed && (await fileHash(path)) !== sha256 ? "was changed" : null };
}

/** SHA-256 of a file, in hexadecimal. */
export async function fileHash(path: string): Promise<string> {
  const hash = createHash("sha256");
  await pipeline(createReadStream(path), hash);
  return hash.digest("hex");
}
