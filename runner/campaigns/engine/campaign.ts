/** The one way into a campaign: it holds the locks from before the first run until the result is written. */
import { advice, exitCodes, ExpectedError, Refused } from "../../core/index.ts";
import { approvalRule, platformKey, type Environment } from "../../environment/index.ts";
import type { CampaignLock } from "../../recovery/index.ts";
import type { ApprovalState, CampaignHost, DrillCall, Outcome, Reporter, Source } from "./contract.ts";
import { approvalOf, runSource } from "./run-source.ts";

export interface Campaign {
  /** Aborts on an interrupt, `firedrill stop` or a hold. */
  readonly signal: AbortSignal;
  readonly hasLock: boolean;
  /** Undefined where none is required. */
  approval(call: DrillCall): Promise<ApprovalState | undefined>;
  /** Polls until a second person has approved, and calls `onLack` whenever what is missing changes. */
  untilApproved(call: DrillCall, stop: AbortSignal, onLack: (state: ApprovalState) => void): Promise<ApprovalState>;
  /** For drills that nobody will attend. @throws Refused if one lacks an approval */
  requireApprovals(calls: readonly DrillCall[]): Promise<void>;
  run<Item>(source: Source<Item>, reporters: readonly Reporter<Item>[]): Promise<Outcome<Item>>;
}

const approvalEveryMs = 1_000;

interface CampaignOptions {
  readonly interrupt: AbortSignal;
  /** For all of its locks together. */
  readonly lockTimeoutMs?: number | undefined;
  /** Calls `work` even without the lock, for its report: `run` then starts nothing, and gives the reason. */
  readonly reportsWithoutLock?: boolean;
}

/** @throws as `takeCampaignLock` does; `work` was not called then */
export async function withCampaign<End>(
  host: CampaignHost,
  { interrupt, lockTimeoutMs = 0, reportsWithoutLock = false }: CampaignOptions,
  work: (campaign: Campaign) => Promise<End>,
): Promise<End> {
  const { clock, environments } = host;
  const locks: CampaignLock[] = [];
  const signalOf = (): AbortSignal => AbortSignal.any([interrupt, ...locks.map(({ ended }) => ended)]);
  let isUndone = true;
  const release = async (): Promise<void> => {
    // Each lock knows how its own runs ended, but not those in other environments.
    for (const lock of locks.splice(0).reverse()) await lock.release(environments.size === 1 || isUndone);
  };

  let refusal: ExpectedError | undefined;
  try {
    const deadlineMs = clock.now() + lockTimeoutMs;
    // Always in the same order, or two gates could wait for each other.
    for (const environment of [...environments.values()].sort((a, b) => (platformKey(a) < platformKey(b) ? -1 : 1))) {
      const timeoutMs = locks.length === 0 ? lockTimeoutMs : Math.max(0, deadlineMs - clock.now());
      locks.push(await host.lock(environment, { timeoutMs, interrupt: signalOf() }));
    }
  } catch (error) {
    await release();
    if (!reportsWithoutLock || !(error instanceof ExpectedError)) throw error;
    refusal = error;
  }

  const signal = signalOf();
  const campaign: Campaign = {
    signal,
    hasLock: !refusal,
    approval: (call) => approvalOf(call, host),
    async untilApproved(call, stop, onLack) {
      for (let told = ""; ; await clock.sleep(approvalEveryMs, stop)) {
        const state = await host.approval(call);
        if (state.lacks.length === 0) return state;
        if (state.lacks.join() !== told) onLack(state);
        told = state.lacks.join();
      }
    },
    async requireApprovals(calls) {
      for (const { environment = null } of calls) requireDrillApprovals(environments.get(environment)!);
      const states = await Promise.all(calls.map((call) => approvalOf(call, host)));
      const refusals = states.flatMap((state) => state?.refusals ?? []);
      if (refusals.length > 0) throw new Refused(refusals);
    },
    async run(source, reporters) {
      if (refusal) {
        const { message: why, exitCode } = refusal;
        for (const one of reporters) one.onClose?.();
        const health = { state: "unknown", unchecked: [] } as const;
        return { runs: [], retried: [], unhealthy: [], health, exitCode, stopped: { code: "no-lock", why, exitCode } };
      }
      const outcome = await runSource(source, reporters, host, signal);
      isUndone &&= outcome.exitCode !== exitCodes.notUndone;
      return outcome;
    },
  };
  try {
    return await work(campaign);
  } finally {
    await release();
  }
}

/**
 * For plans made right before they run, too late to approve.
 * @throws Refused where only plans can be approved
 */
export function requireDrillApprovals(environment: Environment): void {
  const rule = approvalRule(environment);
  if (!rule || rule.drillValidMs !== undefined) return;
  throw new Refused([
    `environment ${environment.name} accepts approvals of plans only, and here plans are made right before they run; set requireApproval.drillDays to accept approvals of drills too, then have a second person approve each one: ${advice("approve")}`,
  ]);
}
