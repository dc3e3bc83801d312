import { join } from "node:path";
import { waitingFor } from "../../reports/words/gate.ts";
import { slotWords } from "../../reports/words/status.ts";
import type { Reporter, SlotDrill } from "../../runner/campaigns/index.ts";
import { logOf } from "../campaign/launcher.ts";

export function slotReporter(
  slot: string,
  { out, logs }: { readonly out: string; readonly logs: string },
  note: (text: string) => void,
): Reporter<SlotDrill> {
  return {
    onBegin: ({ drill, run }) => note(slotWords.begins(drill, slot, logOf(logs, run))),
    onEnd: (ended) => note(slotWords.ended(ended.drill, slot, ended, join(out, ended.run))),
    onWait: (lacks) => note(waitingFor(lacks)),
  };
}
