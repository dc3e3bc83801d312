// The ids of fault steps and of workloads have one parser each. Code that takes them apart by itself misses cases.
import type { Violation } from "./import-rules.ts";

/** Where in the product these ids may be taken apart; nowhere else. */
const PARSES_IDS = /^runner\/core\/(?:fault-step|workload-ref)\.ts$/;

const SPLITS = [
  /\b(?:id|fault|ref|workload|owner|service)[?!]?\.(?:split|indexOf|includes)\("\/"\)/,
  /["^(|](?:deployment|statefulset|daemonset|replicaset|rollout|job)\)?(?:\\\/|\/"[).])/,
];

/** Finds code that splits the id of a fault step or of a workload, or that tests for the prefix of a kind. */
export function checkIdParsing(files: readonly { path: string; source: string }[]): Violation[] {
  const message = "don't take an id apart here; use runner/core/workload-ref.ts, or the `step` of a fault";
  return files
    .filter(({ path }) => /^(?:runner|reports|cli)\//.test(path) && !PARSES_IDS.test(path))
    .flatMap(({ path, source }) =>
      source
        .split("\n")
        .flatMap((line, index) =>
          SPLITS.some((split) => split.test(line)) ? { file: path, line: index + 1, message } : [],
        ),
    );
}
