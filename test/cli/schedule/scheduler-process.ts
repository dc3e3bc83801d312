// A scheduler process with a stand-in for firedrill, and a wall clock on which a minute takes a second. `node
// scheduler-process.ts <state folder> <runs folder> <real time at which the clock started>`
import { scheduleWords, slotRunWords } from "../../../reports/words/status.ts";
import { realClock, type Clock } from "../../../runner/core/clock.ts";
import { Refused } from "../../../runner/core/errors.ts";
import { platformKey } from "../../../runner/environment/environment.ts";
import { openStateFile } from "../../../runner/campaigns/schedule/state-file.ts";
import { drillsOf } from "../../../runner/campaigns/schedule/slots.ts";
import { runSchedule } from "../../../runner/campaigns/schedule/scheduler.ts";
import { whatItLeft } from "../../../cli/schedule/interrupted.ts";
import { runSlot } from "../../../runner/campaigns/schedule/slot.ts";
import { processLauncher } from "../../../cli/campaign/launcher.ts";
import { drillWords } from "../../../cli/terminal/arguments.ts";
import { fakeHost, inCampaign } from "../../runner/campaigns/fake-host.ts";
import { slotReporter } from "../../../cli/schedule/progress.ts";
import { lockState } from "../../../cli/schedule/state-lock.ts";
import { sampleEnvironment } from "../../runner/sample-platform.ts";
import { sampleScenario } from "../../runner/sample-scenario.ts";
import { join } from "node:path";

const [folder = "", out = "", began = "0"] = process.argv.slice(2);
const quick = 60;
// The wall clock and sleeps both run 60 times as fast.
const clock: Clock = {
  now: () => realClock.now() * quick,
  wall: () => Number(began) + (realClock.wall() - Number(began)) * quick,
  slept: () => realClock.slept() * quick,
  sleep: (durationMs, signal) => realClock.sleep(durationMs / quick, signal),
  schedule: (atMs, task) => realClock.schedule(atMs / quick, task),
};
const note = (text: string): void => void process.stdout.write(`${text}\n`);
const environment = { ...sampleEnvironment(), lock: { file: join(out, "none.lock") } };
const host = fakeHost(
  realClock,
  processLauncher({
    program: [process.execPath, join(import.meta.dirname, "stand-in.ts")],
    owner: "its scheduled slot",
    out,
    logs: join(folder, "logs"),
    wordsOf: (call) => drillWords(call, [], undefined),
    scenarioOf: async ({ drill }) => sampleScenario({ name: drill }),
  }),
);
const stop = new AbortController();
process.on("SIGTERM", () => stop.abort(new Error("ended by SIGTERM")));

try {
  const state = await openStateFile(folder, realClock);
  const lock = await lockState(folder, realClock, note);
  const exits = await runSchedule({
    words: scheduleWords,
    recurring: [{ name: "often", cron: "* * * * *", timeZone: "UTC", jitterMs: 0, lateMs: 50_000 }],
    state: { ...state, append: (record) => state.append(record) },
    clock,
    stop: stop.signal,
    note,
    look: (open) => whatItLeft(open, out, { environment, file: "e.yaml" }),
    run: (slot, signal) =>
      inCampaign(
        host,
        (campaign) =>
          runSlot(campaign, slot, {
            drills: drillsOf(slot, { drills: [{ drill: "small" }] }, [], (drill) => drill),
            state,
            clock: realClock,
            out,
            calendar: {},
            betweenKillsMs: undefined,
            platform: platformKey(environment),
            failFast: true,
            words: slotRunWords,
            reporter: slotReporter(slot.key, { out, logs: join(folder, "logs") }, note),
            note,
            async notify() {},
          }),
        signal,
      ),
  });
  await lock.release();
  await state.close();
  process.exitCode = exits.at(-1) ?? 0;
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = error instanceof Refused ? 3 : 1;
}
