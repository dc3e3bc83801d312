import { realClock } from "../../runner/core/clock.ts";
import { reachLocal } from "../../runner/platform/machines/local.ts";
import { clientOf } from "../../runner/platform/machines/client.ts";
import type { Fault } from "../../runner/kinds/fault.ts";
import { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { underTest, type UnderTest } from "../runner/faults/fault-under-test.ts";
import { samplePlatform } from "../runner/sample-platform.ts";
import { simulatedClock, type SimulatedClock } from "../runner/simulated-clock.ts";
import { withTools } from "../toolsets.ts";

const local = reachLocal(process.env);
/** The test machine. */
export const thisMachine = clientOf({
  ...local,
  run: (machine, script, signal) => local.run(machine, withTools(script), signal),
});

/** The clock for a fault on a real machine. */
export const realTime = (): SimulatedClock => ({
  ...simulatedClock(),
  ...realClock,
  until: <T>(promise: Promise<T>) => promise,
});

/**
 * A fault on the test machine, with its real scripts and client.
 *
 * @param machines another machine, such as one with its own kernel
 * @param instances its names on the platform
 */
export function faultHere(
  fault: Fault,
  machines = thisMachine,
  instances = samplePlatform().instances.slice(0, 1),
): UnderTest {
  const aws = new FakeAws(instances);
  // The id names the change's folder, and test files that run side by side share this machine.
  const id = machines === thisMachine ? `f${process.pid}` : "f";
  return underTest(fault, aws, { ...aws.world(), machines: async () => machines }, realTime(), { id, kind: "k" });
}
