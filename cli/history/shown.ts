import { ExpectedError, messageOf, replaceFile } from "../../runner/core/index.ts";
import { visibleLines } from "../terminal/visible-lines.ts";
import { styleFor } from "../report/write-reports.ts";

type Style = Awaited<ReturnType<typeof styleFor>>;

/** A summary of several runs, in each output format. */
export interface Shown<T extends object> {
  readonly data: T;
  /** The path of the page. */
  readonly path: string;
  page(data: T): string;
  text(data: T, style: Style): string;
}

/**
 * Prints it, as text or as JSON; or writes it as a page, and prints where.
 *
 * @throws ExpectedError when the page can't be written
 */
export async function show<T extends object>(
  { data, path, page, text }: Shown<T>,
  { json = false, html = false }: { readonly json?: boolean; readonly html?: boolean },
): Promise<void> {
  if (html) {
    await writePage(path, page(data));
    process.stdout.write(`${path}\n`);
  } else if (json) process.stdout.write(`${visibleLines(JSON.stringify({ schemaVersion: 1, ...data }, null, 2))}\n`);
  else process.stdout.write(text(data, await styleFor(process.stdout)));
}

/** @throws ExpectedError when it can't be written */
export async function writePage(path: string, text: string): Promise<void> {
  try {
    replaceFile(path, text);
  } catch (error) {
    throw new ExpectedError(`${path} could not be written: ${messageOf(error)}`, undefined, { cause: error });
  }
}
