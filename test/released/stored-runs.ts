// Runs that releases recorded, with the report.json that they wrote; they are never regenerated. Of 0.2.0,
// `etcd-zone-plus-one` and `zones-split` ran in a lab, the others in simulated time. Those of 0.3.0 ran on real processes
// and kubelets, and all but `rollout-drops-requests` are held without a proof that later rules ask for.
// Of 0.4.0, `etcd-leader-loss` ran in a lab, the others on a real HTTP server. In `third-of-requests-fail` and
// `third-of-writes-fail`, a third of all calls fail for 20 s, and they are held against a `longestOutage` of 5 s.
// `failures-before-the-fault` is broken, although its service was already down for most of the baseline.
import { globSync, readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { gunzipSync } from "node:zlib";
import { put, root } from "../scratch.ts";

const rulesByRelease = { "0.2.0": 2, "0.3.0": 3, "0.4.0": 4 };

export const storedRuns = Object.entries(rulesByRelease).flatMap(([release, rules]) => {
  const folder = join(import.meta.dirname, `stored-${release}`);
  return readdirSync(folder).map((name) => ({ name, release, rules, folder }));
});

/** @returns the run's folder */
export function unpack(name: string, into: string): string {
  const { folder } = storedRuns.find((run) => run.name === name)!;
  for (const file of readdirSync(join(folder, name)))
    put(into, join(name, basename(file, ".gz")), gunzipSync(readFileSync(join(folder, name, file))));
  return join(into, name);
}

/** The paths of all saved journals, of every version. */
export function savedJournals(unpackInto: string): string[] {
  return [
    ...globSync(join(root, "test/{journals/*,released/stored/*/journal}.ndjson")).sort(),
    ...storedRuns.map(({ name }) => join(unpack(name, unpackInto), "journal.ndjson")),
  ];
}
