import { proposeLimits, openLimits } from "../../runner/planning/index.ts";
import { visibleLines } from "../terminal/output.ts";

/** What an environment without limits or opt-in should add, and why. */
interface ProposedBounds {
  readonly says: string;
  /** YAML for the environment file. */
  readonly add: string;
}

/** Undefined where it has both, or needs none. */
export async function proposedBounds(input: Parameters<typeof proposeLimits>[0]): Promise<ProposedBounds | undefined> {
  const says = openLimits(input.world.environment);
  return says === undefined ? undefined : { says, add: await proposeLimits(input) };
}

/** For people, who copy the end of it into the file. Ends in a newline. */
export function boundsText({ says, add }: ProposedBounds, file: string): string {
  return visibleLines(`\nwarning: ${says}\n\nAdd to ${file}:\n\n${add}`);
}
