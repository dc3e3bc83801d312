/** A clause as a sentence. Begin no clause with a name: it would get a capital. */
export function sentence(clause: string): string {
  const begun = /^etcd\b/.test(clause) ? clause : `${clause.slice(0, 1).toUpperCase()}${clause.slice(1)}`;
  return /[.!?…]$/.test(begun) ? begun : `${begun}.`;
}

/** A reason after a colon, if there is one. */
export function because(why: string | undefined): string {
  return why ? `: ${why}` : "";
}

/** The same in parentheses, for a clause that goes on or has a colon already. */
export function aside(why: string | undefined): string {
  return why ? ` (${why})` : "";
}

export function was(n: number): string {
  return n === 1 ? "was" : "were";
}

/** Clauses in a row, without those that have nothing to say. */
export function clauses(...all: readonly (string | false | undefined)[]): string {
  return all.filter(Boolean).join("; ");
}

/** The same for what may be many: the first three, and how many more. */
export function firstClauses(all: readonly string[]): string {
  return clauses(...(all.length > 4 ? [...all.slice(0, 3), `and ${all.length - 3} more`] : all));
}
