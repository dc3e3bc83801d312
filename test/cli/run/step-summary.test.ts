import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { writeSummary } from "../../../cli/run/record.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { sampleEnvironment } from "../../runner/sample-platform.ts";
import { tempFolder } from "../../scratch.ts";

describe("the report in the summary of a CI job", () => {
  const written = async (variables: NodeJS.ProcessEnv, notify: object | null = {}): Promise<string> => {
    let log = "";
    const out = { write: (text: string) => ((log += text), true) } as unknown as NodeJS.WriteStream;
    await writeSummary(sampleEnvironment({ ...(notify === null ? {} : { notify }) }), heldRun, variables, out);
    return log;
  };

  it("is appended to a GitHub step summary", async () => {
    const GITHUB_STEP_SUMMARY = join(tempFolder(), "summary.md");
    assert.equal(await written({ GITHUB_STEP_SUMMARY }), "");
    await written({ GITHUB_STEP_SUMMARY });
    assert.equal((await readFile(GITHUB_STEP_SUMMARY, "utf8")).split("Lose a whole zone").length > 2, true);
  });

  it("is a collapsed section in a GitLab job log", async () => {
    const log = await written({ GITLAB_CI: "true" });
    const visible = log.replaceAll("\u001b[0K", "<clear>").replaceAll("\r", "<return>");
    assert.match(
      visible,
      /^<clear>section_start:(\d+):(firedrill_[\w.-]+)\[collapsed=true\]<return><clear>firedrill: held, .*\n[^]*<clear>section_end:\d+:\2<return><clear>\n$/,
    );
  });

  it("is skipped if it can't be written, is switched off, or has nowhere to go", async () => {
    await written({ GITHUB_STEP_SUMMARY: join(tempFolder(), "not/there") });
    assert.equal(await written({ GITLAB_CI: "true" }, { summary: false }), "");
    assert.equal(await written({ GITLAB_CI: "true" }, null), "");
    assert.equal(await written({}), "");
  });
});
