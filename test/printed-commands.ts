/** The lines of an output that are commands, found as a reader would: by how they begin. */
export function commandsIn(output: string): string[] {
  return (output.match(/^\s+(?:kubectl|aws|etcdctl|ssh|printf|firedrill permissions) .*/gm) ?? []).map((line) =>
    line.trim(),
  );
}
