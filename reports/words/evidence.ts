import type { Evidence, TestedRun, WeaknessFound } from "../../runner/campaigns/index.ts";
import type { Receipt, RecordFinding, VerifiedRun } from "../../runner/journal/index.ts";
import { said, type Maybe } from "./sentences.ts";

const proofWords = {
  signature: "unchanged since it was signed",
  hashes: "its hashes match; not signed",
  none: "no signature and no hashes: it can't be verified",
};

export function recordOf({ record: { changes, proof, signature } }: Pick<TestedRun, "record">): string {
  if (changes.length > 0) return `CHANGED: ${changes.join("; ")}`;
  if (proof !== "signature") return proofWords[proof];
  const unchecked = `the key ${signature?.key}, whose owner was not checked`;
  return `signed by ${signature?.signer ?? unchecked}${signature?.expired ? ", whose key has since expired" : ""}`;
}

export const stateWords: Readonly<Record<WeaknessFound["state"], string>> = {
  open: "open",
  addressed: "addressed: the same drill held later",
  "drill changed": "open: only a changed drill has held since",
};

/** `deployment/web in shop, zone=eu-west-1a`: all that a retest has to match. */
export function subjectText({ services, parameters }: WeaknessFound["subject"]): string {
  return [...services, ...Object.entries(parameters).map((pair) => pair.join("="))].join(", ");
}

export const evidenceWords = {
  none: "No test was run in this period.",
  addressed: "The same drill, with the same parameters and on the same platform, held when it was run again.",
  changed: "Its record was changed: this proves nothing",
};

/** What a reader must know before relying on the rest. */
export function caveats({ runs, days, findings }: Evidence): string[] {
  const changedDays = days.filter(({ record }) => record.changes.length > 0).length;
  const some = (what: string, applies: (run: TestedRun) => boolean): Maybe =>
    runs.some(applies) && `${runs.filter(applies).length} of ${runs.length} runs ${what}`;
  return said(
    some(
      "have a record that was changed after it was written: they close no finding",
      ({ record }) => record.changes.length > 0,
    ),
    changedDays > 0 && `${changedDays} of ${days.length} game days have a record that was changed after it was written`,
    some(
      "are not signed: whoever could write to their folders could change them undetected",
      ({ record }) => record.changes.length === 0 && record.proof !== "signature",
    ),
    some(
      "are signed with a key whose owner was not checked: anybody could have rewritten and signed them",
      ({ record }) => record.changes.length === 0 && record.signature?.signer === null,
    ),
    some(
      "are signed with a key that has since expired: whoever still has it could have backdated them",
      ({ record }) => record.signature?.expired === true,
    ),
    some("don't say who ran them", ({ by }) => by === null),
    some("have no recorded approval", ({ approval }) => approval === null),
    some("were inconclusive", ({ verdict }) => verdict === "inconclusive"),
    findings.some(({ state }) => state === "drill changed") &&
      "where only a changed drill has held, somebody has to say whether the change was meant to hide the finding",
  );
}

export function verifiedInWords(facts: VerifiedRun<RecordFinding>): VerifiedRun {
  return { ...facts, changes: facts.changes.map(recordFinding), notes: facts.notes.map(recordFinding) };
}

