import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { tempFolder, textAt } from "../scratch.ts";
import { root } from "./firedrill.ts";
import { answers, expectAnswer } from "./in-process.ts";

const journals = {
  "20261127T071000Z-node-loss-9cc6": "node-loss",
  "20261126T071000Z-node-loss-1111": "node-loss",
  "20261125T071000Z-etcd-leader-loss-2222": "etcd-leader-loss-not-replaced",
};

describe("past runs on the command line", () => {
  let runs: string;
  before(() => {
    runs = tempFolder();
    for (const [run, journal] of Object.entries(journals)) {
      mkdirSync(join(runs, run));
      cpSync(join(root, `test/journals/${journal}.ndjson`), join(runs, run, "journal.ndjson"));
    }
    mkdirSync(join(runs, "photos"));
    mkdirSync(join(runs, "20261124T071000Z-node-loss-3333"));
    writeFileSync(join(runs, "20261124T071000Z-node-loss-3333", "journal.ndjson"), "");
  });

  it("are listed, also as a page, and other folders are named", async () => {
    const { stdout } = await answers(0, "history", "--out", runs);
    assert.equal(stdout.match(/^2026-11-27 07:10 +node-loss +lab +✓ held /gm)?.length, 2);
    assert.match(stdout, /Not listed\n(?:.*\n)*? {2}photos: it has no journal/);
    assert.match(stdout, /3333: .*has no entry: this run never started/);
    await answers(0, "history", "--out", runs, "--html", "--drill", "node-loss");
    assert.match(textAt(runs, "index.html"), /<h1><bdi>2 runs<\/bdi><\/h1>/);
  });

  it("are compared and drawn", async () => {
    const [one, other, third] = Object.keys(journals) as [string, string, string];
    const { stdout } = await answers(0, "history", "--compare", one, other, "--out", runs, "--format", "markdown");
    assert.match(stdout, /too few runs: 5 more on each side/);
    const { stderr } = await answers(2, "compare", one, third, "--out", runs);
    assert.match(
      stderr,
      /these have no drill in common \(node-loss and etcd-leader-loss\): compare runs of the same drill/,
    );
    const trend = await answers(0, "trend", "node-loss", "--out", runs);
    assert.match(trend.stdout, /^2026-11-27 07:10 +✓ +█/m);
  });

  it("are pointed to if report is given none of them", async () => {
    assert.match((await answers(2, "report")).stderr, /^missing .*; to list the runs: firedrill history$/m);
    const cwd = tempFolder();
    cpSync(runs, join(cwd, "runs"), { recursive: true });
    const { stderr } = await expectAnswer(2, ["report", "last"], cwd);
    assert.match(stderr, /; for the newest: firedrill report 20261127T071000Z-node-loss-9cc6$/m);
  });

  it("are reported in one format, to stdout or a file, with the verdict's exit code", async () => {
    const [run] = Object.keys(journals) as [string];
    const series = join(runs, "series.csv");
    await answers(0, "report", join(runs, run), "--format", "csv", "--out", series);
    assert.match(readFileSync(series, "utf8"), /^time,t_s,.*\r\n2026-11-27T07:/);
    await answers(0, "report", join(runs, run, "report.html"), "--format", "json");
    const { stdout } = await answers(0, "report", join(runs, run), "--format", "openmetrics");
    assert.match(stdout, /firedrill_run_verdict\{drill="node-loss",.*verdict="held"\} 1\n[^]*# EOF\n$/);
    // Prometheus' own parser accepts it.
    const { status, stderr: complaints } = spawnSync("promtool", ["check", "metrics"], {
      input: stdout,
      encoding: "utf8",
    });
    assert.deepEqual({ status, complaints }, { status: 0, complaints: "" });
    const { stderr } = await answers(2, "report", join(runs, run), "--format", "pdf");
    assert.match(stderr, /--format is "pdf"; give one of csv, html, json, junit, markdown, openmetrics, text/);
  });
});
