import { createReadStream } from "node:fs";
import { open, readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Readable } from "node:stream";
import { checkSshSignature, messageOf, replaceFile, signWithSsh } from "../core/index.ts";
import type { Environment } from "../environment/index.ts";
import { journalPath } from "./read-journal.ts";

/** A signature next to a journal, and the result of checking it. */
export interface JournalSignature {
  readonly file: string;
  /** It covers the journal up to this line. */
  readonly lines: number;
  /** The fingerprint of the key, `SHA256:…`; null when it doesn't fit these lines. */
  readonly key: string | null;
  /** Who that is by the file of allowed signers. */
  readonly signer: string | null;
  /** The file allows the key at the time that the journal gives, but not now. */
  readonly expired?: true;
}

/**
 * Signs a journal as it is now, beside it: `journal.57.sig` is a signature of its first 57 lines, so that what is
 * appended later doesn't invalidate it.
 *
 * @param folder of a run, or the path of a journal
 * @param key an SSH key
 * @returns the path of the signature
 * @throws ExpectedError when it can't be signed
 */
export async function signJournal(folder: string, key: string): Promise<string> {
  const path = journalPath(folder);
  const { lines, bytes } = await extentOf(path);
  const signature = join(dirname(path), `${basename(path, ".ndjson")}.${lines}.sig`);
  replaceFile(signature, await signWithSsh(firstBytes(path, bytes), key));
  return signature;
}

/**
 * A key that can't sign is better found before anything is broken.
 *
 * @throws ExpectedError if the environment's key can't sign
 */
export async function requireSigning({ signingKey }: Pick<Environment, "signingKey">): Promise<void> {
  if (signingKey !== undefined) await signWithSsh("", signingKey);
}

/**
 * Signs a finished journal, if its environment has a signing key. The record is valid
 * without a signature, so a problem with signing is reported but isn't a failure.
 *
 * @param say takes a line for people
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
 * Looks at all signatures beside a journal, in the order of their lines.
 *
 * @param signers a file of allowed signers; left out: any key will do
 * @param atMs when the journal was written, milliseconds since 1970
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

export function firstBytes(path: string, bytes: number): Readable {
  return createReadStream(path, { end: bytes - 1 });
}

/** How many whole lines a file has, up to `most`, and how long they are. */
export async function extentOf(path: string, most = Infinity): Promise<{ lines: number; bytes: number }> {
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
