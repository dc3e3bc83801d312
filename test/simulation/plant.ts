import { registerHooks } from "node:module";

/** A deliberate bug in the engine, which the simulation must find. */
export interface Mutant {
  readonly name: string;
  /** For one that takes long to find: the seed that exposed it last time, which is tried before the search. */
  readonly seed?: number;
  /** From the root of the checkout. */
  readonly file: string;
  /** Occurs there exactly once; white space and trailing commas don't matter. */
  readonly code: string;
  readonly instead: string;
}

export function mutated(source: string, { name, file, code, instead }: Mutant): string {
  const [before, after, ...more] = source.split(howeverFormatted(code));
  if (before === undefined || after === undefined || more.length > 0)
    throw new Error(`mutant "${name}": its code is not in ${file} exactly once: adapt the mutant`);
  return `${before}${instead}${after}`;
}

function howeverFormatted(code: string): RegExp {
  const characters = code.replaceAll(/\s|,(?=\s*[)\]}])/g, "").split("");
  return new RegExp(
    characters.map((each) => `${")]}".includes(each) ? ",?\\s*" : ""}${each.replace(/\W/, "\\$&")}`).join("\\s*"),
  );
}

/** Modules that are imported from now on have the mutant in them. */
export function plant(mutant: Mutant): void {
  registerHooks({
    load(url, context, nextLoad) {
      const loaded = nextLoad(url, context);
      return url.endsWith(`/${mutant.file}`) ? { ...loaded, source: mutated(String(loaded.source), mutant) } : loaded;
    },
  });
}
