import assert from "node:assert/strict";
import { noticeWords } from "../../../reports/words/live.ts";
import { verdictNotice } from "../../../runner/notifying/notice.ts";
import { slackMessage } from "../../../runner/notifying/slack.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

interface Setting {
  readonly kind?: string;
  readonly rules?: number;
  readonly started?: object;
  /** The Service that a real caller calls. */
  readonly called?: string;
}

/** A run in which the only probe stays good. */
function runWith({ kind = "pods-ready", rules = 5, started, called }: Setting) {
  const probes = { web: { kind, every: "100ms", timeout: "1s" } };
  const slos = [{ name: "it serves", probe: "web", always: true }];
  const journal = new JournalBuilder(drill({ probes, slos }), { rules });
  Object.assign(journal.entries[0]!, started);
  if (called) journal.add(-5_990, "callers.started", { hit: ["shop/web"] });
  journal
    .fault(0, "zone", [], {})
    .undone(30_000, "zone", "undone")
    .observe("web", answers(-5_800, 60_000, "g", { everyMs: 100 }));
  for (let atMs = -4_000; called && atMs <= 60_000; atMs += 2_000) {
    const from = faultAtMs + atMs - 2_000;
    const call = { pod: "shop/front-1", service: called, from, ok: 10, failed: {}, pending: 0 };
    journal.add(atMs, "callers", { calls: [call] });
  }
  return judge(journal.end(30_000, 60_000).entries);
}

describe("a run whose SLOs held", () => {
  const required = { requiresRequests: true };
  const cases: [what: string, setting: Setting, expected: string][] = [
    ["only watched a state", {}, "held no-requests"],
    ["sent requests", { kind: "http", started: required }, "held"],
    ["sent writes", { kind: "etcd-write", started: required }, "held"],
    ["counted real calls to what it hit", { called: "shop/web", started: required }, "held"],
    ["only counted calls to another Service", { called: "shop/mail" }, "held no-requests"],
    ["had to measure requests, and nobody called", { started: required }, "inconclusive"],
    ["was stored by an earlier version", { rules: 4 }, "held"],
  ];
  for (const [what, setting, expected] of cases)
    it(`is ${expected} if it ${what}`, () => {
      const { value, qualifications = [], ...told } = runWith(setting).verdict;
      assert.equal([value, ...qualifications.map(({ code }) => code)].join(" "), expected, verdictText(told));
    });

  it("says first why it measured no requests, and has no tick in Slack", () => {
    const run = runWith({ started: { whyNoRequests: "the environment allows no traffic to this Service" } });
    assert.match(
      verdictText(run.verdict),
      /^Held: No requests were measured.*^Not tested: requests, because the environment allows no traffic to this Service$/ms,
    );
    assert.match(slackMessage(verdictNotice(run, noticeWords)).body, /^\{"text":"⚪ /);
  });
});
