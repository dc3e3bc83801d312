/** A shell carries on after a failed command, so a check whose tool is broken still ends with a result. */
import { truncated } from "../../core/index.ts";

/** Marks what a script writes to standard error, which tells it from a login's banner. Keeps its exit code. */
export const markingErrors = (script: string): string => `{ errors=$( (
${script}
) 2>&1 >&3 3>&-) && code=0 || code=$?; } 3>&1
[ -z "$errors" ] || printf '%s\\n' "$errors" | while read -r line; do printf 'stderr: %s\\n' "$line"; done
exit "$code"`;

/** Adds the errors in the output of {@link markingErrors} to the reason why a check failed. */
export function withErrors(reason: string, output: string): string {
  const errors = new Set([...output.matchAll(/^stderr: (.+)$/gm)].map(([, line]) => line));
  // Later errors mostly follow from the first.
  return errors.size === 0 ? reason : `${reason} (stderr: ${truncated([...errors].slice(0, 2).join("; "), 300)})`;
}
