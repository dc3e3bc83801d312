import assert from "node:assert/strict";
import { join } from "node:path";
import { realClock } from "../../../runner/core/index.ts";
import { journalFileName } from "../../../runner/journal/index.ts";
import { findCopy, startCopy } from "../../../runner/recovery/run-copy.ts";
import { textAt } from "../../scratch.ts";
import { journalIn } from "../journals.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { scratchFolder } from "../scratch.ts";

describe("a run's copy in the state folder", () => {
  it("survives an entry that comes after the journal is closed", async () => {
    const folder = join(scratchFolder(), "20270101T000000Z-drill-abcd");
    const variables = { XDG_STATE_HOME: scratchFolder() };
    const said: unknown[] = [];
    const say = (remark: unknown): void => void said.push(remark);
    const openSink = startCopy({
      folder,
      environment: sampleEnvironment(),
      mayLeave: true,
      variables,
      clock: realClock,
      say,
    });
    const journal = await journalIn(folder, { openSink });
    journal.append("note", { text: "in time" });
    await journal.close();

    journal.append("note", { text: "too late" });
    await assert.rejects(journal.commit(), /can't be written/);

    assert.deepEqual(said, []);
    const copied = textAt(join(findCopy(folder, variables)!.path, journalFileName));
    assert.match(copied, /in time/);
    assert.equal(copied, textAt(join(folder, journalFileName)));
  });
});
