import type { Cause } from "../facts/slo.ts";
import type { SloFacts } from "../judged-run.ts";
import { alarmRaised, memberDown, memberLied } from "./etcd.ts";
import { stuck, tooLate } from "./lateness.ts";
import { launchRefused, machineGone } from "./launches.ts";
import { stillCutOff } from "./network.ts";
import { podWaits } from "./pods.ts";
import { troubleOf, type CauseInput, type FindCause } from "./trouble.ts";
import { volumeGone } from "./volumes.ts";

/**
 * All kinds of causes; the first found is reported. Those closest to the SLO's subject come first, then what that
 * depends on, as there is no disk without a machine, and no member without a disk.
 */
const causes: readonly FindCause[] = [
  memberLied,
  alarmRaised,
  podWaits,
  launchRefused,
  machineGone,
  volumeGone,
  stillCutOff,
  memberDown,
  stuck,
  tooLate,
];

/**
 * Why an SLO did not hold. What held is explained only where something else than the fault was in its way.
 *
 * @returns undefined where nothing is known of a cause
 */
export function causeOf(slo: SloFacts, input: CauseInput): Cause | undefined {
  const probe = input.history.probes.find(({ name }) => name === slo.probe);
  // What got through a wall, or has drifted, is the finding itself: nothing that is down is to blame.
  if (!probe || ["separated", "policy-unchanged"].includes(probe.kind) || input.history.faults.length === 0)
    return undefined;
  if (slo.verdict === "held") return alarmRaised({ ...input, slo, probe });
  const trouble = troubleOf(slo, probe, input);
  for (const find of causes) {
    const cause = find(trouble);
    if (cause !== undefined) return cause;
  }
  return undefined;
}
