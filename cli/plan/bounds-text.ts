import { proposeLimits, openLimits } from "../../runner/planning/index.ts";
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

/** Ends with the YAML to copy into the file. */
export function boundsText({ says, add }: ProposedBounds, file: string): string {
  return visibleLines(`\nwarning: ${says}\n\nAdd to ${file}:\n\n${add}`);
}
