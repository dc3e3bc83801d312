import { labStatus, type LabStatus } from "../../lab/index.ts";
import { eventually, patiently, type Ask } from "../eventually.ts";

/** `eventually`, for a suite whose timeouts all show the same state. */
export const waiter =
  (show: () => Promise<string>) =>
  <T>(what: string, ask: Ask<T>): Promise<T> =>
    eventually(what, ask, { ...patiently, everyMs: 100, show });

/** @returns the first lab status that matches */
export const untilStatus = (
  lab: string,
  what: string,
  holds: (status: LabStatus) => boolean | Promise<boolean>,
): Promise<LabStatus> =>
  waiter(async () => JSON.stringify((await labStatus(lab)).members))(what, async () => {
    const status = await labStatus(lab);
    return (await holds(status)) && status;
  });
