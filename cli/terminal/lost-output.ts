import type { Writable } from "node:stream";

/** The error codes of a stream whose reader went away: `head` has seen enough, or a terminal was closed. */
const readerGone: ReadonlySet<string> = new Set(["EPIPE", "EIO", "ECONNRESET", "ERR_STREAM_DESTROYED"]);

/**
 * Lets a command finish when nobody reads its output any more: what it broke must still be undone and judged. A reader
 * that went away is not reported; anything else, such as a full disk, is reported once on the other stream.
 */
export function surviveLostOutput(streams: { readonly output: Writable; readonly errors: Writable }): void {
  const { output, errors } = streams;
  for (const [stream, other, name] of [
    [output, errors, "standard output"],
    [errors, output, "standard error"],
  ] as const) {
    stream.on("error", (error: NodeJS.ErrnoException) => {
      stream.write = drop;
      if (!readerGone.has(error.code ?? ""))
        other.write(`firedrill: ${name} can't be written any more, and is incomplete: ${error.message}\n`);
    });
  }
}

/** Discards what is written, like a stream with room to spare, and calls the callback. */
function drop(_chunk: unknown, ...rest: unknown[]): boolean {
  const done = rest.find((each) => typeof each === "function");
  if (done) process.nextTick(done);
  return true;
}
