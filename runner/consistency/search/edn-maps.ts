import { BadRecord } from "../records.ts";
import { past, readEdn, Unfinished, type Edn } from "./edn.ts";

/** What may stand between maps: vectors and lists around them, and comments. */
const between = /(?:[\s,[\]()]|;[^\n]*)*/y;
/** No operation is longer. */
const longestMap = 65_536;

/**
 * Takes the maps out of a text line by line, in their order: a line may have several, and a map may go on in the next
 * lines.
 */
export class EdnMaps {
  #begun = "";
  #begunAt = 0;

  /** Whether the next line goes on with a map. */
  get isWithin(): boolean {
    return this.#begun !== "";
  }

  /**
   * @returns the maps that end in this line, each with the line in which it begins
   * @throws BadRecord where something else stands there
   */
  *take(line: string, number: number): Generator<{ readonly map: Edn; readonly begunAt: number }> {
    const text = `${this.#begun}${line}\n`;
    let begunAt = this.isWithin ? this.#begunAt : number;
    this.#begun = "";
    for (let at = past(between, text, 0); at < text.length; begunAt = number) {
      if (text[at] !== "{" && text[at] !== "#")
        throw new BadRecord(`has ${JSON.stringify(text.slice(at, at + 20))} where an operation should be`);
      let end: number;
      let map: Edn;
      try {
        ({ value: map, end } = readEdn(text, at));
      } catch (error) {
        if (!(error instanceof Unfinished)) throw error;
        [this.#begun, this.#begunAt] = [text.slice(at), begunAt];
        if (this.#begun.length > longestMap) this.end();
        return;
      }
      yield { map, begunAt };
      at = past(between, text, end);
    }
  }

  /** A last operation that was cut short is left out. @throws BadRecord where more than that would be lost */
  end(): void {
    if ((this.#begun.match(/:type\s/g) ?? []).length > 1)
      throw new BadRecord(
        `has an operation in line ${this.#begunAt} that does not end; is a bracket or a quote missing?`,
      );
  }
}
