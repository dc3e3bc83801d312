const bytesEach = 120;

/**
 * Configurations from which no order went on. One that has used more of the operations without an answer can do less:
 * it need not be tried, either.
 */
export class DeadEnds {
  /** Their approximate size in memory. */
  bytes = 0;
  /** By all but that: which of those without an answer were used, as bits. */
  readonly #used = new Map<string, Int32Array[]>();

  get isEmpty(): boolean {
    return this.#used.size === 0;
  }

  add(configuration: string, used: Int32Array): void {
    const known = this.#used.get(configuration);
    if (known) known.push(used.slice());
    else this.#used.set(configuration, [used.slice()]);
    this.bytes += bytesEach + configuration.length + used.byteLength;
  }

  has(configuration: string, used: Int32Array): boolean {
    return (
      this.#used.get(configuration)?.some((fewer) => fewer.every((word, index) => (word & ~used[index]!) === 0)) ??
      false
    );
  }
}
