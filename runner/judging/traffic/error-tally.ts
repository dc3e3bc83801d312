export interface ErrorCount {
  /** What differed between its occurrences is replaced by `…`. */
  readonly message: string;
  readonly count: number;
}

const word = /[\w…-]+(?:[.:][\w…-]+)*/g;
/** These numbers say which error it is. */
const beforeCode = /\b(?:code|status|HTTP) $/;
/** Long messages are cut off, at a place that depends on the length of their ids. */
const comparedLength = 100;

/** Replaces each id, address and number of a message. */
function withVariables(message: string, replace: (variable: string) => string): string {
  return message.replaceAll(word, (one, at: number) => {
    const isCode = /^\d{1,3}$/.test(one) && (at === 0 || beforeCode.test(message.slice(Math.max(0, at - 8), at)));
    return /[\d…]/.test(one) && !isCode ? replace(one) : one;
  });
}

const shapeOf = (message: string): string => withVariables(message, () => "…").slice(0, comparedLength);

export const isSameError = (a: string, b: string): boolean => shapeOf(a) === shapeOf(b);

function shared(known: string, message: string): string {
  const variables: string[] = [];
  withVariables(message, (one) => (variables.push(one), one));
  return withVariables(known, (one) => (one === variables.shift() ? one : "…"));
}

/**
 * Counts errors by their message, regardless of its ids, addresses and numbers. When it is full, a new message replaces
 * the rarest, so a count may be too low, but never too high.
 */
export class ErrorTally {
  readonly #capacity: number;
  readonly #byShape = new Map<string, ErrorCount>();

  constructor(capacity = 64) {
    this.#capacity = capacity;
  }

  add(message: string, count = 1): void {
    const shape = shapeOf(message);
    const known = this.#byShape.get(shape);
    if (!known && this.#byShape.size >= this.#capacity)
      this.#byShape.delete([...this.#byShape].reduce((a, b) => (b[1].count < a[1].count ? b : a))[0]);
    this.#byShape.set(shape, {
      message: known && known.message !== message ? shared(known.message, message) : message,
      count: (known?.count ?? 0) + count,
    });
  }

  /** Most frequent first. */
  get counts(): ErrorCount[] {
    return [...this.#byShape.values()].sort((a, b) => b.count - a.count);
  }
}
