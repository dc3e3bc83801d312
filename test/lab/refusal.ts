import assert from "node:assert/strict";
import { LabError, type LabErrorCode } from "../../lab/errors.ts";

/** The message with which a check refuses its input, or "accepted". */
export function refusalOf(check: () => unknown, code?: LabErrorCode): string {
  try {
    check();
  } catch (error) {
    assert.ok(error instanceof LabError);
    assert.deepEqual([error.code, error.exitCode], [code ?? error.code, 2]);
    return error.message;
  }
  return "accepted";
}
