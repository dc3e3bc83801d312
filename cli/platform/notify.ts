import { slotWords } from "../../reports/words/status.ts";
import { lostWords } from "../../reports/words/cleanup.ts";
import { ExpectedError, realClock } from "../../runner/core/index.ts";
import type { Environment } from "../../runner/environment/index.ts";
import { notifyOnce, type Notice } from "../../runner/notifying/index.ts";
import { requireVerifiedTls } from "../../runner/planning/index.ts";
import type { LeftRun } from "../../runner/recovery/index.ts";
import { mask } from "../terminal/output.ts";
import { version } from "../version.js";
import { withWorld } from "./connect.ts";

/** Sends a notice from outside a run, where no guard has checked the receivers. Returns a sentence for each failure. */
export async function sendNotice(notice: Notice, environment: Environment): Promise<string[]> {
  if (!environment.notify) return [];
  const variables = process.env;
  try {
    if (environment.protected) await withWorld(environment, (world) => requireVerifiedTls(world, variables));
    const failed = await notifyOnce(notice, environment, { mask, version: version(), variables });
    return failed.map(({ to, outcome }) => slotWords.notNotified(to, outcome));
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    return [slotWords.notNotified("the receivers", error.message)];
  }
}

/** A notice about a run of which only the name and the drill may be known. */
export function noticeAbout(
  run: LeftRun | Readonly<Record<"run" | "drill", string>>,
  { name: environment }: Environment,
): Pick<Notice, "at" | "run"> {
  const {
    run: id,
    seed,
    scenario,
  } = "started" in run
    ? run.started
    : { run: run.run, seed: 0, scenario: { name: run.drill, title: run.drill || run.run } };
  return {
    at: new Date(realClock.wall()).toISOString(),
    run: { id, drill: scenario.name, title: scenario.title, environment, seed },
  };
}

/** Sends an `abort` notice for a run that died, which would otherwise be last heard of when it started. */
export async function notifyLost(
  run: Parameters<typeof noticeAbout>[0],
  by: string,
  environment: Environment,
  say: (line: string) => void,
): Promise<void> {
  const about = noticeAbout(run, environment);
  const says = lostWords.notice(about.run, by, "open" in run ? run.open : undefined);
  const notice = { ...about, id: `${about.run.id}/abort/died`, about: "abort" as const, says };
  for (const failure of await sendNotice(notice, environment)) say(failure);
}
