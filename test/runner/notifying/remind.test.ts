import assert from "node:assert/strict";
import { noticeWords } from "../../../reports/words/live.ts";
import { createMask } from "../../../runner/core/mask.ts";
import { notifySchema } from "../../../runner/environment/notify-settings.ts";
import { dueNotices, remind } from "../../../runner/notifying/notifier.ts";
import type { LeftRun } from "../../../runner/recovery/recover.ts";
import { JournalBuilder } from "../journal-builder.ts";
import { simulatedClock } from "../simulated-clock.ts";

const minute = 60_000;
const settings = notifySchema.parse({
  webhooks: {
    ops: { url: "https://ops.example.com/hook", secret: "a-secret-of-the-receivers" },
    quiet: { url: "https://quiet.example.com/", secret: "a-secret-of-the-receivers", on: ["verdict"] },
  },
  slack: { room: { url: "https://hooks.slack.com/services" } },
});
const started = new JournalBuilder().end(1, 2, "finished", "").entries.find((entry) => entry.type === "run.started")!;

/** A run that has left something broken, and an attempt to undo it each minute. */
function broken(statusOf: (url: string) => number = () => 200) {
  const clock = simulatedClock();
  const startMs = clock.now();
  const sent: { minute: number; url: string; id: string; says: string; broken: object[] }[] = [];
  const told: LeftRun["told"][number][] = [];
  const open = [
    {
      id: "zone",
      kind: "k",
      says: "cut it off",
      record: {},
      since: "2026-01-02T03:00:00.000Z",
      endsAtMs: 0,
      isCutShort: false,
      tried: { at: "2026-01-02T03:04:00.000Z", said: "forbidden" },
    },
  ];
  const look = async (left: LeftRun["open"]): Promise<void> => {
    const run: LeftRun = {
      folder: "/runs/x",
      started,
      open: left,
      leftovers: [],
      isClosed: true,
      missing: [],
      last: { seq: 1, t: 1, at: "" },
      told,
    };
    await clock.until(
      remind(dueNotices(run, settings, clock, noticeWords), {
        clock,
        mask: createMask(),
        record: (body) =>
          void told.push({ seq: 1, t: 1, at: new Date(clock.wall()).toISOString(), type: "notification", ...body }),
        post: async (url, { headers, body }) => {
          const { says, text, broken: list } = JSON.parse(body) as { says?: string; text: string; broken: object[] };
          sent.push({
            minute: Math.round((clock.now() - startMs) / minute),
            url,
            id: headers["x-firedrill-id"] ?? "",
            says: says ?? text,
            broken: list,
          });
          return statusOf(url);
        },
      }),
    );
  };
  const attempts = async (count: number): Promise<void> => {
    for (let n = 0; n < count; n += 1) {
      await look(open);
      await clock.advance(minute);
    }
  };
  return { sent, attempts, undo: () => look([]), to: (part: string) => sent.filter(({ url }) => url.includes(part)) };
}

describe("a failed undo", () => {
  it("is reported at once, then less and less often, and again once it succeeds", async () => {
    const { attempts, undo, to } = broken();
    await attempts(600);
    await undo();
    const heard = to("ops");
    assert.deepEqual(
      heard.map(({ minute: at }) => at),
      [0, 5, 20, 80, 320, 560, 600],
    );
    assert.equal(new Set(heard.map(({ id }) => id)).size, heard.length);
    assert.match(
      heard[0]!.says,
      /^Not undone in \S+: fault zone \(cut it off\), since 2026-01-02T03:00:00\.000Z: forbidden\. .*firedrill recover /,
    );
    assert.match(heard.at(-1)!.says, /^Undone in /);
    assert.deepEqual([heard[0]!.broken.length, heard.at(-1)!.broken], [1, []]);
    assert.equal(to("slack").length, heard.length);
    assert.equal(to("quiet").length, 0);
  });

  it("is soon reported again, only to receivers that couldn't be reached", async () => {
    const { attempts, to } = broken((url) => (url.includes("ops") ? 403 : 200));
    await attempts(4);
    assert.deepEqual([to("ops").length, to("slack").length], [4, 1]);
    assert.equal(new Set(to("ops").map(({ id }) => id)).size, 1);
  });

  it("is not reported if it succeeded before anyone was notified", async () => {
    const { sent, undo } = broken();
    await undo();
    assert.deepEqual(sent, []);
  });
});
