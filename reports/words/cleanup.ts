// What stop, recover, the sweep and the watchdog say about a run.
import { advice } from "../../runner/core/advice.ts";
import { count, listed } from "../../runner/core/counts.ts";
import { roughTime } from "../../runner/core/durations.ts";
import type { Notice } from "../../runner/notifying/index.ts";
import type { FoundFault, OpenFault, Stuck, SweepNote, Swept } from "../../runner/recovery/index.ts";
import type { Undone } from "../../runner/undoing/index.ts";
import { quoted } from "../../scenarios/shell.ts";
import { commandLines } from "../../runner/core/command-lines.ts";
import { visible, visibleMessage } from "../escaping/untrusted.ts";

export interface ForHuman {
  readonly what: string;
  readonly why: string;
  /** What to do, commands included. */
  readonly todo: string;
}

export type SweepResult = Omit<Swept, "forHuman"> & { readonly forHuman: readonly ForHuman[] };

export function titleOf({ run, fault, kind }: FoundFault): string {
  return `fault ${fault} (${kind}) of run ${run}`;
}

export function stuckInWords(stuck: Stuck): ForHuman {
  if (stuck.code === "untagged") {
    const { run, fault, host, folder, byHand } = stuck.untagged;
    const steps = byHand.isInWords ? ` ${byHand.steps.join("; ")}` : commandLines(...byHand.steps);
    return {
      what: `fault ${fault} of run ${run}`,
      why: "what it changed carries no tags, so whether it is undone can't be seen here",
      todo: `undo it on ${host}:${commandLines(`firedrill recover ${quoted(folder)}`)}${steps === "" ? "" : `or by hand:${steps}; `}once it is undone:${commandLines(advice("status --break-lock", run))}`,
    };
  }
  if (stuck.code === "not-undone")
    return { what: titleOf(stuck.found), why: "it could not be undone", todo: "follow the instructions on its line" };
  if (stuck.code === "still-tagged")
    return {
      what: titleOf(stuck.found),
      why: `it was undone, but ${stuck.things.join(", ")} still carries the ownership tags`,
      todo: `check that it is healthy, then remove the ownership tags:${commandLines(...stuck.untag.flatMap(linesOf))}`,
    };
  if (stuck.code === "not-described")
    return {
      what: `what run ${stuck.run} may have left under ${stuck.section}`,
      why: `could not be searched: this environment file has no ${stuck.section} section`,
      todo: "sweep again with a file that has one",
    };
  if (stuck.code === "not-searched")
    return {
      what: stuck.what,
      why: `could not be searched: ${stuck.why}`,
      todo: `make it reachable or grant access (${advice("permissions")}), then sweep again`,
    };
  const { thing, run, fault, untag } = stuck;
  const journal = run && ` from its journal (${advice("recover", run)}), with the version that ran it, or`;
  return {
    what: `${thing} (run ${run || "unknown"}, fault ${fault || "unknown"})`,
    why: whyUnswept(stuck),
    todo: `restore it${journal} by hand; then remove the ownership tags:${commandLines(...linesOf(untag))}`,
  };
}

function whyUnswept(stuck: Extract<Stuck, { thing: string }>): string {
  switch (stuck.code) {
    case "no-expiry":
      return "its tags don't say when it expires, so only a sweep without --expired can undo it";
    case "unreadable":
      return "its ownership tags can't be read: another version of firedrill wrote them, or somebody has edited them";
    case "unknown-kind":
      return `this firedrill can't undo a fault of kind ${stuck.kind}: another version injected it`;
    case "incomplete":
      return `its ownership tags lack what this firedrill needs to undo kind ${stuck.kind}: another version wrote them, or somebody has edited them (${stuck.why})`;
    case "denied":
      return `undoing it would change ${stuck.what}`;
    case "deny-unchecked":
      return `it can't be checked against deny: ${stuck.why}`;
    case "failed":
      return stuck.why;
  }
}

