import assert from "node:assert/strict";
import type { EndedDoubt } from "../../../runner/kinds/fault.ts";
import type { World } from "../../../runner/platform/world.ts";
import { undoFault, type UndoInput } from "../../../runner/recovery/undo.ts";
import { failure } from "../faults/fake-kubernetes.ts";
import { simulatedClock } from "../simulated-clock.ts";

/** How long the fault lasts, and what its undo says of it. */
interface Lasting extends Pick<UndoInput, "injection"> {
  readonly doubt?: EndedDoubt;
  /** The first attempt fails before it says anything. */
  readonly failsFirst?: boolean;
}

async function undoneOf({ injection, doubt, failsFirst = false }: Lasting): Promise<readonly string[] | undefined> {
  const clock = simulatedClock();
  await clock.advance(60_000);
  let attempts = 0;
  const undone = await clock.until(
    undoFault({
      id: "f",
      record: {},
      world: {} as World,
      clock,
      run: { id: "run-1", drill: "drill" },
      timeoutMs: 10_000,
      cutShortMs: undefined,
      injection,
      note: () => {},
      fault: {
        async undo(_record, { hadEnded }) {
          attempts += 1;
          if (failsFirst && attempts === 1) throw new Error("no answer");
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

  it("says so", async () => {
    assert.deepEqual(await undoneOf({ injection }), ["it goes on"]);
  });

  it("does not, where it was never seen in force: there was nothing to end", async () => {
    assert.equal(await undoneOf({ injection: { ...injection, isSeen: false } }), undefined);
    assert.deepEqual(
      await undoneOf({ injection: { ...injection, isSeen: undefined } }),
      ["it goes on"],
      "nobody could see it",
    );
  });

  it("does not take what its own first attempt may have done for that", async () => {
    assert.equal(await undoneOf({ injection, failsFirst: true }), undefined);
  });

  it("does not, where the run has ended: whoever recovers may come second", async () => {
    assert.equal(await undoneOf({ injection: undefined }), undefined);
  });

  for (const [endsItselfAfterMs, told] of [
    [50_000, undefined],
    [70_000, ["it goes on"]],
  ] as const) {
    it(`does ${told ? "" : "not "}when it was to end by itself after ${endsItselfAfterMs / 1_000} of 60 s`, async () => {
      assert.deepEqual(await undoneOf({ injection, doubt: { endsItselfAfterMs } }), told);
    });
  }

  it("believes what is told late only where the fault was seen to take effect, and has lasted for a while", async () => {
    const doubt = { isToldLate: true } as const;
    assert.deepEqual(await undoneOf({ injection, doubt }), ["it goes on"]);
    assert.equal(await undoneOf({ injection: { ...injection, isSeen: false }, doubt }), undefined);
    assert.equal(
      await undoneOf({ injection: { beganMs: injection.beganMs + 40_000, isSeen: true }, doubt }),
      undefined,
    );
  });
});

describe("an undo of what others write to as well", () => {
  const undone = async (conflicts: number) => {
    const clock = simulatedClock();
    const notes: string[] = [];
    let left = conflicts;
    const { verified } = await clock.until(
      undoFault({
        id: "f",
        record: {},
        world: {} as World,
        clock,
        run: { id: "run-1", drill: "drill" },
        timeoutMs: 60_000,
        cutShortMs: undefined,
        note: (text) => void notes.push(text),
        fault: {
          async undo() {
            left -= 1;
            if (left >= 0) throw failure(409, "Conflict");
            return "as before";
          },
        },
      }),
    );
    return { verified, notes, tookMs: clock.now() - simulatedClock().now() };
  };

  it("looks again at once where somebody was quicker, and calls that no failure", async () => {
    assert.deepEqual(await undone(3), { verified: true, notes: [], tookMs: 0 });
  });

  it("says so where that goes on", async () => {
    const { verified, notes } = await undone(30);
    assert.deepEqual([verified, notes], [true, ["undo of f failed, trying again: said 409 Conflict"]]);
  });
});
