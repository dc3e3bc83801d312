import { basename } from "node:path";
import { checkJournal, type JournalCheck } from "./check-journal.ts";
import { whyNotAsIn, type Receipt } from "./receipts.ts";
import { checkSignatures, type JournalSignature } from "./signatures.ts";

/** Whether the record of a run or game day is unmodified, and the evidence for that. */
export interface VerifiedRun extends Pick<JournalCheck, "run" | "lines" | "sha256"> {
  /** Each modification, in one sentence; empty if none was detected. */
  readonly changes: readonly string[];
  /** What the answer rests on: anybody who edits the journal can recompute its hashes. */
  readonly proof: "signature" | "hashes" | "none";
  /** The valid signature that covers the most lines; null if there is none. */
  readonly signature: JournalSignature | null;
  /** The receipts that it fits; left out where there is none. */
  readonly receipts?: readonly Pick<Receipt, "lines" | "from">[];
  /** What limits the answer, one sentence each. */
  readonly notes: readonly string[];
  /** The files beside the journal that it names, without those that lie elsewhere. */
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