const utc = (ms: number): string => `${new Date(ms).toISOString().slice(11, 19)} UTC`;
const lateTags = (lateMs: number): string => `AWS may report tags up to ${roughTime(lateMs)} late`;

export function sweepNoteInWords(note: SweepNote): string {
  switch (note.code) {
    case "searched-only":
      return `Kubernetes was searched in namespace${note.namespaces.length === 1 ? "" : "s"} ${listed(note.namespaces, 10)} only: these credentials may not list any other namespace; if someone else injected a fault elsewhere, sweep with their credentials`;
    case "tags-awaited":
      return `no fault of run ${note.runs.join(", ")} was found yet: ${lateTags(note.lateMs)}, so the search continues until ${utc(note.untilMs)}`;
    case "no-lock":
      return `${note.where} can't be used (${note.why}); whatever is overdue is undone without it`;
    case "recorded":
      return note.text;
  }
}

const linesOf = (commands: string): string[] => commands.split("\n");

export function undoneText(what: string, { verified, said }: Undone): string {
  return `${verified ? "undone" : "NOT UNDONE"}: ${what}: ${visibleMessage(said)}`;
}

export const recoverWords = {
  onlyElsewhere: (out: string) => `no run in ${out} has left a fault to undo, but:`,
  nothingLeft: (run: string) => `run ${run} has left nothing to undo`,
  notRecovered: (missing: readonly string[]) =>
    `when it ended, not everything it hit had recovered: ${visible(missing.join("; "))}`,
  needsHuman: (run: string) => `run ${run}: a human is needed, then run ${advice("recover", run)} again`,
  retryWith: (file: string) =>
    `the run's own configuration did not undo everything; retrying with ${file} as it is now`,
  noEnvironment: (run: string, why: string) =>
    `run ${run} has not been undone: this machine has no snapshot of its configuration, and its environment file can't be used instead.\n${why}\nRestore the file that the run used, and name it with --env. Or use another file for the same platform: ${advice("recover --sweep")}`,
  foreign: (folder: string, environment: string) =>
    `${visible(folder)} is not a run that you started on this machine. In environment ${environment}, its journal would undo:`,
  outOfReach: (what: string, folder: string) =>
    `its journal names ${what}; if the run did hit that, allow it in the environment file, or restore it by hand and remove ${folder}`,
};

export const watchdogWords = {
  killing: (pid: number, silentForMs: number) =>
    `firedrill (process ${pid}) has been silent for ${roughTime(silentForMs)}, and a fault is overdue: killing it`,
  secretGone: (secret: string) => `${secret} is gone: nothing is left to do`,
  noFault: "the run's process is gone, and no fault was injected",
  watching: (run: string) => `watching run ${run}`,
  undoing: (run: string, ids: readonly string[]) => `the process of run ${run} is gone; undoing ${ids.join(", ")}`,
};

export const lostWords = {
  /** @param open undefined if the run has left no record */
  notice({ id, environment }: Notice["run"], by: string, open: readonly OpenFault[] | undefined): string {
    const died = `Run ${id} in ${environment} died before its end, and has no verdict.`;
    if (!open) return `${died} What was found of it is undone (by ${by}).`;
    if (open.length === 0) return `${died} No fault is left to undo (by ${by}).`;
    const faults = open.map(({ id: fault, says }) => `fault ${fault} (${says})`).join("; ");
    return `${died} Its lock was released, but its record doesn't show the undo of ${faults}. Check that it is over.`;
  },
  stuck: (run: string, environment: string, why: string) =>
    `Not undone in ${environment}: the watchdog can't start to undo run ${run}: ${why}`,
  notCompleted: (why: string) => `warning: the records of lost runs could not be completed: ${why}`,
  notUploaded: (hasEnded: boolean) =>
    hasEnded
      ? "it has ended, but its record hasn't been uploaded"
      : "it has begun, and is still running or was lost; a sweep or the next run completes its record",
  ownEnvironment: (why: string) => `warning: ${why}; using the environment file that each run was started with`,
};

