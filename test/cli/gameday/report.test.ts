import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { writeDay } from "../../../cli/gameday/report.ts";
import { judgeDay } from "../../judged.ts";
import { sampleDay } from "../../reports/gameday/sample-day.ts";
import { tempFolder, textAt } from "../../scratch.ts";

describe("a game day's report that is written again", () => {
  for (const [how, lineEnd] of Object.entries({ LF: "\n", CRLF: "\r\n", "trailing spaces": "  \n" }))
    it(`keeps the findings that were saved with ${how}`, async () => {
      const [folder, day] = [tempFolder(), judgeDay(sampleDay())];
      const path = join(folder, "report.md");
      await writeDay(folder, day);
      const edited = `${textAt(path)}The alarm came late.\n`;
      writeFileSync(path, edited.replaceAll("\n", lineEnd));
      assert.deepEqual((await writeDay(folder, day)).failures, []);
      assert.equal(textAt(path).replaceAll(lineEnd, "\n"), edited);
    });
});
