// Why a run proves less than its drill says: what is missing, the evidence, and what to change.
import { listed, listedInProse } from "../../../runner/core/counts.ts";
import { roughTime, time } from "../../../runner/core/durations.ts";
import { faultTraits } from "../../../runner/core/recorded-traits.ts";
import type { Doubt, RunFacts } from "../../../runner/judging/index.ts";
import { allSpared, effectOf, faultName } from "../faults.ts";
import { actsOf } from "../../data/faults.ts";
import { byRepeatedFault } from "../../data/repeats.ts";
import { qualificationInWords } from "../looks.ts";
import type { Maybe } from "../sentences.ts";
import { originOf } from "../times.ts";
import { isSeenDown } from "./recovery.ts";

interface Said {
  readonly says: string;
  readonly why?: Maybe;
  readonly next?: Maybe;
}

/** The first doubt about the repeats of a fault stands for the others. */
export function distinctDoubts(doubts: readonly Doubt[], run: RunFacts): Doubt[] {
  return byRepeatedFault(doubts, run, (doubt) => ("fault" in doubt ? doubt.fault : undefined)).map(([first]) => first!);
}

export function doubtInWords(doubt: Doubt, run: RunFacts): Said {
  const fault = "fault" in doubt ? actsOf(run).find(({ id }) => id === doubt.fault) : undefined;
  const name = fault ? faultName(fault, run) : "";
  switch (doubt.code) {
    case "login-failed":
      return { says: `firedrill could not log in to ${doubt.origin}`, why: doubt.why, next: `check ${doubt.setting}` };
    case "no-requests":
      return {
        says: "no requests were measured, although they are required here",
        why: qualificationInWords(doubt).why,
        next: "give the drill a probe that sends requests, and an SLO on it",
      };
    case "no-effect": {
      const found = effectOf(fault!, fault!.effect!);
      return fault!.effect!.value === "hit-nothing"
        ? { says: `${name} hit nothing`, why: found, next: "remove what spared its targets, and run the drill again" }
        : {
            says: `${name} was not seen to take effect`,
            why: `its check found: ${found}`,
            next: `find out why no effect of ${name} was seen, and run the drill again`,
          };
    }
    case "missed-moment":
      return {
        says: `fault “${doubt.fault}” was not seen to hit ${doubt.moment}`,
        why: doubt.why,
        next: "give the fault more tries with “repeat”",
      };
    case "untried":
      return {
        says: `the SLO “${doubt.slo}” was not tested, because the fault missed its pods`,
        why: allSpared(doubt.spared),
      };
    case "ended-by-others":
      return {
        says: `${name} ended before firedrill undid it`,
        why: listed(fault!.effect?.over?.saw ?? fault!.undone?.hadEnded ?? [], 3),
        next: run.responses?.given.some(({ to }) => to === doubt.fault)
          ? "if its response is meant to end it, use a fault that has no undo; if not, find out what ended it"
          : "find out who or what ended it, and run the drill again",
      };
    case "not-confirmed":
      return {
        says: `firedrill could not confirm that ${name} stayed in force`,
        why: run.notes.flatMap(({ fact }) =>
          fact.code === "not-watched" && fact.what === "fault" && fact.name === doubt.fault ? fact.why : [],
        )[0],
        next: "repair that check, and run the drill again",
      };
    case "unnoticed":
      return {
        says: `there is no sign that ${name} had any effect`,
        why: `${doubt.why}, and no probe noticed it`,
        next: "check by hand that the fault works here; if it does, add a probe for what it hits",
      };
    case "not-together":
    case "back-too-soon":
      return missedOverlap(doubt, run);
    case "too-short":
      return {
        says: `${name} lasted only ${roughTime(doubt.lastedMs)}, too short to test the SLO “${doubt.slo}”`,
        ...tooShort(doubt),
      };
    case "load-not-sent":
      return {
        says: `firedrill could only send ${doubt.sent} of the surge's ${doubt.scheduled} requests`,
        next: "lower the rate, spread it over more observers, or use a machine that is less busy",
      };
    case "scaled-by-others":
      return {
        says: `somebody other than the autoscaler scaled ${doubt.target} during the surge`,
        next: "run the drill again while nobody else scales it",
      };
    case "short-peak":
      return {
        says: `the surge stayed at its peak for only ${roughTime(doubt.lastedMs, "down")}`,
        next: `keep it there for longer than recovery.stableFor, which is ${time(doubt.neededMs)}`,
      };
    case "idle-responses":
      return {
        says: `${listedInProse(doubt.responses.map((id) => `response “${id}”`))} had nothing to fix`,
        why: `no check of probe ${listed(doubt.probes)} failed`,
        next: "hit something that the probes depend on",
      };
    // The field Recovery says what is missing.
    case "left-missing":
      return {
        says: `${isSeenDown(run) ? "not everything had recovered" : "the recovery was still not confirmed"} ${roughTime(doubt.afterMs, "down")} after ${originOf(run)}`,
        why:
          doubt.unsteady &&
          !isSeenDown(run) &&
          run.notes.some(({ fact }) => fact.code === "stalls") &&
          "firedrill's guess: its own machine stalled, which kept it from seeing a steady recovery",
        next:
          run.run.ending?.code === "recovery-timeout" &&
          `the run waited ${time(run.run.ending.timeoutMs)} for the recovery; to wait longer, raise --recovery-timeout`,
      };
    case "no-failover":
      return missedFailover(doubt, run);
    case "return-unknown":
      return {
        says: "firedrill could not check whether everything recovered",
        why: doubt.why,
      };
  }
}

