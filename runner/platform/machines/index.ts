/** Running commands: on the platform's machines, by each way to reach them, and on this one. */
export {
  asRoot,
  restoredBefore,
  restoresItselfAfterMs,
  restoringCommand,
  checksTimer,
  tellsFolder,
  type MachineChange,
} from "./changes.ts";
export type { MachinesClient } from "./client.ts";
export type { CommandsClient } from "./commands.ts";
export { knockedIn, knockingScript, knockResults, type FarEnd, type Knocked } from "./knocking.ts";
export {
  MachineUnreachable,
  onMachineByHand,
  observerLabels,
  routeHelperLabels,
  trialPodLabels,
  wayLabels,
  wayOwnerKeys,
  type MachineRef,
} from "./way.ts";
export { printable } from "./output-tail.ts";
export { markingErrors, withErrors } from "./script-errors.ts";
