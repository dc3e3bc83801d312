const [quote, backslash, comma, colon, openBrace, closeBrace, openBracket, closeBracket] = Array.from(
  String.raw`"\,:{}[]`,
  (letter) => letter.charCodeAt(0),
);
const itemsBegin = /"items"\s*:\s*\[$/;
/** Including the whitespace around the colon. */
const longestKey = 40;

export interface ItemsOptions {
  /** Gets the fields before the items as soon as the items begin; not called if there are none. */
  readonly head?: ((head: unknown) => void) | undefined;
  /**
   * Lists and objects with these names, at any depth of an item, may be left empty: most of a pod's JSON is in fields
   * that we never read. Strings are kept, since a label may have such a name too.
   */
  readonly unread?: readonly string[] | undefined;
}

/**
 * Streams a list's items one at a time: parsed in one go, a page of large objects becomes garbage that lives long
 * enough to bloat the process.
 *
 * @returns the rest of the response, with `items` emptied
 * @throws SyntaxError when it is not JSON
 */
export async function readItems(
  bytes: AsyncIterable<Uint8Array>,
  eachItem: (item: unknown) => void,
  options: ItemsOptions = {},
): Promise<unknown> {
  const reader = new ItemsReader(eachItem, options);
  for await (const chunk of bytes) reader.read(chunk);
  return JSON.parse(reader.rest());
}

class ItemsReader {
  readonly #eachItem: (item: unknown) => void;
  readonly #head: (head: unknown) => void;
  /** As they appear before their list or object, without spaces, as API servers write them: `"name":`. */
  readonly #unread: readonly Uint8Array[];
  readonly #rest = new Text();
  /** The start of an item that continues in the next chunk. */
  readonly #item = new Text();
  #depth = 0;
  /** The depth inside the list or object being skipped; 0 if nothing is being skipped. */
  #leftOut = 0;
  #inString = false;
  #escaped = false;
  #inItems = false;

  constructor(eachItem: (item: unknown) => void, { head = () => {}, unread = [] }: ItemsOptions) {
    this.#eachItem = eachItem;
    this.#head = head;
    this.#unread = unread.map((name) => new TextEncoder().encode(`"${name}":`));
  }

  read(chunk: Uint8Array): void {
    let from = 0;
    const last = chunk.length - 1;
    // Megabytes go through here byte by byte: local variables are worth it.
    let [depth, leftOut, inString, escaped, inItems] = [
      this.#depth,
      this.#leftOut,
      this.#inString,
      this.#escaped,
      this.#inItems,
    ];
    for (let at = 0; at < chunk.length; at += 1) {
      let byte = chunk[at];
      if (inString) {
        // Most of the input is string content, which can be skipped quickly.
        if (escaped) escaped = false;
        else {
          while (byte !== quote && byte !== backslash && at < last) byte = chunk[(at += 1)];
          if (byte === backslash) escaped = true;
          else if (byte === quote) inString = false;
        }
      } else if (byte === quote) inString = true;
      else if (byte === openBrace || byte === openBracket) {
        depth += 1;
        if (leftOut > 0) continue;
        if (depth === 2 && byte === openBracket) {
          this.#rest.add(chunk, from, at + 1);
          from = at + 1;
          inItems = itemsBegin.test(this.#rest.text().slice(-longestKey));
          if (inItems) this.#head(JSON.parse(`${this.#rest.text()}]}`));
        } else if (depth === 3 && inItems) {
          this.#rest.add(chunk, from, at);
          from = at;
        } else if (depth > 3 && inItems && chunk[at - 1] === colon && this.#isUnread(chunk, at)) {
          this.#item.add(chunk, from, at + 1);
          leftOut = depth;
        }
      } else if (byte === closeBrace || byte === closeBracket) {
        if (depth === leftOut) {
          leftOut = 0;
          from = at;
        }
        depth -= 1;
        if (leftOut > 0) continue;
        if (depth === 2 && inItems) {
          this.#item.add(chunk, from, at + 1);
          from = at + 1;
          this.#eachItem(JSON.parse(this.#item.take()));
        } else if (depth === 1) inItems = false;
      } else if (byte === comma && depth === 2 && inItems) {
        this.#rest.add(chunk, from, at);
        from = at + 1;
      }
    }
    [this.#depth, this.#leftOut, this.#inString, this.#escaped, this.#inItems] = [
      depth,
      leftOut,
      inString,
      escaped,
      inItems,
    ];
    if (leftOut > 0) return;
    (inItems && depth > 2 ? this.#item : this.#rest).add(chunk, from, chunk.length);
  }

  rest(): string {
    return this.#rest.text() + this.#item.text();
  }

  /** Whether the value starting here may be skipped: its name must precede it in the same chunk. */
  #isUnread(chunk: Uint8Array, at: number): boolean {
    for (const name of this.#unread) {
      // Compare from the end, where names differ most.
      let left = name.length;
      while (left > 0 && chunk[at - name.length + left - 1] === name[left - 1]) left -= 1;
      if (left === 0) return true;
    }
    return false;
  }
}

class Text {
  #bytes = Buffer.allocUnsafe(16 * 1024);
  #length = 0;

  add(bytes: Uint8Array, from: number, to: number): void {
    const length = this.#length + to - from;
    if (length > this.#bytes.length) {
      const larger = Buffer.allocUnsafe(Math.max(length, 2 * this.#bytes.length));
      this.#bytes.copy(larger, 0, 0, this.#length);
      this.#bytes = larger;
    }
    this.#bytes.set(bytes.subarray(from, to), this.#length);
    this.#length = length;
  }

  text(): string {
    return this.#bytes.toString("utf8", 0, this.#length);
  }

  take(): string {
    const text = this.text();
    this.#length = 0;
    return text;
  }
}
