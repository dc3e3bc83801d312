import { ExpectedError } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { shellWords } from "../terminal/arguments.ts";
import { visibleLines } from "../terminal/output.ts";
import { isAgreed, isOwnRecord } from "./agreements.ts";
import { programsOf, type Program } from "./programs.ts";
import { referencesIn, secretsSentBy, whatIsReached } from "./secrets-sent.ts";

export interface Unnamed {
  readonly environment: Environment;
  readonly file: string;
  /** The arguments that would name it. */
  readonly words?: string;
  /** The suite or game day that names it; left out for the file that is used when none is named. */
  readonly by?: string;
  /** Whether nobody is asked before something is broken there; `always` for a schedule, which has no --yes. */
  readonly yes?: boolean | "always" | undefined;
  /** The folder of the run or game day whose record names it. */
  readonly record?: string;
}

/**
 * Every environment that the user hasn't named passes here before its platform is contacted; see
 * docs/reference/trust.md.
 * @throws ExpectedError saying how to allow it
 */
export async function requireMayRun({
  environment,
  file,
  by,
  yes,
  record,
  words = shellWords(["--env", file]),
}: Unnamed): Promise<void> {
  if (record !== undefined && isOwnRecord(record)) return;
  const chooser = by ?? record;
  const subject = chooser === undefined ? file : `${chooser} chooses the environment ${file}, which`;
  const unagreed = (what: string, all: readonly Program[]): string[] => {
    const lines = all.flatMap((one) => (isAgreed(file, one) ? [] : `  ${one.says}`));
    return lines.length === 0 ? [] : [`${subject} would ${what} that you haven't agreed to:`, ...lines];
  };
  // A campaign takes its lock on the platform before it asks anybody, so its prompt comes too late to protect a login.
  // Where nobody is asked, the check below refuses even a trusted file.
  const needsConsentToSend = chooser === undefined || (by !== undefined && !yes);
  const strange = [
    ...unagreed("run programs", await programsOf(environment)),
    ...(needsConsentToSend ? unagreed("send secrets to addresses", await secretsSentBy({ environment, file })) : []),
  ];
  if (strange.length > 0) {
    throw new ExpectedError(
      [
        ...strange,
        `If you trust it, name it yourself: ${words}`,
        `Or agree to them once: ${shellWords(["firedrill", "trust", file])}`,
      ].join("\n"),
    );
  }
  const reached = by === undefined ? [] : whatIsReached(environment);
  if (reached.length === 0) return;
  const references = [...new Set((await referencesIn(file)).map(({ reference }) => reference))];
  const chooses = `${by} chooses the environment ${file}, and so where ${references.length === 0 ? "credentials" : `credentials, such as ${references.join(", ")},`} may go: ${reached.join(", ")}.`;
  // Nothing leaves a lab.
  if (yes && !environment.enter)
    throw new ExpectedError(
      `${chooses} ${yes === "always" ? "In a schedule" : "With --yes"} nobody is asked, so name it yourself: ${words}`,
    );
  process.stderr.write(
    `${visibleLines(`warning: ${chooses} Where others can change these files, such as in a pull request, name it yourself: ${words}`)}\n`,
  );
}
