/** The platform, as named on the command line. */
export interface NamedPlatform {
  readonly env?: string | undefined;
  readonly lab?: string | undefined;
}

/** A drill as the command line takes it. */
export interface DrillWords {
  readonly drill: string;
  /** `name=value`, one for each parameter that is set. */
  readonly set: readonly string[];
  /** Random when omitted. */
  readonly seed?: number | undefined;
}

export function platformWords({ env, lab }: NamedPlatform): string[] {
  return [...(env === undefined ? [] : ["--env", env]), ...(lab === undefined ? [] : ["--lab", lab])];
}

/** The arguments of `firedrill plan` and `firedrill run`. */
export function drillWords(
  { drill, set, seed }: DrillWords,
  platform: readonly string[],
  allowProtected: string | undefined,
): string[] {
  return [
    // A file may be called --env=other.yaml, and must not be taken for an option.
    drill.startsWith("-") ? `./${drill}` : drill,
    ...(seed === undefined ? [] : ["--seed", String(seed)]),
    ...set.flatMap((value) => ["--set", value]),
    ...platform,
    ...(allowProtected === undefined ? [] : ["--allow-protected", allowProtected]),
  ];
}
