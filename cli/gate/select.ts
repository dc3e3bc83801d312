import { selectionWords } from "../../reports/words/gate-selection.ts";
import {
  calledForBy,
  checkPaths,
  parseShard,
  requireMatches,
  shardOf,
  taggedWith,
  type GateDrill,
} from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import { changedPaths, isAmong, trackedPaths } from "../git.ts";
import type { OptionsOf } from "../options.ts";
import type { gate } from "./command.ts";
import type { ChosenSuite, LoadedDrill } from "./suite.ts";

interface Selection {
  readonly selected: readonly GateDrill[];
  /** Why it is these, for every output. */
  readonly notes: readonly string[];
}

/** By tag, by what changed, and then by shard. @throws ExpectedError for a filter that would miss drills by mistake */
export async function selectDrills(
  loaded: readonly LoadedDrill[],
  chosen: ChosenSuite,
  options: OptionsOf<typeof gate>,
): Promise<Selection> {
  const { change, previous, changed, only, shard } = options;
  let selected = loaded.map(({ drill }) => drill);
  checkPaths(chosen.suite.gate.paths, selected, chosen.file ?? "");
  const notes: string[] = [];
  const keep = (option: string, kept: readonly GateDrill[]): void => {
    const before = selected.length;
    selected = selected.filter((drill) => kept.includes(drill));
    notes.push(selectionWords.kept(option, selected.length, before));
  };
  if (only.length > 0) keep(`--only ${only.join(", ")}`, taggedWith(selected, only));
  if (previous && !change) throw new ExpectedError("--previous needs --change, with the new manifests");
  const filters = new Map<string, Selection>();
  if (changed !== undefined) filters.set("--changed", await byChangedFiles(changed, loaded, chosen));
  if (change) filters.set("--change", await (await import("./by-change.ts")).byChange(change, loaded, chosen, options));
  // A drill runs if either calls for it.
  const called = [...filters.values()];
  notes.push(...called.flatMap((one) => one.notes));
  if (filters.size > 0)
    keep(
      [...filters.keys()].join(" with "),
      called.flatMap((one) => one.selected),
    );
  if (shard !== undefined) keep(`--shard ${shard}`, shardOf(selected, parseShard(shard)));
  return { selected, notes };
}

async function byChangedFiles(
  range: string,
  loaded: readonly LoadedDrill[],
  { suite, file }: ChosenSuite,
): Promise<Selection> {
  if (file === undefined)
    throw new ExpectedError(
      "--changed uses a suite's gate.paths, and no suite was given; leave it out, or give a suite",
    );
  const { paths } = suite.gate;
  const changed = await changedPaths(range);
  requireMatches(paths, [...changed, ...(await trackedPaths())], file);
  const all = loaded.map(({ drill }) => drill);
  // Otherwise a pull request could exempt itself, by changing gate.paths too.
  const hasSuite = await isAmong(file, changed);
  const counted = selectionWords.changed(changed.length, range, hasSuite);
  if (hasSuite) return { selected: all, notes: [counted] };
  const selected = calledForBy(changed, paths, all);
  // A drill's file may be a link, or in a submodule.
  for (const { drill, call } of loaded)
    if (/[/.]/.test(call.drill) && (await isAmong(call.drill, changed))) selected.push(drill);
  const named = Object.values(paths).flat();
  const unnamed = all.flatMap(({ id, tags }) => ([id, ...tags].some((word) => named.includes(word)) ? [] : id));
  return { selected, notes: [counted, ...(unnamed.length > 0 ? [selectionWords.unnamed(unnamed)] : [])] };
}
