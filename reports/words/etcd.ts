/** How the etcd that came back differs from the one before. */
import { count, listedInProse } from "../../runner/core/counts.ts";
import type { Absence } from "../../runner/journal/index.ts";
import type { RunFacts } from "../../runner/judging/index.ts";

export function etcdAbsenceInWords(absence: Extract<Absence, { code: `etcd-${string}` }>): string {
  switch (absence.code) {
    case "etcd-split":
      return `etcd has split: ${listedInProse(absence.endpoints)} ${absence.endpoints.length === 1 ? "no longer belongs" : "no longer belong"} to the cluster`;
    case "etcd-voters":
      return `etcd has ${count(absence.has, "voter")} instead of ${absence.of}${absence.silent > 0 ? `, and only ${absence.has - absence.silent} of them answered` : ""}`;
    case "etcd-replaced":
      return `etcd no longer has the same voters: ${listedInProse(absence.names)} ${absence.names.length === 1 ? "was" : "were"} replaced or removed (if that is intended, give the fault comesBack: false)`;
    case "etcd-leaders":
      return absence.leaders === 0
        ? "etcd has no leader"
        : `etcd's members follow ${absence.leaders} different leaders`;
    case "etcd-alarm":
      return `etcd has raised the alarm ${absence.name}`;
  }
}

/** Those that a command was free to remove. */
export function removedVoters({ notes }: RunFacts): string[] {
  const names = notes.flatMap(({ fact }) => (fact.code === "voter-removed" ? [fact.name] : []));
  if (names.length === 0) return [];
  return [
    `etcd ${names.length === 1 ? `voter ${names[0]} was` : `voters ${listedInProse(names)} were`} replaced or removed`,
  ];
}
