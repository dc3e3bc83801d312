import { isKill, type Plan } from "../core/index.ts";
import type { Kinds } from "../kinds/index.ts";
import type { Lacks } from "./doctor.ts";

/** What can't be tested before something is broken, one sentence each. */
export function untriedOf({ faults, responses = [] }: Plan, kinds: Kinds, { untried: actions = [] }: Lacks): string[] {
  const undos = [...faults, ...responses]
    .filter((act) => !isKill(act) && !act.surge && !kinds.faults[act.kind]?.triesUndo)
    .map(({ id, kind }) => `${id} (${kind})`);
  return [
    ...(undos.length > 0 ? [`the undo of ${undos.join(", ")} can't be tried before the fault`] : []),
    ...(actions.length > 0
      ? [`no dry run shows whether AWS allows ${actions.join(", ")}; firedrill doctor can ask its policy simulator`]
      : []),
  ];
}
