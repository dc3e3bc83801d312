/** One file per fault, named after its kind. `shared/` holds code that several of them use. */
export { takenAtOnce as takenByRollout, whyNothingRestarts } from "./kubernetes/workloads/update-strategy.ts";
