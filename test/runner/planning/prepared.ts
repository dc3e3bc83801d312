import { refusalText } from "../../../runner/core/index.ts";
import { loadKinds, type Fault } from "../../../runner/kinds/index.ts";
import { prepare } from "../../../runner/planning/index.ts";
import type { World } from "../../../runner/platform/world.ts";
import { fakeEtcd } from "../../contracts/fake-etcd.ts";
import { Service, serviceKinds } from "../engine.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { nothingWritten, sampleEnvironment } from "../sample-platform.ts";
import { sampleScenario } from "../sample-scenario.ts";
import { simulatedClock } from "../simulated-clock.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { asLab } from "../../open-policy.ts";

export const { faults: plainFaults, probes: plainProbes } = serviceKinds(new Service());
export const kinds = await loadKinds();

export const drillOf = (faults: Scenario["faults"], probes: Scenario["probes"] = { p: { kind: "ping" } }) =>
  sampleScenario({ probes, faults });
export const stopping = [{ id: "f", kind: "stop", at: 0 }];

/** A world with nothing but what is given. */
export function bareWorld(environment: object = {}, clients: object = {}): World {
  return {
    environment: sampleEnvironment({ aws: undefined, etcd: undefined, ...asLab, ...environment }),
    written: nothingWritten,
    ...clients,
  } as World;
}

export function awsWorld(clients: object = {}, aws = new FakeAws()): World {
  const world = aws.world();
  return { ...world, environment: { ...world.environment, ...asLab }, etcd: async () => fakeEtcd(aws), ...clients };
}

/** Prepares a drill that stops a service, unless `more` says otherwise. Its refusals are in words. */
export async function prepared(
  world: World,
  more: Partial<Parameters<typeof prepare>[0]> = {},
  clock = simulatedClock(),
) {
  const result = await clock.until(
    prepare({
      scenario: drillOf(stopping),
      world,
      kinds: { faults: plainFaults, probes: plainProbes },
      seed: 1,
      clock,
      ...more,
    }),
  );
  return { ...result, refusals: result.refusals.map(refusalText) };
}

/** The kinds, with changes to the fault `stop`. */
export const stopWith = (change: Partial<Fault>) => ({
  faults: { stop: { ...plainFaults["stop"]!, ...change } },
  probes: plainProbes,
});
