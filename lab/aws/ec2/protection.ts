import { AwsError } from "../protocol/errors.ts";
import type { Instance } from "../state.ts";

/** What keeps calls from terminating an instance: stop protection prevents that, too. */
const terminationGuards = ["disableApiTermination", "disableApiStop"] as const;

/**
 * Protection works by zone: one protected instance saves all named instances in its zone, and the others are terminated
 * although the call fails.
 *
 * @returns what may be terminated, and the error that the call ends with
 */
export function splitByProtection(instances: readonly Instance[]): {
  readonly open: Instance[];
  readonly refusal: AwsError | undefined;
} {
  const isProtected = (instance: Instance): boolean =>
    instance.state !== "terminated" && terminationGuards.some((guard) => instance[guard]);
  const [first] = instances.filter(isProtected);
  if (first === undefined) return { open: [...instances], refusal: undefined };
  const zones = new Set(instances.filter(isProtected).map(({ zone }) => zone));
  const guard = terminationGuards.find((each) => first[each])!;
  return { open: instances.filter(({ zone }) => !zones.has(zone)), refusal: notPermitted(first, "terminated", guard) };
}

/** Throws `OperationNotPermitted` when one of them may not be stopped; none is stopped then. */
export function checkStoppable(instances: readonly Instance[]): void {
  const kept = instances.find((instance) => instance.disableApiStop);
  if (kept !== undefined) throw notPermitted(kept, "stopped", "disableApiStop");
}

function notPermitted({ id }: Instance, what: string, attribute: string): AwsError {
  return new AwsError(
    "OperationNotPermitted",
    `The instance '${id}' may not be ${what}. Modify its '${attribute}' instance attribute and try again.`,
  );
}
