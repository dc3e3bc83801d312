import assert from "node:assert/strict";
import { readFile, writeFile } from "node:fs/promises";
import { loadFormats, type Style } from "../../reports/format.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { columnCounts, hostileTexts, runFullOf, shapeOf } from "./any-run.ts";
import { abortedRun, brokenRun, heldRun, requestsRun, sampleRuns, unfinishedRun } from "./sample-runs.ts";

const formats = await loadFormats();
const render = (format: string, run: JudgedRun, style?: Style): string => formats[format]!.render(run, style);

/** A small golden report for each format that people or CI read. The others are checked by their facts. */
const golden = { text: ["held", "aborted", "requests"], markdown: ["aborted", "requests"], junit: ["aborted"] };

describe("reports of the sample runs", () => {
  for (const [name, run] of Object.entries(sampleRuns)) {
    it(`have the verdict, each SLO, each fault and each recovery on their page: ${name}`, () => {
      const page = render("html", run)
        .replace(/<style>[^]*?<\/style>|<script[^]*?<\/script>|<[^>]*>/g, "")
        .replaceAll(/&nbsp;|\u00a0/g, " ")
        .replaceAll(/&#(?:39|x27);/g, "'");
      const facts = [
        run.verdict.summary,
        ...run.slos.flatMap((slo) => [slo.name, slo.measured, slo.reason]),
        ...run.faults.map(({ says }) => says),
        ...run.waterfall.map(({ target }) => target),
      ];
      assert.deepEqual(
        facts.filter((fact) => !page.includes(fact)),
        [],
      );
    });

    it(`have the verdict and a row for each SLO, fault and recovery, as text and Markdown: ${name}`, () => {
      for (const format of ["text", "markdown"]) {
        const lines = render(format, run).replaceAll("\\", "").split("\n");
        const rows = [
          [run.verdict.value.toUpperCase()],
          ...run.slos.map((slo) => [` ${slo.verdict} `, slo.name, slo.measured, slo.margin]),
          ...run.faults.map(({ id, kind }) => [id, kind]),
          ...run.waterfall.map(({ target }) => [target]),
        ];
        assert.deepEqual(
          rows.filter((facts) => !lines.some((line) => facts.every((fact) => line.includes(fact)))),
          [],
          format,
        );
      }
    });

    it(`pass in JUnit only what held: ${name}`, () => {
      const cases = [...render("junit", run).matchAll(/<testcase [^>]*>(?:\s*<(failure|error) )?/g)].map(
        ([, kind]) => kind,
      );
      const kinds = { held: undefined, broken: "failure", inconclusive: "error" };
      const endedEarly = run.run.outcome === "finished" ? [] : ["error"];
      assert.deepEqual(cases, [...run.slos.map(({ verdict }) => kinds[verdict]), ...endedEarly]);
    });
  }

  for (const [format, names] of Object.entries(golden)) {
    for (const name of names) {
      it(`are unchanged: ${name} as ${format} (UPDATE_GOLDEN=1 rewrites them)`, async () => {
        const file = new URL(`./golden/${name}.${formats[format]!.extension ?? "txt"}`, import.meta.url);
        const text = render(format, sampleRuns[name]!);
        if (process.env["UPDATE_GOLDEN"] === "1") await writeFile(file, text);
        assert.equal(text, await readFile(file, "utf8"));
      });
    }
  }
});

describe("a run with unverified TLS connections", () => {
  const says = [
    "aws.endpoint is http://aws.example.com, without TLS",
    "the kubeconfig of context staging says insecure-skip-tls-verify: true",
  ];
  const run: JudgedRun = { ...heldRun, run: { ...heldRun.run, unverified: says } };

  for (const format of ["html", "markdown", "text"]) {
    it(`says so among its facts, and nothing else changes: ${format}`, () => {
      const before = new Set(render(format, heldRun).split("\n"));
      const more = render(format, run)
        .split("\n")
        .filter((line) => !before.has(line))
        .join("\n");
      assert.match(more, /TLS not verified/);
      // Markdown breaks up URLs, so that they don't become links.
      for (const part of ["aws.endpoint is", "insecure-skip-tls-verify"])
        assert.ok(more.replaceAll("<wbr/>", "").includes(part), more);
    });
  }

  it("says so in json", () => {
    assert.deepEqual((JSON.parse(render("json", run)) as JudgedRun).run.unverified, says);
  });
});

describe("the JSON report", () => {
  it("reads back as the judged run, with null for infinity", () => {
    const read = JSON.parse(render("json", brokenRun));
    assert.deepEqual(read, JSON.parse(JSON.stringify(brokenRun)));
    assert.equal(read.schemaVersion, 1);
    const groups = read.probes.find((probe: { name: string }) => probe.name === "groups");
    assert.equal(groups.streams[0].outages[0].length.max, null);
  });

  it("reads back to the same texts, however hostile", () => {
    for (const hostile of hostileTexts) {
      assert.equal(JSON.parse(render("json", runFullOf(hostile))).run.title, hostile);
    }
  });
});

describe("the Markdown report", () => {
  it("lets no text out of its cell or into HTML", () => {
    for (const hostile of hostileTexts) {
      const [markdown, command] = render("markdown", runFullOf(hostile)).split("## Run it again\n\n") as [
        string,
        string,
      ];
      assert.doesNotMatch(markdown, /<(?!\/?(?:details|summary|code)>)[a-z/!]/i);
      const tables = markdown.split("\n\n").filter((block) => block.startsWith("| "));
      assert.ok(tables.length >= 3);
      for (const table of tables) {
        assert.match(table, /^(?:\| .* \|(?:\n|$))+$/);
        assert.equal(columnCounts(table).length, 1, table);
      }
      assert.doesNotMatch(markdown, /^- and a list|^# a heading|(?<!\\)!\[|@everyone/m);
      assert.match(command, /^(`{3,})sh\n.*\n\1\n$/);
    }
  });

  it("has no column for zones if no target has one", () => {
    const waterfall = heldRun.waterfall.map((recovery) => ({ ...recovery, zone: "" }));
    assert.match(render("markdown", { ...heldRun, waterfall }), /^\| target \| fault \| recovery \|/m);
  });

  it("mentions nobody, links to nothing, and renders as intended", () => {
    const markdown = render("markdown", runFullOf("a|b @me http://x #1"));
    assert.match(markdown, /a&#124;b <code>@<\/code>me http&#58;\/\/x \\#1/);
    assert.doesNotMatch(markdown, /&\\#/);
  });

  it("fits in a pull request comment, however long the run", () => {
    const many = <T>(items: readonly T[]): T[] =>
      Array.from({ length: 400 }, (_, index) => items[index % items.length]!);
    const enlarged = (run: JudgedRun, faults = run.faults): JudgedRun => ({
      ...run,
      slos: many(run.slos),
      faults: many(faults),
      waterfall: many(run.waterfall),
      notes: many(run.notes),
    });
    const mentions = (run: JudgedRun): JudgedRun => runFullOf("@".repeat(500), run);
    const huge = enlarged(runFullOf("x<|".repeat(500)));
    const plain = enlarged(heldRun, abortedRun.faults);
    const worst: JudgedRun = {
      ...enlarged(mentions(heldRun), mentions(abortedRun).faults),
      loads: many(mentions(requestsRun).loads!),
      changes: many(mentions(abortedRun).changes!),
      probes: many(mentions(requestsRun).probes),
    };
    const reports = [huge, plain, worst].map((run) => render("markdown", run));
    assert.match(
      reports[2]!,
      /\n\n… and the rest, which is too long to show here, is in report\.json\.\n\n## Run it again\n/,
    );
    for (const markdown of reports) {
      assert.ok(Buffer.byteLength(markdown) < 60_000, `${Buffer.byteLength(markdown)} bytes`);
    }
    assert.match(reports[1]!, /… and \d+ more rows, in report.json/);
    assert.match(reports[1]!, /## Run it again\n\n```sh\nfiredrill run/);
  });
});

describe("the text on the terminal", () => {
  it("ends with the verdict table and the verdict", () => {
    const lines = render("text", heldRun).trimEnd().split("\n");
    assert.match(lines.at(-1)!, /^ {2}Recovery +everything had recovered/);
    assert.match(lines.at(-5)!, /^✓ HELD .* \(exit 0\)$/);
    assert.match(lines.at(-7)!, /✓ held\s+every group is whole again/);
  });

  it("has a line for the requests of each stream and load, with their origin", () => {
    const lines = render("text", requestsRun)
      .split("\n")
      .filter((line) => /^ {2}(pay|load shop)/.test(line));
    assert.match(
      lines[0]!,
      /^ {2}pay +outside the platform +50\/s +4\.7 ms \/ 158 ms \/ 339 ms +187 of 1340: 65 × refused, .*, 12 × reset; 19 skipped or unobserved$/,
    );
    assert.match(lines[1]!, /^ {2}load shop\/read +20\/s +18 ms \/ 114 ms \/ 146 ms +18 of 540: 18 × timeout$/);
    assert.match(
      render("markdown", requestsRun),
      /\n\| pay \| outside the platform \| 50\/s \| 4\.7 ms \/ 158 ms \/ 339 ms \| 187 of 1340: /,
    );
  });

  it("is as wide with colours as without", () => {
    const colour =
      (code: number) =>
      (text: string): string =>
        `\u001b[${code}m${text}\u001b[0m`;
    const style = {
      held: colour(32),
      broken: colour(31),
      inconclusive: colour(33),
      strong: colour(1),
      faint: colour(2),
    };
    for (const run of Object.values(sampleRuns)) {
      // oxlint-disable-next-line no-control-regex -- the colours are control characters
      assert.equal(render("text", run, style).replaceAll(/\u001b\[\d+m/g, ""), render("text", run));
      assert.notEqual(render("text", run, style), render("text", run));
    }
  });

  it("ends its verdict with what may still be in force, and what to type", () => {
    const text = render("text", abortedRun);
    assert.match(text, /Recovery +not confirmed: fault “cut” may still be in force/);
    assert.match(text, /firedrill recover 20261123T123000Z-zone-partition-91ee/);
    assert.doesNotMatch(render("text", heldRun), /still be in force/);
  });
});

describe("the HTML report", () => {
  it("lets no text become an element or leave its attribute", () => {
    // The script is our own, and contains < and >.
    const shape = (page: string): string => shapeOf(page.replaceAll(/(<script[^>]*>)[^]*?(<\/script>)/g, "$1$2"));
    for (const run of [heldRun, requestsRun]) {
      const expected = shape(render("html", runFullOf("plain", run)));
      for (const hostile of hostileTexts.filter((text) => text !== ""))
        assert.equal(shape(render("html", runFullOf(hostile, run))), expected);
    }
  });

  it("has one script and one data block, no inline style and nothing to load", () => {
    for (const run of Object.values(sampleRuns)) {
      const page = render("html", run);
      assert.match(
        page,
        /http-equiv="Content-Security-Policy" content="default-src &#39;none&#39;; style-src &#39;sha256-/,
      );
      assert.deepEqual(page.match(/<script[^>]*>/g), ["<script>", '<script type="application/json" id="readings">']);
      const withoutScript = page.replaceAll(/<script[^]*?<\/script>/g, "");
      assert.doesNotMatch(
        withoutScript,
        /<link(?! rel="expect")|<img|<iframe|<object|\sstyle=|\son[a-z]+=|(?:href|src)="(?!#)|@import|url\((?!#)/i,
      );
    }
  });

  it("says in its verdict that a fault may still be in force, and how to undo it", () => {
    const verdictOf = (run: JudgedRun): string =>
      /<main>\s*<div class="verdict-card">[^]*?<\/dl>/.exec(render("html", run))![0];
    for (const run of [abortedRun, unfinishedRun]) {
      assert.match(verdictOf(run), /may still be in force/);
      assert.ok(verdictOf(run).includes(`firedrill recover ${run.run.id}`));
    }
    assert.doesNotMatch(render("html", heldRun), /may still be in force/);
  });

  it("says why a step was not seen", () => {
    assert.match(render("html", abortedRun), /not seen: none was elected before the run ended/);
  });

  it("stays small when a stream flaps and when there are very many streams", () => {
    const flapping = Array.from({ length: 50_000 }, (_, index) => ({
      fromMs: index,
      toMs: index + 1,
      value: index % 2 === 0 ? ("good" as const) : ("bad" as const),
      why: "flapping",
    }));
    const probe = heldRun.probes[1]!;
    const page = render("html", {
      ...heldRun,
      probes: [
        { ...probe, streams: [{ ...probe.streams[0]!, segments: flapping }] },
        {
          ...probe,
          name: "many",
          streams: Array.from({ length: 400 }, (_, index) => ({ ...probe.streams[0]!, name: `many/${index}` })),
        },
      ],
    });
    assert.ok(page.length < 3_000_000, `${page.length} characters`);
    assert.match(page, /and 382 more streams of many/);
  });

  it("draws every failure large enough to see", () => {
    const [probe] = requestsRun.probes;
    const [stream] = probe!.streams;
    const quiet = stream!.requests!.slices.map((slice, index) => ({
      ...slice,
      failed: { reset: index === 40 ? 1 : 0 },
      ok: 1_000_000,
      unknown: 0,
    }));
    const page = render("html", {
      ...requestsRun,
      loads: [],
      probes: [{ ...probe!, streams: [{ ...stream!, requests: { ...stream!.requests!, slices: quiet } }] }],
    });
    assert.match(page, /<g class="failure fail-1"><title>reset<\/title><rect [^>]*height="1.5"\/><\/g>/);
  });

  it("stays small when a long drill sends very many requests, of many streams", () => {
    const [probe] = requestsRun.probes;
    const [stream] = probe!.streams;
    const noisy = Array.from({ length: 600 }, (_, index) => ({
      atMs: index * 3_000,
      forMs: 3_000,
      ok: 100,
      failed: { refused: index % 7, timeout: index % 5 },
      unknown: 0,
      buckets: Object.fromEntries(
        Array.from({ length: 15 }, (_unused, row) => [
          Number((10 ** (row / 10)).toPrecision(3)),
          ((index * 7 + row * 13) % 60) + 1,
        ]),
      ),
    }));
    const streams = Array.from({ length: 40 }, (_, index) => ({
      ...stream!,
      name: `pay/node-${index}`,
      requests: { ...stream!.requests!, slices: noisy },
    }));
    const page = render("html", {
      ...requestsRun,
      run: { ...requestsRun.run, endMs: 1_800_000 },
      probes: [{ ...probe!, streams }],
    });
    assert.ok(page.length < 3_000_000, `${page.length} characters`);
    assert.equal(
      page.match(/aria-label="pay\/node-\d+ latency/g)?.length,
      6 * new Set(page.match(/id="grid-\d"/g)).size,
    );
  });
});
