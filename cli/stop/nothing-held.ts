import { hostname } from "node:os";
import { statusWords } from "../../reports/words/status.ts";
import { stopWords } from "../../reports/words/stop.ts";
import { exitCodes, ExpectedError } from "../../runner/core/index.ts";
import { hasSharedLock, type Environment } from "../../runner/environment/index.ts";
import { findMarks, type LockStore } from "../../runner/recovery/index.ts";
import { withWorld } from "../platform/connect.ts";
import { print, warn } from "../terminal/output.ts";

/**
 * Says what a free lock does and doesn't prove. Returns the exit code of `firedrill stop`.
 *
 * @param isNamed false if no environment was named: the question is then about this machine
 */
export async function nothingHeld(
  stores: readonly LockStore[],
  environment: Environment | undefined,
  isNamed: boolean,
): Promise<number> {
  if (stores.some((store) => store.others?.()?.isAtWork)) {
    warn(stopWords.otherUser);
    return exitCodes.inconclusive;
  }
  // No other machine reaches a lab. A lock file may be on a disk that only this one has.
  if (environment && !environment.enter && !hasSharedLock(environment))
    return reportMarks(environment, isNamed ? exitCodes.inconclusive : exitCodes.held);
  print(stopWords.nothingRuns(stores.map(({ where }) => where)));
  if (!environment) print(stopWords.onlyThisMachine);
  return exitCodes.held;
}

async function reportMarks(environment: Environment, ifUnknown: number): Promise<number> {
  try {
    const { faults, unseen } = await withWorld(environment, findMarks);
    if (faults.length > 0) {
      warn([...faults.map(stopWords.marked), stopWords.stopItThere()].join("\n"));
      return exitCodes.notUndone;
    }
    if (unseen.length === 0) {
      // A gate between two runs leaves no mark, and neither does a kill or a command.
      const file = environment.lock?.file;
      print(
        file === undefined ? stopWords.noMarks(environment.name, hostname()) : stopWords.nothingRuns([`lock ${file}`]),
      );
      return file === undefined ? ifUnknown : exitCodes.held;
    }
    warn(stopWords.notSearched(unseen.map(statusWords.notSearched).join("; ")));
  } catch (error) {
    if (!(error instanceof ExpectedError)) throw error;
    warn(stopWords.notSearched(error.message));
  }
  return ifUnknown;
}
