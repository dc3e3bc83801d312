import { afterTest } from "./scratch.ts";

/** Makes standard error a terminal for the rest of this test. Returns the lines that it gets. */
export function onTerminal(): string[] {
  const lines: string[] = [];
  const { isTTY } = process.stderr;
  const write = process.stderr.write.bind(process.stderr);
  afterTest(() => Object.assign(process.stderr, { isTTY, write }));
  Object.assign(process.stderr, { isTTY: true, write: (text: string) => lines.push(text.trimEnd()) > 0 });
  return lines;
}
