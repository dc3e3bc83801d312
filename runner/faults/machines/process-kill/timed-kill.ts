/** Makes a kill arrive while an etcd member works, although reaching its machine may take longer than the work. */
import { maxEtcdRate } from "../../../environment/index.ts";
import type { InjectContext } from "../../../kinds/index.ts";
import { askMembership, type MachineRef } from "../../../platform/index.ts";
import type { EtcdWork, Evidence } from "./etcd-work.ts";

/** What the plan has chosen and found for one member. */
export interface Timing {
  readonly memberId: string;
  /** How far into the work the kill is aimed, from 0 to 1. */
  readonly share: number;
  /** What the plan has found on its machine, for the work's trigger. */
  readonly facts: Readonly<Record<string, string>>;
}

/** Shell code to run right before the signal is sent, and once the processes are dead. */
export interface AroundKill {
  readonly before?: string;
  readonly after?: string;
}

/** An armed kill waits this much longer than expected for the work, and then kills without it. */
const triggerSlackMs = 2_000;

/**
 * Measures how long the machine takes to run a script. If the work has a trigger, the kill is then armed before the work
 * starts. Otherwise it is sent once the work has begun, unless it would then be too late.
 *
 * @param sendKill returns the output of its script
 * @returns whether the member died during the work
 * @throws if the member doesn't answer, or what `sendKill` throws
 */
export async function killDuring(
  work: EtcdWork,
  { memberId, share, facts, machine }: Timing & { readonly machine: MachineRef },
  { world, clock, run, signal }: InjectContext,
  sendKill: (around?: AroundKill) => Promise<string>,
): Promise<Evidence> {
  const [machines, { asked }] = await Promise.all([world.machines(), askMembership(world)]);
  const { client: member, status } = asked.find((one) => one.status?.memberId === memberId) ?? {};
  if (!member || !status) throw new Error(`etcd member ${memberId} does not answer, so it cannot start ${work.name}`);
  const prefix = `${world.environment.etcd!.prefix}${run.id}/kill-${memberId}/`;
  // The first request of this sort opens a connection, which would delay the work.
  await member.members(triggerSlackMs);
  const sentMs = clock.now();
  await machines.run(machine, ":", { signal });
  const roundTripMs = clock.now() - sentMs;
  const maxRate = maxEtcdRate(world.environment);
  const ready = await work.prepare({ member, status, clock, signal, prefix, maxRate, roundTripMs });

  const { trigger } = work;
  const delayMs = share * Math.max(0, ready.windowMs);
  // A script runs at about the middle of its round trip, or later.
  const isSentFirst = trigger !== undefined || ready.windowMs < 0;
  const leadMs = trigger ? 2 * roundTripMs : isSentFirst ? roundTripMs / 2 : 0;
  const killed = new AbortController();
  const begun = Promise.withResolvers<void>();
  const working = clock.sleep(leadMs).then(() => ready.run(killed.signal, begun.resolve));
  try {
    if (!isSentFirst) {
      await Promise.race([begun.promise, working]);
      await clock.sleep(delayMs, signal);
    }
    const output = await sendKill(
      trigger && { before: trigger.waits(facts, delayMs, leadMs + triggerSlackMs), after: trigger.inspects },
    );
    killed.abort();
    return (await working)(output);
  } finally {
    killed.abort();
  }
}
