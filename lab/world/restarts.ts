import { rmSync, writeFileSync } from "node:fs";
import type { SabotageRegistry } from "../sabotage.ts";
import { paths } from "./mounts.ts";

/** Tells machines whether to restart programs that have exited: they don't while the file exists. */
export function followRestarts(sabotage: Pick<SabotageRegistry, "isOn" | "onChange">): void {
  sabotage.onChange(() => {
    if (sabotage.isOn("no-restart")) writeFileSync(paths.noRestart, "");
    else rmSync(paths.noRestart, { force: true });
  });
}
