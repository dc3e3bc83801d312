import { ExpectedError } from "../../runner/core/index.ts";
import { runDrill } from "../../runner/execution/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { givenDuration } from "../terminal/given-duration.ts";
import { interruptSignal } from "../run/interrupt.ts";
import { liveOutput, type LiveOutput } from "../live/output.ts";
import { comeFirst } from "../run/priority.ts";
import { shellWords } from "../terminal/shell-words.ts";
import { tellRun } from "../run/tell-run.ts";
import { watchedRun, watchedEnvironment, watchWords, type WatchOptions } from "./watched-drill.ts";

/**
 * `firedrill during --for 2h`: what the platform goes through while others work. It ends after that time, or when it is
 * interrupted: either way with a verdict on what was seen.
 *
 * @returns the exit code
 */
export async function observeCommand(time: string, options: WatchOptions): Promise<number> {
  const forMs = givenDuration("--for", time);
  if (forMs === 0) throw new ExpectedError(`--for is "${time}"; give more than zero, such as 2h`);
  const environment = await watchedEnvironment(options);
  const watched = await watchedRun({ forMs }, options, environment, {
    known: await loadKinds(),
    source: "firedrill during",
  });
  comeFirst();
  let live: LiveOutput | undefined;
  const judged = await runDrill({
    ...watched,
    command: shellWords(["firedrill", "during", "--for", time, ...watchWords(options)]),
    interrupt: interruptSignal("the reports are being written; firedrill will then exit"),
    async confirm() {
      live = await liveOutput(process.stdout, { verbose: options.verbose });
    },
    onEntry(entry) {
      live?.onEntry(entry);
      if (entry.type === "run.ended") live?.end();
    },
    say: (line) => void process.stderr.write(`${line}\n`),
  });
  await tellRun(judged, environment, options.out, process.stdout);
  return judged.verdict.exitCode;
}
