import { hasLimitsKey, type Environment } from "../../runner/environment/index.ts";
import { proposeLimits, openLimits } from "../../runner/planning/index.ts";
import { isMapping, readYaml } from "../../scenarios/yaml-tree.ts";
import { visibleLines } from "../terminal/output.ts";

interface ProposedBounds {
  readonly says: string;
  readonly add: string;
}

/** The limits and opt-in that an environment should add; undefined if it has both, or needs neither. */
export async function proposedBounds(input: Parameters<typeof proposeLimits>[0]): Promise<ProposedBounds | undefined> {
  const says = openLimits(input.world.environment);
  return says === undefined ? undefined : { says, add: await proposeLimits(input) };
}

/** Ends with the YAML to copy into the file, or with why there is none. */
export function boundsText({ says, add }: ProposedBounds, environment: Environment, file: string): string {
  const proposal = readYaml(add).value;
  if (!isMapping(proposal)) return visibleLines(`\nwarning: ${says}\n\n${add.replace(/^# /, "")}`);
  const replaces = "limits" in proposal && hasLimitsKey(environment);
  return visibleLines(
    `\nwarning: ${says}\n\n${replaces ? `In ${file}, replace limits with` : `Add to ${file}`}:\n\n${add}`,
  );
}