function missedOverlap(doubt: Extract<Doubt, { code: "not-together" | "back-too-soon" }>, run: RunFacts): Said {
  const [first, late] = [`“${doubt.fault}”`, `“${doubt.other}”`];
  const follows = (one: string, other: string): boolean =>
    run.scenario.faults.some(({ id, after }) => id === one && after === other);
  const reorder = follows(doubt.fault, doubt.other)
    ? `delay ${first} with “at”`
    : `start ${first} with “after: ${doubt.other}”${follows(doubt.other, doubt.fault) ? " instead of the other way round" : ""}`;
  const why = `${late} took effect ${roughTime(doubt.lateMs)} late`;
  if (doubt.code === "back-too-soon")
    return {
      says: `the target of fault ${first} may have recovered before fault ${late} began`,
      why,
      next: `${reorder}, or use a fault that keeps its target down`,
    };
  const overlap =
    doubt.togetherMs === 0
      ? "never overlapped"
      : `overlapped for only ${roughTime(doubt.togetherMs, "down")} of the planned ${time(doubt.plannedMs)}`;
  return { says: `faults ${first} and ${late} ${overlap}`, why, next: reorder };
}

function tooShort({ reason, neededMs = 0 }: Extract<Doubt, { code: "too-short" }>): Omit<Said, "says"> {
  const longer = `make the fault last longer than ${time(neededMs, "up")}`;
  return {
    "no-duration": { why: "nothing in the drill keeps it in force", next: "give the fault a duration with “for”" },
    "within-rpo": { why: "such a short fault can't exceed the limit, even if every write is lost", next: longer },
    "within-outage-limit": {
      why: "such a short fault can't exceed the limit, even if the service is down",
      next: longer,
    },
    "no-check": { why: "no check fell into that time", next: `${longer}, or lower the probe's “every”` },
  }[reason];
}

function missedFailover({ fault, role }: Extract<Doubt, { code: "no-failover" }>, run: RunFacts): Said {
  const hit = run.faults.find(({ id }) => id === fault);
  const isByPolicy = hit && faultTraits(hit.kind, run).cutsOffPeers && hit.targets.some(({ kind }) => kind === "pod");
  const isSeen = run.failovers?.some((one) => one.fault === fault && one.role === role);
  return {
    says: `no failover of the ${role} was seen while the fault was in force`,
    why: !isSeen && `firedrill could not see who was the ${role}`,
    next: `find out why no other server took over; ${isByPolicy ? "the network plugin may not cut open connections" : "if none is meant to, set “failover: optional” on the fault"}`,
  };
}
