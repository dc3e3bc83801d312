// What is said about other runs' marks on the platform.
import { advice } from "../../runner/core/advice.ts";
import { listed } from "../../runner/core/counts.ts";
import type { MarkedFault, MarkFinding } from "../../runner/recovery/index.ts";

const maxNamed = 4;

function markedInWords({ run, fault, things }: MarkedFault): string {
  const names = things.map(({ type, namespace, name }) => `${type} ${namespace ? `${namespace}/` : ""}${name}`);
  return `fault ${fault || "(unknown)"} of run ${run || "(unknown)"} is marked as in force on ${listed([...new Set(names)], maxNamed)}`;
}

export function markFindingInWords(finding: MarkFinding): string {
  if (finding.code === "not-searched") {
    const { unseen } = finding;
    const parts = [...new Set(unseen.map(({ what }) => what))];
    return `${listed(parts, maxNamed)} could not be searched for the faults of other runs: ${unseen[0]!.why}`;
  }
  const { marked } = finding;
  if (finding.code === "nearby")
    return `${markedInWords(marked)}, for environment ${marked.environment} in the same account; if that is this platform, give both files the same name`;
  const sweep = finding.isOurs
    ? advice("recover --sweep")
    : `firedrill recover --sweep --env <the file of ${marked.environment}>`;
  if (Number.isNaN(marked.expiresMs)) return `${markedInWords(marked)}; if that run is over, undo it: ${sweep}`;
  const expires = new Date(marked.expiresMs).toISOString().replace(/\.\d+/, "");
  return finding.isOverdue
    ? `${markedInWords(marked)}, and has been overdue since ${expires}; undo it: ${sweep}`
    : `${markedInWords(marked)}, until ${expires} at the latest; wait for that run to end or, if it has died, undo it: ${sweep}`;
}
