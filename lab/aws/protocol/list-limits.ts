import { invalidParameterValue, validationError } from "./errors.ts";
import type { Params } from "./params.ts";

/** The most entries that AWS takes in one call, by the name of the parameter. */
export type ListLimits = Readonly<Record<string, number>>;

/** @throws the service's error for an invalid parameter; the wording is the lab's own */
export function checkListLimits(limits: ListLimits = {}, params: Params): void {
  for (const [name, most] of Object.entries(limits)) {
    const { length } = params.list(name);
    if (length <= most) continue;
    const invalid = params.protocol === "ec2" ? invalidParameterValue : validationError;
    throw invalid(`The number of ${name} that may be passed in is limited to ${most}, but ${length} were`);
  }
}
