import type { Coverage, CoverageCell, Proof } from "../../runner/campaigns/index.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { utcOf } from "./times.ts";
import { lookOf, signs, type Look } from "./looks.ts";
import { inOneMessage } from "./verdict/fields.ts";

export const coverageWords = {
  title: (environment: string) => `What is proven in ${environment}`,
  noPlatform:
    "Without an environment file (--env), services that were never drilled are missing, and changes are unknown.",
  platformUnread: (why: string) => `services that were never drilled are missing, and changes are unknown: ${why}`,
  otherPlatform: (runs: number, name: string) =>
    `Left out: ${count(runs, "run")} on another cluster or account that is also called ${name}.`,
  unread: (folders: readonly string[]) => `Left out as unreadable: ${listed(folders, 3)}. firedrill history says why.`,
  openCell:
    "A cell opens its report if that is on this machine. For any other, point at it and use firedrill report <run>.",
};

function age(ms: number): string {
  const minutes = Math.floor(ms / 60_000);
  if (minutes < 60) return minutes === 0 ? "now" : `${minutes} min`;
  return minutes < 48 * 60 ? `${Math.floor(minutes / 60)} h` : `${Math.floor(minutes / (24 * 60))} d`;
}

/** Coverage asks for more than a plain pass: that requests were served while the fault lasted. */
export function proofLook({ verdict, judgesTraffic, qualifications }: Proof): Look {
  return lookOf({ value: verdict, qualifications: qualifications ?? (judgesTraffic ? [] : [{ code: "no-requests" }]) });
}

/** `✓ 3 d`, `✓ 3 d changed`, `– never`. */
export function proofLabel(proof: Proof | null): string {
  if (!proof) return "– never";
  const mark = { changed: " changed", unknown: " *", unchanged: "" }[proof.since.state];
  return `${proofLook(proof).sign} ${age(proof.ageMs)}${mark}`;
}

export function proofDescription({ headline, fields, run, startedAt, since }: Proof): string {
  const change = {
    changed: `Changed since: ${since.parts.join(", ")}.`,
    unknown: "It is not known whether the service has changed since.",
    unchanged: "Unchanged since.",
  }[since.state];
  return `${inOneMessage(headline, { fault: fields?.fault, notTested: fields?.notTested })} ${change} Run ${run}, ${utcOf(startedAt).slice(0, 16)} UTC.`;
}

/** Each cell is in one of these. */
export function coverageTally({ services }: Coverage): [label: string, cells: number][] {
  const stateOf = ({ last }: CoverageCell) =>
    last?.verdict === "held" ? last.since.state : (last?.verdict ?? "never");
  const byState = Object.groupBy(
    services.flatMap(({ cells }) => cells),
    stateOf,
  );
  const { unchanged = [], changed = [], unknown = [], broken = [], inconclusive = [], never = [] } = byState;
  return [
    ["held and unchanged", unchanged.length],
    ["held, but changed since", changed.length],
    ["held, changes unknown", unknown.length],
    ["broken", broken.length],
    ["without a verdict", inconclusive.length],
    ["never drilled", never.length],
  ];
}

export function coverageHeadline(coverage: Coverage): string {
  const parts = coverageTally(coverage).flatMap(([label, cells]) => (cells > 0 ? `${cells} ${label}` : []));
  if (parts.length === 0) return "No service or run was found.";
  return `${count(coverage.services.length, "service")}, from ${count(coverage.runs, "run")}. Cells: ${parts.join("; ")}.`;
}

/** Explains the marks that occur. */
export function coverageNotes({ services, removed }: Coverage): string[] {
  const cells = services.flatMap((service) => service.cells);
  const proofs = cells.flatMap(({ last }) => last ?? []);
  const unread = [...new Set(proofs.flatMap(({ since }) => since.unread))];
  return [
    proofs.some(({ since }) => since.state === "unknown") && "* It is not known whether the service has changed since.",
    proofs.some((proof) => proofLook(proof).tone === "qualified") &&
      `${signs.qualified} It recovered, but the run doesn't show that requests were served meanwhile.`,
    cells.some(({ failure }) => failure === "other") && "other: any other fault, or several at once.",
    unread.length > 0 && `For some services, these could not be compared: ${unread.join(", ")}.`,
    removed.length > 0 && `Drilled, but no longer there: ${listed(removed, 5)}.`,
  ].filter((note) => note !== false);
}