function recordFinding(found: RecordFinding): string {
  const early = "an early version of firedrill wrote";
  switch (found.code) {
    case "no-entry":
      return `line ${found.line} is not an entry: it was changed or added`;
    case "no-hash":
      return `line ${found.line} has no hash: it was changed or added, or ${early} it`;
    case "edited":
      return `line ${found.line} was changed or added`;
    case "out-of-order":
      return `line ${found.line} is entry ${found.seq}, and entry ${found.expected} should be there: ${found.seq > found.expected ? "something was removed before it" : "it was added or moved"}`;
    case "cut":
      return `it has ${found.lines} lines, and the receipt ${found.receipt.from} is for ${found.receipt.lines}: it was truncated`;
    case "not-as-receipt":
      return `its first ${found.lines} lines are not those of the receipt ${found.receipt.from}: they were changed`;
    case "file-elsewhere":
      return `${found.file} is not beside the journal`;
    case "not-a-file":
      return `${found.file} is a link, or not a file`;
    case "file-gone":
      return `${found.file} is gone`;
    case "file-changed":
      return `${found.file} was changed`;
    case "not-as-signed":
      return `${found.file} does not match the first ${found.lines} lines: they were changed or removed, or the signature was changed`;
    case "signature-missing":
      return `nobody has signed it, and ${found.signers} says who should have`;
    case "key-unknown":
      return `it is signed by the key ${found.key}, which is not in ${found.signers}`;
    case "key-expired":
      return `${found.signers} no longer allows its key, and only the journal's own timestamps say that it was signed in time; if that key may have leaked, remove it from the file`;
    case "added":
      return `${found.from === found.to ? `line ${found.to} was` : `lines ${found.from} to ${found.to} were`} added after it was signed`;
    case "added-unsigned":
      return `${recordFinding({ ...found, code: "added" })}: nobody has signed that`;
    case "hashed-late":
      return `its first ${found.from - 1} lines have no hashes of their own: ${early} them, or they are copies`;
    case "files-unhashed":
      return `it has no hash of ${found.files.join(", ")}`;
    case "torn":
      return "its last line is half-written: its writer was killed, or the disk was full";
    case "no-end":
      return "it has no end: its writer was killed or is still running, or its end was cut off";
    case "no-hashes":
      return `it has no hashes: ${early} it, or somebody removed them`;
    case "unsigned":
      return "the record is not signed, so anybody who can write to its folder could alter it unnoticed";
    case "owner-unchecked":
      return "the key's owner was not checked: name the file of allowed signers with --signers";
  }
}

/** What `verify`, `evidence` and `history` say about the record of a run. */
export const recordWords = {
  changed: (run: string, changes: readonly string[]) =>
    `${run} was changed after it was written: ${changes.join("; ")}`,
  leftOut: ({ folder, why }: Evidence["odd"][number]) => `${folder} is left out: ${why}`,
  /** It may be on another machine, or have been deleted because it was old: only a person can tell. */
  missing: ({ from }: Receipt) => `it is missing, so it can't be verified; there is a receipt ${from}`,
  previousMissing: (run: string) => `the run before it, ${run}, is missing and can't be verified`,
  previousChanged: (run: string, why: RecordFinding) => `the run before it, ${run}: ${recordFinding(why)}`,
  notVerified: (trustedLines: number) =>
    `no trusted key or receipt vouches for ${trustedLines > 0 ? `what follows line ${trustedLines}` : "it"}; add --signers <file> or --against <receipts>`,
  noReceipt: (against: string | undefined, run = "it") => `${against} has no receipt for ${run}`,
};

export function verifiedText(
  {
    run,
    lines,
    changes,
    proof,
    signature,
    receipts = [],
    notes,
    verified,
  }: VerifiedRun & { readonly verified: boolean },
  folder: string,
): string {
  const signer =
    signature &&
    `signed up to line ${signature.lines} by ${signature.signer === null ? "the key" : `${signature.signer}, key`} ${signature.key}`;
  const unverified =
    proof === "signature"
      ? "NOT VERIFIED: anybody may own the key that signed it"
      : `NOT VERIFIED: ${proofWords[proof]}`;
  const unchanged =
    typeof signature?.signer === "string" ? proofWords.signature : "unchanged since its receipt was made";
  return [
    `${run ?? folder}: ${changes.length > 0 ? "CHANGED" : verified ? unchanged : unverified} (${lines} lines)`,
    ...changes.map((change) => `  ${change}`),
    ...(signer === null ? [] : [`  ${signer}`]),
    ...receipts.map((receipt) => `  up to line ${receipt.lines} it matches the receipt ${receipt.from}`),
    ...notes.map((note) => `  note: ${note}`),
  ].join("\n");
}
