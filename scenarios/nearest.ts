// The command line loads this for its help, so it imports nothing.

/** The known word that was most likely meant; undefined if none is close. */
export function nearest(word: string, known: readonly string[]): string | undefined {
  let best: string | undefined;
  // Allow one typo per three letters; anything further away is a different word.
  let bestDistance = Math.max(1, Math.floor(Math.min(word.length, 40) / 3)) + 1;
  for (const candidate of known) {
    if (Math.abs(candidate.length - word.length) >= bestDistance) continue;
    const distance = editDistance(word.toLowerCase(), candidate.toLowerCase());
    if (distance < bestDistance) [best, bestDistance] = [candidate, distance];
  }
  return best;
}

/** `did you mean x?`; undefined if no other word is close. */
export function meant(word: string, known: readonly string[]): string | undefined {
  const near = nearest(word, known);
  return near === undefined || near === word ? undefined : `did you mean ${near}?`;
}

/** `did you mean x?`, or all known words if none is close. */
export function suggest(word: string, known: readonly string[], what: string): string {
  return meant(word, known) ?? (known.length > 0 ? `${what}: ${known.join(", ")}` : `there are no ${what}`);
}

/** Like {@link suggest}, for a value that must be one of a few. */
export function suggestOne(word: string, known: readonly string[]): string {
  return meant(word, known) ?? `give one of ${known.join(", ")}`;
}

/** Counts insertions, deletions, substitutions and swaps of neighbours. */
function editDistance(a: string, b: string): number {
  let before: number[] = [];
  let row = Array.from({ length: b.length + 1 }, (_, j) => j);
  for (let i = 1; i <= a.length; i++) {
    const next = [i];
    for (let j = 1; j <= b.length; j++) {
      const cost = a[i - 1] === b[j - 1] ? 0 : 1;
      let least = Math.min(row[j]! + 1, next[j - 1]! + 1, row[j - 1]! + cost);
      if (i > 1 && j > 1 && a[i - 1] === b[j - 2] && a[i - 2] === b[j - 1]) least = Math.min(least, before[j - 2]! + 1);
      next.push(least);
    }
    [before, row] = [row, next];
  }
  return row[b.length]!;
}
