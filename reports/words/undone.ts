import type { JudgedFault } from "../../runner/judging/index.ts";

/** What became of a fault. @param failed the word for an undo that was not verified */
export function undoneInWords(
  { verified, leftToPlatform }: Pick<NonNullable<JudgedFault["undone"]>, "verified" | "leftToPlatform">,
  failed: string,
): string {
  return leftToPlatform ? "left to the platform" : verified ? "undone" : failed;
}
