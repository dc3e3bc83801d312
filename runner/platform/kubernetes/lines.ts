const newline = 0x0a;

/**
 * The lines of a byte stream, as they arrive; an incomplete last line is dropped. Reads more only when the previous
 * line has been consumed, so that a faster server has to wait.
 */
export async function* linesOf(bytes: AsyncIterable<Uint8Array>): AsyncGenerator<string> {
  // The pieces of an unfinished line: an object may be long, and arrive in many chunks.
  let begun: Uint8Array[] = [];
  for await (const chunk of bytes) {
    let from = 0;
    for (let end = chunk.indexOf(newline); end >= 0; end = chunk.indexOf(newline, from)) {
      const line = Buffer.concat([...begun, chunk.subarray(from, end)]).toString();
      begun = [];
      from = end + 1;
      if (line.trim() !== "") yield line;
    }
    if (from < chunk.length) begun.push(chunk.subarray(from));
  }
}
