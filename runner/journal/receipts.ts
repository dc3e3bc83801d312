import { createHash } from "node:crypto";
import { pipeline } from "node:stream/promises";
import { ExpectedError } from "../core/index.ts";
import type { Entry } from "./journal.ts";
import { journalPath, linesOf, parseEntry } from "./read-journal.ts";
import { extentOf, firstBytes } from "./signatures.ts";

/**
 * A journal's state at some time, as one token that can be stored elsewhere: `<run>.<lines>.<SHA-256 of those lines>`.
 * Appending to the journal doesn't invalidate it.
 */
export interface Receipt {
  readonly run: string;
  readonly lines: number;
  /** In hexadecimal. */
  readonly sha256: string;
  /** Where it was found, to follow `the receipt`: `in webhook.log`. */
  readonly from: string;
}

/** All receipts in any text, such as a webhook's log or the export of a chat. */
export function receiptsIn(text: string, from: string): Receipt[] {
  const found = text.matchAll(/(\d{8}T\d{6}Z-[a-z0-9-]{1,250})\.([1-9]\d{0,11})\.([0-9a-f]{64})/g);
  return [
    ...new Map(
      [...found].map(([word, run, lines, sha256]) => [
        word,
        { run: run!, lines: Number(lines), sha256: sha256!, from },
      ]),
    ).values(),
  ];
}

/**
 * The receipt of a journal as it is now; undefined where it has no beginning.
 *
 * @param folder of a run, or the path of a journal
 */
export async function receiptOf(folder: string): Promise<string | undefined> {
  const first: { readonly run?: unknown; readonly day?: unknown } | undefined = firstEntry(folder) as
    | object
    | undefined;
  const name = first?.run ?? first?.day;
  if (typeof name !== "string") return undefined;
  const { lines, sha256 } = await hashOfLines(journalPath(folder));
  return `${name}.${lines}.${sha256}`;
}

/** Why a journal is not what a receipt says it was; undefined when it is. */
export async function whyNotAsIn(receipt: Receipt, folder: string): Promise<string | undefined> {
  const { lines, sha256 } = await hashOfLines(journalPath(folder), receipt.lines);
  if (lines < receipt.lines)
    return `it has ${lines} lines, and the receipt ${receipt.from} is for ${receipt.lines}: it was cut`;
  return sha256 === receipt.sha256
    ? undefined
    : `its first ${lines} lines are not those of the receipt ${receipt.from}: they were changed`;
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
