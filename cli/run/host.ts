import { journalWords } from "../../reports/words/endings.ts";
import { noticeWords } from "../../reports/words/live.ts";
import { inWords } from "../../reports/words/report.ts";
import type { Host } from "../../runner/execution/index.ts";
import { ownPlace } from "../platform/own-place.ts";
import { mask } from "../terminal/secrets.ts";
import { version } from "../version.js";

/** This program, and the process that it runs in. */
export function thisHost(): Host {
  return {
    version: version(),
    variables: process.env,
    mask,
    ownPlace: ownPlace(process.env),
    inWords,
    noticeWords,
    journalWords,
  };
}
