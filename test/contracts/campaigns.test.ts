/** What every kind of campaign promises, with the real engine and lock, a fake launcher, and simulated time. */
import assert from "node:assert/strict";
import { recoveryWords as words } from "../../reports/words/left-runs.ts";
import { stopInWords } from "../../reports/words/gate.ts";
import type { CampaignHost, HealthProblem, Reporter, RunReport, RunRequest } from "../../runner/campaigns/index.ts";
import { ExpectedError } from "../../runner/core/index.ts";
import {
  stopHolder,
  takeCampaignLock,
  takeLock,
  type Hold,
  type LockRecord,
  type LockStore,
} from "../../runner/recovery/index.ts";
import { heldRun } from "../reports/sample-runs.ts";
import { allowedPlan, fakeHost, inCampaign } from "../runner/campaigns/fake-host.ts";
import { stalledRun } from "../runner/judging/stalled-run.ts";
import { sampleEnvironment } from "../runner/sample-platform.ts";
import { simulatedClock } from "../runner/simulated-clock.ts";
import { campaignKinds, healthyWithinMs, type CampaignKind, type Setting } from "./campaign-kinds.ts";

const runMs = 240_000;
const deadMember: HealthProblem = { resource: { kind: "etcd-member", name: "e3" }, code: "not-following" };
const missingPod: HealthProblem = {
  resource: { kind: "workload", name: "deployment/web", scope: "shop" },
  code: "pods-not-ready",
  ready: 1,
  desired: 2,
};

/** A platform on which every run holds, until a test changes that. */
class Platform {
  readonly clock = simulatedClock(1_000, Date.UTC(2026, 0, 2, 3), 50);
  readonly interrupt = new AbortController();
  readonly launched: { request: RunRequest; atMs: number; endMs?: number }[] = [];
  readonly checkedAtMs: number[] = [];
  readonly notified: string[] = [];
  readonly reported: string[] = [];
  reporter: Reporter = {
    onBegin: (_, done) => void this.reported.push(`begin ${done}`),
    onEnd: ({ exitCode }, done) => void this.reported.push(`end ${done} with ${exitCode}`),
    onRetry: (_, { retry, of }) => void this.reported.push(`retry ${retry} of ${of}`),
    onWait: (lacks) => void this.reported.push(`wait for ${lacks.length}`),
    onClose: () => void this.reported.push("close"),
  };
  readonly records: Setting["records"] = { day: [], schedule: [] };
  environment = sampleEnvironment();
  lock: LockRecord | undefined;
  hold: Hold | undefined;
  problems: HealthProblem[] = [];
  left: string[] = [];
  isApproved = true;
  untilMs: number | undefined;
  /** What the first run does while its fault is in place, and how it ends. */
  first: () => Partial<RunReport> | void = () => {};
  others: Partial<RunReport> = {};
  onCheck = async (): Promise<void> => {};

  readonly store: LockStore = {
    where: "the lock",
    lookEveryMs: 5_000,
    read: async () => this.lock,
    change: async (decide) => (this.lock = decide(this.lock)),
    hold: { read: async () => this.hold, change: async (decide) => (this.hold = decide(this.hold)) },
  };

  holder(run: string) {
    return { run, folder: `/runs/${run}`, environment: this.environment, store: this.store, clock: this.clock, words };
  }

  later(afterMs: number, task: () => void): void {
    this.clock.schedule(this.clock.now() + afterMs, task);
  }

  #launch: CampaignHost["launch"] = async (request, { id, signal }) => {
    const { clock } = this;
    const lock = await takeLock({ ...this.holder(id), campaign: "campaign" });
    const launch: (typeof this.launched)[number] = { request, atMs: clock.wall() };
    const changes = this.launched.push(launch) === 1 ? this.first() : this.others;
    const stop = AbortSignal.any([signal, lock.ended]);
    await clock.sleep(runMs, stop).catch(() => assert.ok(stop.aborted));
    await lock.release();
    launch.endMs = clock.wall();
    return stop.aborted
      ? { exitCode: 130, judged: null, error: "" }
      : { exitCode: 0, judged: heldRun, error: "", ...changes };
  };

  async run({ run }: CampaignKind): Promise<{ exitCode: number; says: string }> {
    const { clock, untilMs, records, reporter } = this;
    const host = fakeHost(clock, {
      environments: new Map([[null, this.environment]]),
      lock: (_, wait) => takeCampaignLock({ ...this.holder("campaign"), ...wait, kind: "gate" }),
      launch: this.#launch,
      plan: async ({ drill }) => allowedPlan(drill, runMs),
      approval: async () => {
        const lacks = this.isApproved ? [] : ["nobody has approved it"];
        return { lacks, refusals: lacks, command: "firedrill approve", file: "a.approval" };
      },
      checkHealth: async () => {
        this.checkedAtMs.push(clock.wall());
        await this.onCheck();
        return { problems: this.problems, unchecked: [] };
      },
      leftovers: async () => this.left,
      notify: async (_, stop) => void this.notified.push(stopInWords(stop)),
    });
    const ending = inCampaign(
      host,
      (campaign) => run(campaign, { host, untilMs, records, reporter }),
      this.interrupt.signal,
    );
    return clock.until(ending).catch((error: unknown) => {
      if (!(error instanceof ExpectedError)) throw error;
      return { exitCode: error.exitCode, says: error.message };
    });
  }
}

