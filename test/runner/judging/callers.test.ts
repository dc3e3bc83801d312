import assert from "node:assert/strict";
import routeDelay from "../../../runner/faults/mesh/route-delay/route-delay.ts";
import routeError from "../../../runner/faults/mesh/route-error/route-error.ts";
import type { UnreadCallers } from "../../../runner/journal/index.ts";
import { judge } from "../../judged.ts";
import { answers, drill, faultAtMs, JournalBuilder } from "../journal-builder.ts";
import { verdictText } from "../../verdict-text.ts";

/** Of the ten calls in the two seconds up to a time, those that failed; `pending` ones have no answer yet. */
type Failing = (seconds: number) => Record<string, number>;
const between =
  (from: number, to: number, failed: Record<string, number>): Failing =>
  (at) =>
    at > from && at <= to ? failed : {};

/** Every other reading finds a request in flight, and so do all from this time on. */
const alwaysInFlightFrom =
  (last: number): Failing =>
  (at) => ({ pending: at > last ? 0 : at % 4 === 0 ? 1 : -1 });

interface Setting {
  readonly kind?: string;
  readonly slo?: object;
  readonly pod?: string;
  readonly service?: string;
  /** The failures among its 1000 calls before the run. */
  readonly earlier?: Record<string, number>;
  /** How long each round after the fault waits for another proxy. */
  readonly lateMs?: number;
  /** From this second on, its counters stay as they are. */
  readonly silentAfter?: number;
  readonly unread?: UnreadCallers[];
}

/** A run of 60 s with a fault for 30 s, whose probe saw nothing, and with a busy caller that has no trouble. */
function runWith(failing: Failing, setting: Setting = {}) {
  const { kind = "k", slo = { availability: "95%" }, pod = "shop/front-1", service = "shop/web" } = setting;
  const probes = { web: { kind: "tcp", every: "100ms", timeout: "1s", serviceRoute: { service: "shop/web" } } };
  const journal = new JournalBuilder(drill({ probes, slos: [{ name: "it serves", probe: "web", ...slo }] }));
  const faults = { "route-error": routeError.traits, "route-delay": routeDelay.traits };
  Object.assign(journal.entries[0]!, { kinds: { probes: {}, faults } });
  const target = { kind: "pod", namespace: "shop", name: "web-1", id: "1", zone: "", roles: [] } as const;
  journal
    .add(-5_990, "callers.started", { hit: ["shop/web", "shop/web-admin"] })
    .add(-5_990, "callers", { calls: [{ pod, service, ok: 1_000, failed: setting.earlier ?? {}, pending: 0 }] })
    .fault(0, "zone", [target], { namespace: "shop", service: "web", percent: 20 }, kind)
    .undone(30_000, "zone", "undone")
    .observe("web", answers(-5_800, 60_000, "g", { everyMs: 100 }));
  for (let at = -4; at <= 60; at += 2) {
    const { pending = 0, ...failed } = failing(at);
    const ok = Object.values(failed).reduce((left, n) => left - n, 10 - pending);
    const from = faultAtMs + (at - 2) * 1_000;
    const busy = { pod: "shop/busy", service, from, ok: 10_000, failed: {}, pending: 0 };
    const lateMs = at > 0 ? (setting.lateMs ?? 0) : 0;
    const own = { pod, service, from, ...(lateMs > 0 && { to: from + 2_000 }), ok, failed, pending };
    journal.add(Math.min(60_000, at * 1_000 + lateMs), "callers", {
      calls: at > (setting.silentAfter ?? 60) ? [busy] : [busy, own],
    });
  }
  journal.add(60_000, "callers.ended", { proxies: 2, unread: setting.unread ?? [] });
  return judge(journal.end(30_000, 60_000).entries);
}

const delay = { kind: "route-delay", slo: { availability: "70%" } };
const errors = { ...delay, kind: "route-error" };
const strict = { slo: { always: true } };
const stuck = { ...strict, silentAfter: 20 };
const within20s = { slo: { recoversWithin: "20s" } };

