import assert from "node:assert/strict";
import type { EarlyEndCaveat } from "../../../runner/kinds/fault-context.ts";
import { asChange } from "../../../runner/platform/changes.ts";
import type { World } from "../../../runner/platform/world.ts";
import { undoFault, type UndoInput } from "../../../runner/undoing/undo.ts";
import { failure } from "../faults/kubernetes/fake-kubernetes.ts";
import { simulatedClock, type SimulatedClock } from "../simulated-clock.ts";

const given = {
  id: "f",
  world: {} as World,
  run: { id: "run-1", drill: "drill" },
  timeoutMs: 60_000,
  cutShortMs: undefined,
};

const plainUndo = { timeoutMs: () => 60_000, byHand: () => [] };

/** How long the fault lasts, and what its undo reports. */
interface Lasting extends Pick<UndoInput, "injection"> {
  readonly doubt?: EarlyEndCaveat;
  /** How the first attempt fails, before it reports anything. */
  readonly first?: (clock: SimulatedClock) => Promise<unknown>;
}

async function undoneOf({ injection, doubt, first }: Lasting): Promise<readonly string[] | undefined> {
  const clock = simulatedClock();
  await clock.advance(60_000);
  let attempts = 0;
  const undone = await clock.until(
    undoFault({
      ...given,
      clock,
      injection,
      note: () => {},
      undo: {
        ...plainUndo,
        async attempt({ hadEnded }) {
          attempts += 1;
          if (attempts === 1) await first?.(clock);
          hadEnded?.("it goes on", doubt);
          return "goes on";
        },
      },
    }),
  );
  assert.equal(undone.verified, true);
  return undone.hadEnded;
}

describe("an undo that finds its fault ended by others", () => {
  const clock = simulatedClock();
  const injection = { beganMs: clock.now(), isSeen: true };

  const late = { reportedLate: true } as const;
  const read = () => Promise.reject(new Error("no answer"));
  const rows: [isReported: boolean, when: string, lasting: Lasting][] = [
    [true, "it was seen in force", { injection }],
    [true, "nobody could see it", { injection: { ...injection, isSeen: undefined } }],
    [false, "it was never in force", { injection: { ...injection, isSeen: false } }],
    [true, "its first attempt failed to read", { injection, first: read }],
    [true, "its first attempt's change was rejected", { injection, first: () => asChange(read, () => true) }],
    [false, "its first attempt's change got no answer", { injection, first: () => asChange(read) }],
    [false, "its first attempt made a change", { injection, first: () => asChange(async () => {}).then(read) }],
    [
      false,
      "its first attempt's change is still on its way",
      { injection, first: (own) => Promise.all([asChange(() => own.sleep(5_000)), read()]) },
    ],
    [
      false,
      "it became due to end by itself during the first attempt",
      { injection, doubt: { endsItselfAfterMs: 70_000 }, first: (own) => own.sleep(20_000).then(read) },
    ],
    [false, "the run has ended, as whoever recovers may come second", { injection: undefined }],
    [false, "it was due to end by itself", { injection, doubt: { endsItselfAfterMs: 50_000 } }],
    [true, "it was not yet due to end by itself", { injection, doubt: { endsItselfAfterMs: 70_000 } }],
    [true, "the platform reports late, and it has lasted a while", { injection, doubt: late }],
    [
      false,
      "the platform reports late, and it was never in force",
      { injection: { ...injection, isSeen: false }, doubt: late },
    ],
    [
      false,
      "the platform reports late, and it has just begun",
      { injection: { ...injection, beganMs: injection.beganMs + 40_000 }, doubt: late },
    ],
  ];
  for (const [isReported, when, lasting] of rows) {
    it(`${isReported ? "reports" : "doesn't report"} that when ${when}`, async () => {
      assert.deepEqual(await undoneOf(lasting), isReported ? ["it goes on"] : undefined);
    });
  }
});

describe("an undo with concurrent writers", () => {
  const undone = async (conflicts: number) => {
    const clock = simulatedClock();
    const notes: string[] = [];
    let left = conflicts;
    const { verified } = await clock.until(
      undoFault({
        ...given,
        clock,
        note: (text) => void notes.push(text),
        undo: {
          ...plainUndo,
          async attempt() {
            left -= 1;
            if (left >= 0) throw failure(409, "Conflict");
            return "as before";
          },
        },
      }),
    );
    return { verified, notes, tookMs: clock.now() - simulatedClock().now() };
  };

  it("retries at once after a conflict, which is not a failure", async () => {
    assert.deepEqual(await undone(3), { verified: true, notes: [], tookMs: 0 });
  });

  it("reports conflicts that persist", async () => {
    const { verified, notes } = await undone(30);
    assert.deepEqual([verified, notes], [true, ["undo of f failed, trying again: said 409 Conflict"]]);
  });
});
