import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { cases, recordFault, type Case } from "./fault-records.ts";

type Recorded = Awaited<ReturnType<typeof recordFault>>["recorded"] & { readonly given?: Case };

for (const release of ["0.3.0", "0.4.0"])
  describe(`a fault of version ${release}`, () => {
    const file = new URL(`fault-records-${release}.json`, import.meta.url);
    const released = JSON.parse(readFileSync(file, "utf8")) as Record<string, Recorded>;
    for (const [name, { undo, given = cases[name]!, ...expected }] of Object.entries(released)) {
      it(`keeps its plan hash, calls and marks: ${name}`, async () => {
        const { hash, calls, marks } = (await recordFault(given)).recorded;
        assert.deepEqual({ hash, calls, marks }, expected);
      });

      if (!undo) continue;
      for (const from of ["record", "marks"])
        it(`is undone from its ${from}: ${name}`, async () => {
          const { one, plan, untouched, state } = await recordFault(given);
          assert.notDeepEqual(state(), untouched);
          const undoing = from === "record" ? one.undo({ ...plan, undo }) : one.sweep();
          // These commands have no check, so their undos run, but prove nothing, and their markers stay.
          await (given[2] && from === "record" ? assert.rejects(undoing, /nothing can verify the result/) : undoing);
          if (given[2]) one.aws.commands.marked.clear();
          assert.deepEqual(state(), untouched);
        });
    }
  });