describe("a run whose probes saw nothing, with a real caller", () => {
  const cases: [string, string, Failing, Setting?][] = [
    ["held", "gets the injected errors at their share", between(0, 30, { 500: 2 }), errors],
    ["broken", "gets far more errors than were injected", between(0, 30, { 500: 6 }), errors],
    ["broken", "gets errors after their undo", between(30, 44, { 500: 2 }), errors],
    ["broken", "gets another status than the injected one", between(0, 30, { 503: 1 }), errors],
    ["held", "gives up on the delayed requests", between(0, 30, { pending: 2 }), delay],
    ["broken", "gives up on requests that nothing delays", between(0, 30, { pending: 2 })],
    ["inconclusive", "gives up on a single request", between(8, 10, { pending: 1 }), strict],
    ["held", "waits, and gets its answers", (at) => ({ pending: { 10: 10, 20: -10 }[at] ?? 0 }), strict],
    ["held", "is read between a request and its answer", (at) => ({ pending: { 10: -1, 12: 1 }[at] ?? 0 }), strict],
    ["held", "has requests in flight at the end", between(58, 60, { pending: 3 }), strict],
    ["held", "has many slow requests in flight at the end", between(58, 60, { pending: 5 }), strict],
    ["held", "often has a request in flight, as at its last five readings", alwaysInFlightFrom(52), strict],
    ["inconclusive", "often has a request in flight, and loses one early on", alwaysInFlightFrom(36), strict],
    ["broken", "gets no answer at all in the last seconds", between(56, 60, { pending: 10 }), strict],
    ["broken", "gets stuck on many requests, and sends no more", between(18, 20, { pending: 5 }), stuck],
    ["held", "fails within the SLO", between(0, 2, { 502: 10 })],
    ["inconclusive", "fails just beyond the SLO", between(0, 4, { 502: 9 })],
    ["broken", "fails alone, beside a busy one", between(0, 20, { 503: 10 })],
    ["held", "fails as it did before", () => ({ 500: 2 }), strict],
    ["held", "gets its usual, rare 404", between(8, 10, { 404: 3 }), { ...strict, earlier: { 404: 10 } }],
    ["broken", "fails as in an earlier drill", between(0, 30, { 403: 2 }), { ...delay, earlier: { 403: 300 } }],
    ["broken", "fails as when the baseline began", (at) => ({ 503: at === -4 || (at > 0 && at < 10) ? 10 : 0 })],
    ["held", "fails until the SLO's deadline", between(0, 18, { 504: 5 }), within20s],
    ["broken", "fails past the SLO's deadline", between(0, 30, { 504: 5 }), within20s],
    ["held", "recovers in time, in slow rounds", between(0, 18, { 504: 5 }), { ...within20s, lateMs: 5_000 }],
    ["broken", "recovers late, in slow rounds", between(0, 30, { 504: 5 }), { ...within20s, lateMs: 5_000 }],
    ["held", "has a short outage", between(0, 4, { 504: 10 }), { slo: { longestOutage: "5s" } }],
    ["broken", "has a long outage", between(0, 12, { 504: 10 }), { slo: { longestOutage: "5s" } }],
    ["inconclusive", "still fails at the end", between(54, 60, { 503: 3 })],
    ["inconclusive", "was already failing", () => ({ 503: 10 })],
    ["held", "is the pod that was hit", between(0, 30, { 504: 10 }), { pod: "shop/web-1" }],
    ["held", "calls what was hit and has no SLO", between(0, 30, { 504: 10 }), { service: "shop/web-admin" }],
    ["broken", "can't reach a bystander in the mesh", between(0, 30, { 504: 10 }), { service: "bank/ledger" }],
  ];
  for (const [expected, what, failing, setting] of cases)
    it(`is ${expected} if that ${what}`, () => {
      const { value, basis, ...told } = runWith(failing, setting).verdict;
      assert.deepEqual([value, basis?.code], [expected, expected === "held" ? "held" : "callers"], verdictText(told));
    });

  it("names caller, Service, status and counts if a delay turns into 403s", () => {
    const { exitCode, ...told } = runWith(between(0, 30, { 403: 2 }), delay).verdict;
    assert.equal(exitCode, 1);
    assert.match(
      verdictText(told),
      /^Broken: Real calls to Service shop\/web failed.*30 of 300 real calls from pod shop\/front-1 failed with 403/s,
    );
  });

  it("leads a pass with the calls that failed, although no probe saw a failure", () => {
    const { headline } = runWith(between(0, 2, { 502: 10 })).verdict;
    assert.match(headline, /^Held: 10 of \d+ real calls in the mesh failed, which the SLOs allow\.$/);
  });

  it("says which right is missing, and which bystander was already failing", () => {
    const unread: UnreadCallers[] = [{ reason: "forbidden", names: ["ads"], detail: "get pods/proxy" }];
    const { value, unchecked, notChecked } = runWith(() => ({ 503: 10 }), { unread, service: "bank/ledger" }).verdict;
    assert.deepEqual([value, unchecked?.[0]], ["held", { code: "callers", names: ["ads"], right: "get pods/proxy" }]);
    assert.match(notChecked!, /namespace ads \(grant get pods\/proxy there\).*shop\/front-1 to bank\/ledger/);
  });
});
