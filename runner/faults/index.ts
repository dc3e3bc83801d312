/** The faults, in families by what they act on, each in a folder named after its kind. */
export { takenAtOnce as takenByRollout, whyNothingRestarts } from "./kubernetes/workloads/update-strategy.ts";
