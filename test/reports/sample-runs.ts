import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { judge, savedEntries } from "../judged.ts";
import { brokenRun } from "./sample/broken.ts";
import { abortedRun, noBaselineRun, unfinishedRun } from "./sample/early-ends.ts";
import { heldRun } from "./sample/held.ts";
import { requestsRun } from "./sample/requests.ts";

export { abortedRun, brokenRun, heldRun, noBaselineRun, requestsRun, unfinishedRun };

/** A node of Kubernetes with its pods, lost in the lab. */
const nodeLossRun = judge(savedEntries("journals/node-loss.ndjson"), { observations: true });

export const sampleRuns: Readonly<Record<string, JudgedRun>> = {
  held: heldRun,
  broken: brokenRun,
  "no-baseline": noBaselineRun,
  aborted: abortedRun,
  unfinished: unfinishedRun,
  "node-loss": nodeLossRun,
  requests: requestsRun,
};
