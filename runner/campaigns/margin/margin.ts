export { extraMsOf, watchBeyond } from "./beyond.ts";
export { concludeMargin, driveMargin } from "./drive.ts";
export { allowedOf, proposalOf } from "./propose.ts";
export { parseRange, parseValue, valuesIn, written } from "./range.ts";
export { marginsWith, writeState } from "./state.ts";
export { trialOf } from "./trial.ts";
