import { count, truncated } from "../../runner/core/counts.ts";
import type { ProbeError, RunFacts } from "../../runner/judging/index.ts";
import { traitsOf } from "../data/probes.ts";
import { sentBy } from "./probes.ts";
import { was } from "./sentences.ts";

const maxQuoted = 100;

/** A second error is mentioned if it is at least this frequent, relative to the first. */
const minShareOfSecond = 1 / 4;

/** The most frequent errors of a probe since the first fault: `70 connections were refused; 20 requests timed out`. */
export function commonErrorInWords(run: RunFacts, probe: string): string | undefined {
  const { errors: [first, second] = [] } = run.probes.find(({ name }) => name === probe) ?? {};
  if (!first) return undefined;
  const { recordsWrites } = traitsOf(probe, run);
  const shown = second && second.count >= minShareOfSecond * first.count ? [first, second] : [first];
  return shown.map((error) => errorInWords(error, sentBy(probe, run), recordsWrites === true)).join("; ");
}

function errorInWords(error: ProbeError, noun: string, recordsWrites: boolean): string {
  const { kind, status, count: n, commonest } = error;
  const all = count(n, noun);
  switch (kind) {
    case "refused":
      return `${count(n, "connection")} ${was(n)} refused`;
    case "closed":
      return `${all} lost ${n === 1 ? "its" : "their"} connection`;
    case "timeout":
      return `${all} timed out`;
    case "unreachable":
      return `${all} could not reach the server`;
    case "status":
      // An error page says no more than its status.
      return `the server answered HTTP ${status ?? "5xx"} to ${all}${commonest?.message.startsWith("<") ? "" : quote(error)}`;
    case "rejected":
      // A plugin may refuse a write without having asked the server.
      return `${recordsWrites ? `${all} ${was(n)} refused` : `the server refused ${all}`}${quote(error)}`;
    case "other":
      return `${all} failed${quote(error)}`;
  }
}

function quote({ count: all, commonest }: ProbeError): string {
  // A body that is masked as a whole says nothing.
  if (!commonest || !/[\p{L}\p{N}]/u.test(commonest.message)) return "";
  const { message, count: n, atLeast } = commonest;
  const quoted = `“${truncated(message, maxQuoted)}”`;
  return n === all ? `: ${quoted}` : `, ${atLeast ? "at least " : ""}${n} of them with ${quoted}`;
}
