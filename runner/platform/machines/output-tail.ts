import type { Readable } from "node:stream";
import { stripVTControlCharacters } from "node:util";

const maxBytes = 128 * 1024;
const maxLines = 30;
/** Longer lines add nothing, and journals are read whole. */
const maxLineLength = 300;

/** Masks a line before shortening it: half a secret is no longer recognized. */
export function printable(line: string, mask: (text: string) => string): string {
  return mask(stripVTControlCharacters(line))
    // A script that logs in by itself has a token that no mask knows.
    .replaceAll(/(authorization["']?\s*[:=]\s*["']?(?:bearer|basic|token) +)[\w.~+/=-]+/gi, "$1***")
    .replaceAll(/\p{Cc}+/gu, " ")
    .slice(0, maxLineLength)
    .trimEnd();
}

/** The end of what a program prints. Nothing is decoded until it is asked for, so a flood costs little. */
export class OutputTail {
  readonly #chunks: Buffer[] = [];
  #sizeBytes = 0;
  #isCut = false;

  follow(stream: Readable): void {
    stream.on("data", (chunk: Buffer) => {
      this.#chunks.push(chunk);
      this.#sizeBytes += chunk.length;
      while (this.#sizeBytes - this.#chunks[0]!.length >= maxBytes) {
        this.#sizeBytes -= this.#chunks.shift()!.length;
        this.#isCut = true;
      }
    });
  }

  /** Undefined if its beginning was dropped. */
  whole(): string | undefined {
    return this.#isCut ? undefined : Buffer.concat(this.#chunks).toString();
  }

  /** The last lines that aren't empty. */
  lines(mask: (text: string) => string): string[] {
    const lines = Buffer.concat(this.#chunks)
      .toString()
      .split(/[\r\n]/);
    // A line without its beginning may start in the middle of a secret.
    return lines
      .slice(this.#isCut ? 1 : 0)
      .filter((line) => line.trim() !== "")
      .slice(-maxLines)
      .map((line) => printable(line, mask));
  }
}