export const sweepWords = {
  wouldUndo: (title: string, record: string) => `would undo ${title}: ${record}`,
  notInJournal: (howToRecover: string) => `its journal does not record this yet: ${howToRecover}`,
  deleted: (what: string, owner: string) => `deleted ${what}, left by ${owner || "an earlier command"}`,
  notDeleted: (what: string, failure: string, command: string): ForHuman => ({
    what,
    why: `firedrill left it, and it could not be deleted: ${failure}`,
    todo: `delete it with:${commandLines(command)}`,
  }),
  notSearched: (what: string, why: string) => `could not search for leftover ${what}: ${why}`,
  /** A probe with other credentials may have had its Lease elsewhere. */
  searchedOnly: (namespaces: readonly string[]) =>
    `searched only ${namespaces.join(", ")} for Leases that probes may have left, as these credentials may not list them everywhere; ` +
    "where a drill names another namespace for kube-api, look there for a Lease named firedrill-<run>-<probe>",
  /** Finding no tags proves nothing for a run that died just now. */
  tagsMayBeLate: (nowMs: number, lateMs: number) =>
    `${lateTags(lateMs)}: if a run died after ${utc(nowMs - lateMs)}, sweep again after ${utc(nowMs + lateMs)}`,
  forbidden: (parts: readonly string[]) =>
    `not searched: ${listed(parts, 5)}, which these credentials may not list; if a drill with other credentials changed them, sweep with those`,
  holderUnknown: (why: string) => `can't tell whether a run died holding the lock: ${why}`,
  dryRun: "dry run: nothing was changed",
  get runIsAlive() {
    return `the faults of a live run are not swept; stop it first, and it will undo everything itself: ${advice("stop")}`;
  },
  notDue: ({ run, fault }: Record<"run" | "fault", string>, expiresMs: number) =>
    `left alone: fault ${fault} of run ${run} is not overdue before ${utc(expiresMs)}`,
  leftAlone: ({ things, run, environment }: Swept["elsewhere"][number]) =>
    `left alone: ${things.join(", ")}: run ${run} of environment ${environment}; sweep it with that environment's file`,
  forHuman: ({ what, why, todo }: ForHuman) => `A HUMAN IS NEEDED: ${what}: ${why}; ${todo}`,
  observersNotRemoved: (campaign: string, why: string): string =>
    `warning: the observers of ${campaign} could not be removed: ${why}; they end by themselves, or with ${advice("recover")}`,
  observersRemoved: (run: string, namespace: string): string =>
    `removed the observers of run ${run} from namespace ${namespace}`,
  keysLeft: (run: string, keys: number, todo: string) =>
    `run ${run} has keys in etcd (${keys}), which are left alone, as another environment may have the same prefix; once it is over, delete them with:${commandLines(todo)}`,
  moreWithKeys: (runs: number) => `${count(runs, "more run has", "more runs have")} keys in etcd`,
  conclusion({ undone, forHuman, elsewhere, notDue, forbidden }: SweepResult, environment: string): string {
    const done = `undid ${count(undone.length, "fault")} of ${count(new Set(undone.map(({ run }) => run)).size, "run")}`;
    const nothing = `nothing${elsewhere.length > 0 ? " else" : ""}${forbidden ? " that was searched" : ""} in environment ${environment} ${notDue ? "is overdue" : "carries firedrill's ownership tags"}`;
    if (forHuman.length > 0) return `${undone.length > 0 ? `${done}; ` : ""}a human is needed, then sweep again`;
    return undone.length > 0 ? `${done}; ${nothing} any more` : nothing;
  },
};

export const jobWords = {
  stopping: (job: string) => `stopping what job ${job} still runs, and waiting for it to end`,
  noRuns: (job: string, out: string) => `job ${job} has no runs in ${out}`,
  unknown: (job: string, out: string) =>
    `can't tell what job ${job} has left: ${out} has no record of it, and the environment's lock can't be read`,
  nothingLeft: (job: string) => `job ${job} has left nothing to undo`,
};
