/** An import, between two files or two folders, and where it stands. */
export interface Edge {
  file: string;
  line: number;
  from: string;
  to: string;
}

/** Each cycle is reported at the import that closes it. */
export function findCycles(edges: Edge[], what: string) {
  const edgesFrom = Map.groupBy(edges, ({ from }) => from);
  const done = new Set<string>();
  const trail: string[] = [];
  const violations: { file: string; line: number; message: string }[] = [];

  const visit = (node: string): void => {
    if (done.has(node)) return;
    trail.push(node);
    for (const { to, file, line } of edgesFrom.get(node) ?? []) {
      const start = trail.indexOf(to);
      if (start < 0) {
        visit(to);
        continue;
      }
      const cycle = [...trail.slice(start), to].join(" → ");
      const message = `import cycle ${cycle}: these ${what} can't be understood or tested apart; move what they share out of them`;
      violations.push({ file, line, message });
    }
    trail.pop();
    done.add(node);
  };

  for (const node of edgesFrom.keys()) visit(node);
  return violations;
}
