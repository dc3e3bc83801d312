import { exitCodes, ExpectedError, realClock, roughTime } from "../../runner/core/index.ts";
import { Hearing, readLeftRun, watchOver } from "../../runner/recovery/index.ts";
import { chooseEnvironment } from "../platform/environment-file.ts";
import { stepInside, watchPlatform } from "../inside.ts";
import { undoAllFaults, say } from "./undo-all-faults.ts";
import type { OptionsOf } from "../options.ts";
import type { watchdog } from "./command.ts";

/**
 * `firedrill watchdog`: the dead-man's switch of a run. It listens to the harness on its standard input; when that ends
 * without a farewell the harness is gone, and what it has left is undone at once.
 *
 * @param folder the run's folder
 * @returns the exit code: 0 when nothing is left
 */
export async function watchdogCommand(
  folder: string | undefined,
  options: OptionsOf<typeof watchdog>,
): Promise<number> {
  if (options.secret !== undefined) {
    const { clusterWatchdog } = await import("./cluster-watchdog.ts");
    return clusterWatchdog(options.secret);
  }
  if (folder === undefined) throw new ExpectedError("give the run's folder, or --secret in a pod");
  const chosen = await chooseEnvironment(options);
  if (!chosen) throw new ExpectedError("specify the run's platform with --env or --lab");
  stepInside(chosen.environment, chosen.file);
  const isOver = watchPlatform();
  const harness = process.ppid;
  const hearing = new Hearing(realClock);
  const end = (): void => hearing.end();
  process.stdin
    .setEncoding("utf8")
    .on("data", (text: string) => hearing.hear(text))
    .on("end", end)
    .on("error", end);
  const kill = (silentForMs: number): void => {
    // Only our own parent may be killed: if its process id has been reused, it is no longer our parent.
    if (process.ppid !== harness) return;
    say(
      `the harness (process ${harness}) has been silent for ${roughTime(silentForMs)}, and a fault is overdue: killing it`,
    );
    process.kill(harness, "SIGKILL");
  };
  const ended = await watchOver({ hearing, clock: realClock, left: () => readLeftRun(folder), kill });
  return ended === "farewell" ? exitCodes.held : undoAllFaults(folder, chosen, isOver);
}
