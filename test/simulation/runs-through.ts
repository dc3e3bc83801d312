import { readFileSync } from "node:fs";
import { Session, type Profiler } from "node:inspector";
import { setFlagsFromString } from "node:v8";
import { mutants } from "./mutants.ts";

/** Instead of a mutant's name: plants none, and reports which ones each life could have revealed. */
export const countingRuns = "none";
const root = new URL("../../", import.meta.url);

/** For all threads of this process. Code that V8 has optimized doesn't count its calls. */
export function optimize(isOn: boolean): void {
  for (const compiler of ["opt", "maglev"]) setFlagsFromString(isOn ? `--${compiler}` : `--no-${compiler}`);
}

/**
 * Starts counting coverage in this thread.
 *
 * @returns a function that lists the mutants whose code has run since its last call: a life can reveal no others
 */
export function countRuns(): () => string[] {
  const places = Map.groupBy(mutants, ({ file }) => new URL(file, root).href);
  const offsets = new Map(
    mutants.map(({ name, file, code }) => {
      const offset = readFileSync(new URL(file, root), "utf8").indexOf(code);
      return [name, offset + code.search(/\S/)];
    }),
  );
  const session = new Session();
  session.connect();
  session.post("Profiler.enable");
  session.post("Profiler.startPreciseCoverage", { callCount: true, detailed: true });
  return () => {
    let scripts: readonly Profiler.ScriptCoverage[] = [];
    session.post("Profiler.takePreciseCoverage", (error, taken) => {
      if (error) throw error;
      scripts = taken.result;
    });
    return scripts.flatMap(({ url, functions }) => {
      const ranges = places.has(url) ? functions.flatMap((one) => one.ranges) : [];
      return (places.get(url) ?? []).flatMap(({ name }) => {
        const around = ranges.filter(
          ({ startOffset, endOffset }) => startOffset <= offsets.get(name)! && offsets.get(name)! < endOffset,
        );
        const innermost = around.toSorted((a, b) => a.endOffset - a.startOffset - (b.endOffset - b.startOffset))[0];
        return innermost && innermost.count > 0 ? [name] : [];
      });
    });
  };
}
