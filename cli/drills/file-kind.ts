import { environmentLimitBytes } from "../../runner/environment/index.ts";
import { isMapping, readYaml } from "../../scenarios/yaml-tree.ts";

export type Kind = "drill" | "suite" | "game day" | "environment";

/** Tells drills, suites and game days apart by their top-level keys. */
export async function kindOf(text: string): Promise<Kind | undefined> {
  // A line that begins like this is a top-level key: no parsing is needed to see that.
  if (/^(faults|probes|slos):/m.test(text)) return "drill";
  const { value } = readYaml(text, { quiet: true, limitBytes: environmentLimitBytes });
  if (!isMapping(value)) return undefined;
  if (["faults", "probes", "slos"].some((key) => key in value)) return "drill";
  if (!("drills" in value) && !("schedule" in value)) return undefined;
  const [{ gamedaySchema }, { suiteSchema }] = await Promise.all([
    import("../../scenarios/gameday.ts"),
    import("../../scenarios/suite.ts"),
  ]);
  const ofGameday = Object.keys(gamedaySchema.shape).filter((key) => !(key in suiteSchema.shape));
  return ofGameday.some((key) => key in value) ? "game day" : "suite";
}
