const head = /^\{(?:"\w+":(?:[\d.]+|"[^"\\]*"),){1,8}"raw":\[/;
const tail = /^\](?:,"hash":"[^"\\]*")?\}$/;
/** Shorter lines gain nothing. */
const minLength = 400;
/** Up to here, digits and their power of ten are exact, so dividing them rounds as `JSON.parse` does. */
const maxNumberLength = 15;
const [quote, comma, point, zero, open, close, good] = [0x22, 0x2c, 0x2e, 0x30, 0x5b, 0x5d, 0x67];
/** Readers keep a run's first entries, from which V8 would learn to allocate a literal in the old generation. */
const template = [0, 0, "g"];

/**
 * `JSON.parse` for a line of a journal. Most of a long run's lines only list observations such as `[1.5,2.25,"g"]`,
 * and V8 takes longer to convert their decimals than the judge takes for all its rules.
 *
 * @throws SyntaxError
 */
export function parseLine(line: string): unknown {
  const start = line.length < minLength ? undefined : head.exec(line)?.[0];
  if (start === undefined) return JSON.parse(line);
  const raw: unknown[] = [];
  const bytes = bytesOf(line.slice(start.length));
  const cursor = { at: 0 };
  while (bytes[cursor.at++] === open) {
    const startMs = readNumber(bytes, cursor);
    const endMs = readNumber(bytes, cursor);
    const { at } = cursor;
    const isGood = bytes[at] === quote && bytes[at + 1] === good && bytes[at + 2] === quote && bytes[at + 3] === close;
    if (!isGood || Number.isNaN(startMs + endMs)) break;
    const one = template.slice();
    one[0] = startMs;
    one[1] = endMs;
    raw.push(one);
    cursor.at += 5;
    if (bytes[at + 4] === comma) continue;
    const end = line.slice(start.length + at + 4);
    if (!tail.test(end)) break;
    return Object.assign(JSON.parse(start + end) as object, { raw });
  }
  return JSON.parse(line);
}

const reused = Buffer.allocUnsafe(1 << 16);

/** Valid until the next call. Whatever lies beyond the text begins with a zero, at which every reader here stops. */
function bytesOf(text: string): Uint8Array {
  if (3 * text.length >= reused.length) return Buffer.from(text);
  reused[reused.write(text)] = 0;
  return reused;
}

/** Reads a plain decimal of at least 1, and the comma after it; NaN for anything else. */
function readNumber(bytes: Uint8Array, cursor: { at: number }): number {
  const from = cursor.at;
  let at = from;
  let code = bytes[at]!;
  if (code === zero || !isDigit(code)) return Number.NaN;
  let digits = 0;
  let scale = 1;
  for (; isDigit(code); code = bytes[++at]!) digits = 10 * digits + (code - zero);
  if (code === point) {
    for (code = bytes[++at]!; isDigit(code); code = bytes[++at]!) {
      digits = 10 * digits + (code - zero);
      scale *= 10;
    }
    if (scale === 1) return Number.NaN;
  }
  cursor.at = at + 1;
  return code === comma && at - from <= maxNumberLength ? digits / scale : Number.NaN;
}

const isDigit = (code: number): boolean => code >= zero && code <= zero + 9;