for (const [name, kind] of Object.entries(campaignKinds)) {
  describe(`the contract of campaigns, for ${name}`, () => {
    let platform: Platform;
    beforeEach(() => void (platform = new Platform()));

    async function expect(exitCode: number, runs: number | "all", says = /^/): Promise<void> {
      const ended = await platform.run(kind);
      const { length } = platform.launched;
      assert.deepEqual([ended.exitCode, runs === "all" && length >= 3 ? runs : length], [exitCode, runs], ended.says);
      assert.match(ended.says, says);
    }

    it("holds the lock between its runs, and frees it at the end", async () => {
      const refusals: string[] = [];
      platform.onCheck = () =>
        takeLock(platform.holder("stranger")).then(
          (lock) => lock.release(),
          (error: Error) => void refusals.push(error.name),
        );
      await expect(0, "all");
      assert.deepEqual(
        refusals,
        platform.checkedAtMs.map(() => "Refused"),
      );
      assert.equal(platform.lock, undefined);
    });

    it("starts nothing while somebody else has the lock", async () => {
      await takeLock(platform.holder("stranger"));
      await expect(3, 0, /stranger/);
    });

    it("checks health right before and right after each run, and only once between two that follow at once", async () => {
      await expect(0, "all");
      const { launched, checkedAtMs } = platform;
      for (const { atMs, endMs } of launched)
        assert.ok(checkedAtMs.some((ms) => ms <= atMs && atMs - ms <= 10_000) && checkedAtMs.includes(endMs!));
      assert.equal(new Set(checkedAtMs).size, checkedAtMs.length);
    });

    it("breaks nothing on a platform that is unhealthy at the start", async () => {
      platform.problems = [deadMember];
      await expect(4, 0, /not healthy before (any|the first) fault: etcd member e3 does not follow/);
      assert.deepEqual([platform.checkedAtMs.length, platform.notified], [1, []]);
    });

    it("runs despite what was already so, and may be intentional", async () => {
      platform.problems = [missingPod];
      await expect(0, "all");
    });

    for (const [problem, what, why] of [
      [deadMember, "etcd member e3", "does not follow the leader"],
      [missingPod, "deployment/web in shop", "has 1 of 2 pods ready"],
    ] as const)
      it(`stops for a human, and notifies, when a drill that held leaves ${what} unhealthy`, async () => {
        platform.first = () => void (platform.problems = [problem]);
        await expect(6, 1, new RegExp(`${what} ${why}`));
        assert.equal(platform.checkedAtMs.at(-1)! - platform.launched[0]!.endMs!, healthyWithinMs);
        assert.match(platform.notified.join("\n"), /^\S+ left the environment unhealthy: [^\n]+$/);
      });

    if (kind.continues)
      it("doesn't take what it left unhealthy for intentional when it starts again", async () => {
        platform.first = () => void (platform.problems = [missingPod]);
        await expect(6, 1);
        await expect(4, 1, /has 1 of 2 pods ready/);
        await expect(4, 1);
        platform.problems = [];
        await expect(0, "all");
      });

    it("waits for a platform that recovers in time", async () => {
      platform.first = () => {
        platform.problems = [deadMember];
        platform.later(runMs + healthyWithinMs - 5_000, () => (platform.problems = []));
      };
      await expect(0, "all");
      const [first, second] = platform.launched;
      assert.ok(second!.atMs - first!.endMs! >= healthyWithinMs - 5_000);
      assert.deepEqual(platform.notified, []);
    });

    it("reports each run and each wait once, in order, and closes its reporter", async () => {
      platform.first = () => {
        platform.problems = [deadMember];
        platform.later(runMs + 10_000, () => (platform.problems = []));
      };
      platform.others = { exitCode: 6 };
      await expect(6, 2);
      assert.deepEqual(platform.reported, [
        "begin 0",
        "end 1 with 0",
        "wait for 1",
        "begin 1",
        "end 2 with 6",
        "close",
      ]);
    });

    it("still checks health, notifies and asks for a human when a run's end can't be recorded", async () => {
      platform.reporter = { onEnd: () => Promise.reject(new Error("no space left on device")) };
      platform.first = () => void (platform.problems = [deadMember]);
      await expect(6, 1, /a human is needed, .*; also: no space left/);
      assert.equal(platform.notified.length, 1);
    });

    it("stops for a human when health can no longer be checked", async () => {
      platform.first = () => void (platform.onCheck = () => Promise.reject(new Error("the API is gone")));
      await expect(6, 1, /could not be checked: the API is gone/);
    });

    it("stops for a human when a health check hangs", async () => {
      platform.first = () => void (platform.onCheck = () => new Promise(() => {}));
      await expect(6, 1, /could not be checked: the health check/);
    });

    it("stops for a human when a fault could not be undone", async () => {
      platform.first = () => ({ exitCode: 6 });
      await expect(6, 1);
    });

    it("stops for a human when a run dies and leaves a fault behind", async () => {
      platform.first = () => {
        platform.left = ["fault cut is not undone"];
        return { exitCode: 137, killedBy: "SIGKILL", judged: null, error: "killed by SIGKILL" };
      };
      await expect(6, 1);
    });

    it("doesn't pass when a run dies and leaves nothing", async () => {
      platform.first = () => ({ exitCode: 137, killedBy: "SIGKILL", judged: null, error: "killed by SIGKILL" });
      const { exitCode, says } = await platform.run(kind);
      assert.ok(exitCode === 4 || exitCode === 6, `exit code ${exitCode}`);
      assert.match(says, /SIGKILL|exit code 137/);
    });

    it("stops for a human when a run that fails with exit code 2 after its start leaves the platform unhealthy", async () => {
      platform.first = () => {
        platform.problems = [deadMember];
        return { exitCode: 2, judged: null, failedAfterStart: true, error: "its journal is gone" };
      };
      await expect(6, 1, /left the environment unhealthy|not healthy after the last run/);
      assert.equal(platform.notified.length, 1);
    });

    it("passes on the reason that a refused run reports", async () => {
      platform.first = () => ({ exitCode: 3, judged: null, error: "2 zones would be lost" });
      const { exitCode, says } = await platform.run(kind);
      assert.equal(exitCode, 3);
      assert.match(says, /2 zones would be lost/);
    });

    for (const runs of [0, 1])
      it(`starts no run without its approval, ${runs === 0 ? "from the start" : "once that has expired"}`, async () => {
        platform.environment = sampleEnvironment({ requireApproval: { signatures: 0, drillDays: 30 } });
        platform.isApproved = runs > 0;
        platform.first = () => void (platform.isApproved = false);
        // To a survey, cells that were not reached are inconclusive.
        await expect(name === "a survey" ? 4 : 3, runs, /nobody has approved it/);
      });

    it("has nothing broken once its time is up", async () => {
      platform.untilMs = platform.clock.wall() + 1.5 * runMs;
      await platform.run(kind);
      const { launched, untilMs } = platform;
      assert.ok(launched.length > 0 && launched.every(({ endMs }) => endMs! <= untilMs));
    });

    it(`runs the same drill ${kind.retries} more times when a stall of firedrill spoils it, and doesn't pass`, async () => {
      platform.others = { exitCode: 4, judged: stalledRun() };
      platform.first = () => platform.others;
      assert.equal((await platform.run(kind)).exitCode, 4);
      const attempts = platform.launched.filter(({ request }) => request === platform.launched[0]!.request);
      assert.equal(attempts.length, 1 + kind.retries);
      assert.equal(platform.reported.includes("retry 2 of 2"), kind.retries === 2);
    });

    const endings: Record<string, () => void> = {
      "Ctrl-C": () => platform.interrupt.abort(new ExpectedError("interrupted by SIGINT", 130)),
      "firedrill stop": () => {
        stopping = stopHolder({ store: platform.store, clock: platform.clock, by: "kim@desk" });
      },
      "a hold": () => (platform.hold = { reason: "incident 42", by: "ada" }),
    };
    let stopping: Promise<unknown> | undefined;
    afterEach(() => stopping && platform.clock.until(stopping).finally(() => (stopping = undefined)));
    for (const [how, end] of Object.entries(endings)) {
      it(`ends its run on ${how}, and starts no other`, async () => {
        platform.first = () => platform.later(runMs / 2, end);
        await expect(130, 1);
        assert.ok(platform.launched[0]!.endMs! - platform.launched[0]!.atMs < runMs);
      });

      it(`starts nothing more on ${how} between two runs, and blames no drill`, async () => {
        platform.first = () => {
          platform.problems = [deadMember];
          platform.later(runMs + 10_000, end);
        };
        // A scheduler that is told to exit between two drills has done nothing wrong.
        await expect(name === "a schedule's slot" && how === "Ctrl-C" ? 0 : 130, 1);
        assert.ok(platform.checkedAtMs.at(-1)! - platform.launched[0]!.endMs! < healthyWithinMs / 2);
        assert.deepEqual(platform.notified, []);
      });
    }

    it("starts nothing in an environment that is on hold", async () => {
      platform.hold = { reason: "incident 42", by: "ada" };
      await expect(3, 0, /on hold: incident 42/);
    });
  });
}
