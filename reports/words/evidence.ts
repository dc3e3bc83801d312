import type { Evidence, TestedRun, WeaknessFound } from "../../runner/campaigns/index.ts";
import type { Receipt, VerifiedRun } from "../../runner/journal/index.ts";

export function ranBy({ by }: Pick<TestedRun, "by">): string {
  if (by === null) return "not recorded";
  const { user, host, ci, aws, kubernetes } = by;
  return [
    `${user} on ${host}${ci ? `, ${ci.name}${ci.job === undefined ? "" : ` job ${ci.job}`}` : ""} (claimed)`,
    aws !== undefined && `AWS ${aws}`,
    kubernetes !== undefined && `Kubernetes ${kubernetes}`,
  ]
    .filter(Boolean)
    .join(", ");
}

export function approvedBy({ approval, planHash }: Pick<TestedRun, "approval" | "planHash">): string {
  if (approval === null) return "no approval recorded";
  return `${approval.by}${approval.cosigner ? ` and ${approval.cosigner.by}` : ""}, ${approval.at.slice(0, 16).replace("T", " ")} UTC, ${approval.verified ? "signed" : "not signed"}${approval.hash === planHash ? "" : ", all plans of the drill"}`;
}

export function drillFileOf({ drillFile }: Pick<TestedRun, "drillFile">): string {
  if (drillFile === null) return "not recorded";
  const { path, commit, changed } = drillFile;
  return `${path}${commit === undefined ? ", in no commit" : ` at ${commit}`}${changed === true ? ", changed since that commit" : ""}`;
}

export function recordOf({ record: { changes, proof, signature } }: Pick<TestedRun, "record">): string {
  if (changes.length > 0) return `CHANGED: ${changes.join("; ")}`;
  switch (proof) {
    case "signature":
      return `signed by ${signature?.signer ?? signature?.key ?? "a key"}${signature?.expired ? ", whose key has since expired" : ""}`;
    case "hashes":
      return "its hashes fit; not signed";
    case "none":
      return "no hashes, not signed";
  }
}

export const stateWords: Readonly<Record<WeaknessFound["state"], string>> = {
  open: "open",
  addressed: "addressed: the same drill held later",
  "drill changed": "open: only a changed drill has held since",
};

/** What a reader must know before relying on the rest. */
export function caveats({ runs, days, findings }: Evidence): string[] {
  const changedDays = days.filter(({ record }) => record.changes.length > 0).length;
  const count = (of: (run: TestedRun) => boolean): number => runs.filter(of).length;
  const told = (many: number, what: string): string[] => (many === 0 ? [] : [`${many} of ${runs.length} runs ${what}`]);
  return [
    ...told(
      count(({ record }) => record.changes.length > 0),
      "have a record that was changed after it was written: they address no finding",
    ),
    ...(changedDays > 0
      ? [`${changedDays} of ${days.length} game days have a record that was changed after it was written`]
      : []),
    ...told(
      count(({ record }) => record.changes.length === 0 && record.proof !== "signature"),
      "are not signed: whoever could write to their folders could change them undetected",
    ),
    ...told(
      count(({ record }) => record.signature?.expired === true),
      "are signed with a key that has since expired: whoever still has it could have backdated them",
    ),
    ...told(
      count(({ by }) => by === null),
      "don't say who ran them",
    ),
    ...told(
      count(({ approval }) => approval === null),
      "have no recorded approval",
    ),
    ...told(
      count(({ verdict }) => verdict === "inconclusive"),
      "gave no answer",
    ),
    ...(findings.some(({ state }) => state === "drill changed")
      ? ["where only a changed drill has held, somebody has to say whether the change was meant to hide the finding"]
      : []),
  ];
}

/** What `verify`, `evidence` and `history` say about the record of a run. */
export const recordWords = {
  changed: (run: string, changes: readonly string[]) =>
    `${run} was changed after it was written: ${changes.join("; ")}`,
  leftOut: ({ folder, why }: Evidence["odd"][number]) => `${folder} is left out: ${why}`,
  /** It may be on another machine, or have been deleted because it was old: only a person can tell. */
  missing: ({ from }: Receipt) => `it is missing, so it can't be verified; there is a receipt ${from}`,
  previousMissing: (run: string) => `the run before it, ${run}, is missing and can't be verified`,
  previousChanged: (run: string, why: string) => `the run before it, ${run}: ${why}`,
  noReceipt: (against: string | undefined, run = "it") => `${against} has no receipt for ${run}`,
};

export function verifiedText(
  { run, lines, changes, proof, signature, receipts = [], notes }: VerifiedRun,
  folder: string,
): string {
  const whole = {
    signature: "unchanged since it was signed",
    hashes: "its hashes match",
    none: "no signature and no hashes: it can't be verified",
  }[proof];
  const signer =
    signature &&
    `signed up to line ${signature.lines} by ${signature.signer === null ? "the key" : `${signature.signer}, key`} ${signature.key}`;
  return [
    `${run ?? folder}: ${changes.length > 0 ? "CHANGED" : whole} (${lines} lines)`,
    ...changes.map((change) => `  ${change}`),
    ...(signer === null ? [] : [`  ${signer}`]),
    ...receipts.map((receipt) => `  up to line ${receipt.lines} it matches the receipt ${receipt.from}`),
    ...notes.map((note) => `  note: ${note}`),
  ].join("\n");
}
