interface Missing {
  readonly from: number;
  readonly to: number;
}

/**
 * Checks entry numbers as they come. A duplicate, as after a retried write
 * or files that were joined, must not be counted twice; one that was missing may come later.
 *
 * @returns a function that takes the next entry's number: `afterGap` is the number before the gap that it ends
 */
export function entryOrder(): (seq: number) => { readonly isRepeated: boolean; readonly afterGap?: number } {
  let highest: number | undefined;
  let missing: Missing[] = [];
  return (seq) => {
    const last = highest;
    if (last === undefined || seq > last) {
      highest = seq;
      if (last === undefined || seq === last + 1) return { isRepeated: false };
      missing.push({ from: last + 1, to: seq - 1 });
      return { isRepeated: false, afterGap: last };
    }
    const gap = missing.find(({ from, to }) => seq >= from && seq <= to);
    if (!gap) return { isRepeated: true };
    const left = [
      { from: gap.from, to: seq - 1 },
      { from: seq + 1, to: gap.to },
    ].filter(({ from, to }) => from <= to);
    missing = [...missing.filter((one) => one !== gap), ...left];
    return { isRepeated: false };
  };
}
