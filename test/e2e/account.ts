import { labNormalForm } from "../../lab/index.ts";
import { settlesAt } from "../eventually.ts";

/** The state of a lab's AWS, apart from which instance does which job: what a drill must leave unchanged. */
export const accountOf = (lab: string): Promise<unknown> => labNormalForm(lab);

/** Polls, since a group may still list an instance that it has replaced. */
export const expectAccount = (lab: string, before: unknown): Promise<void> => settlesAt(before, () => accountOf(lab));
