export type LabErrorCode =
  | "unsupported-system"
  | "missing-program"
  | "no-namespaces"
  | "already-up"
  | "not-up"
  | "bad-name"
  | "bad-assets"
  | "bad-program"
  | "unknown-instance"
  | "unknown-sabotage"
  | "taken"
  | "start-failed"
  | "interrupted";

/** An expected failure. The message says what was wrong and what to do; it is meant to be printed as it is. */
export class LabError extends Error {
  override readonly name = "LabError";
  readonly code: LabErrorCode;
  /** The exit code: 2 when there is no lab to work with, 130 when the user interrupted. */
  readonly exitCode: number;
  constructor(code: LabErrorCode, message: string, options?: ErrorOptions) {
    super(message, options);
    this.code = code;
    this.exitCode = code === "interrupted" ? 130 : 2;
  }
}

export function systemCode(thrown: unknown): string | undefined {
  return thrown instanceof Error && "code" in thrown && typeof thrown.code === "string" ? thrown.code : undefined;
}

export const messageOf = (thrown: unknown): string => (thrown instanceof Error ? thrown.message : String(thrown));

/** The stack of an error, for a log. */
export const stackOf = (thrown: unknown): string =>
  thrown instanceof Error ? (thrown.stack ?? thrown.message) : String(thrown);

/** Resolves to undefined if the work fails with an expected error. */
export function ignoreError<T>(isExpected: (error: unknown) => boolean, work: Promise<T>): Promise<T | undefined> {
  return work.catch((error: unknown) => {
    if (!isExpected(error)) throw error;
    return undefined;
  });
}

/** Returns undefined if the system call fails with one of the codes. */
export function ignoreCodes<T>(codes: readonly string[], call: () => T): T | undefined {
  try {
    return call();
  } catch (error) {
    if (codes.includes(systemCode(error) ?? "")) return undefined;
    throw error;
  }
}
