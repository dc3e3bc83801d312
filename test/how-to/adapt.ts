// Entries for the `replace` and `before` of `followPage`, which fit a how-to to the platform of a test.
type Replacements = Record<string, string>;

/** Leaves out the commands that begin with these texts. */
export const withoutLines = (...starts: string[]): Replacements =>
  Object.fromEntries(starts.map((start) => [start, `: # ${start}`]));

/** Leaves out the `sh` blocks that begin with these texts, together with their output. */
export const withoutBlocks = (...starts: string[]): Replacements =>
  Object.fromEntries(starts.map((start) => [`\`\`\`sh\n${start}`, `\`\`\`omitted\n${start}`]));

/** Adds `--yes` after these texts, because the test's shell has no terminal on which to confirm. */
export const confirmed = (...commands: string[]): Replacements =>
  Object.fromEntries(commands.map((command) => [command, `${command} --yes`]));

/** Markdown in which the reader types these lines. */
export const typed = (...lines: string[]): string => `\`\`\`sh\n${lines.join("\n")}\n\`\`\`\n`;

/** Markdown in which the reader saves a file. */
export const saved = (name: string, text: string): string => `\`\`\`yaml\n# ${name}\n${text}\n\`\`\`\n`;
