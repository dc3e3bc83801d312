// The released version's interface. The files next to this one were recorded from it, and are never regenerated.
import assert from "node:assert/strict";
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import type { Command, Option } from "commander";
import { chooseDrill } from "../../cli/drills/drill.ts";
import { makeProgram } from "../../cli/program.ts";
import { readEnvironment } from "../../runner/environment/environment-file.ts";
import { exitCodes } from "../../runner/core/errors.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { createMask } from "../../runner/core/mask.ts";
import type { JudgedRun, Recovery } from "../../runner/judging/judged-run.ts";
import { trackedDrill } from "../../scenarios/former-names.ts";
import { asTracked } from "../../scenarios/former-names.ts";
import { expectExit } from "../e2e/firedrill.ts";
import { assertKept, assertSameKeys } from "./kept.ts";

const here = import.meta.dirname;
const runs = readdirSync(join(here, "stored"));
const read = (path: string): string => readFileSync(join(here, path), "utf8");

/** An option as help names it: `-s, --seed <number>`. */
const optionLine = /^ {2}(-.*?)(?: {2,}|$)/gm;

describe("the command line of the released version", () => {
  for (const file of readdirSync(join(here, "commands"))) {
    const path = basename(file, ".txt")
      .split("-")
      .filter((name) => name !== "firedrill");
    it(`still has: firedrill ${path.join(" ")}`, () => {
      const command = path.reduce<Command>(
        (parent, name) => find(parent, name),
        makeProgram(() => {}),
      );
      const help = read(`commands/${file}`);
      const [, then] = /^Usage: firedrill ?(.*)$/m.exec(help)!;
      // A renamed command answers to both names: `health|whole`.
      const usage = command
        .createHelp()
        .commandUsage(command)
        .replace(/^firedrill ?/, "")
        .replace(`${command.name()}|${command.alias()}`, path.at(-1) ?? "");
      assert.equal(allGiven(usage), allGiven(then!), "its arguments");
      for (const optional of then!.match(/\[[^\]]+\]/g) ?? [])
        assert.ok(usage.includes(optional), `${optional} could be left out`);

      const options = command
        .createHelp()
        .visibleOptions(command)
        .concat(command.createHelp().visibleGlobalOptions(command))
        .map(shape);
      for (const [, flags] of help.matchAll(optionLine)) {
        assert.ok(options.includes(shapeOf(flags!)), `${flags} is gone; there are ${options.join("; ")}`);
      }
    });
  }
});

describe("the exit codes of the released version", () => {
  it("mean the same", () => {
    const released = {
      held: 0,
      broken: 1,
      badInput: 2,
      refused: 3,
      inconclusive: 4,
      aborted: 5,
      notUndone: 6,
      interrupted: 130,
    };
    assert.deepEqual({ ...exitCodes, ...released }, exitCodes);
  });
});

function find(parent: Command, name: string): Command {
  const found = parent.commands.find((command) => command.name() === name || command.aliases().includes(name));
  assert.ok(found, `there is no ${name}`);
  return found;
}

/** A required argument may have become optional, but never the other way round. */
const allGiven = (usage: string): string => usage.replaceAll(/\[([^\]]+)\]/g, "<$1>");
const shape = ({ flags }: Option): string => shapeOf(flags);
/** What a value is called in the help may change; whether there is one may not. */
const shapeOf = (flags: string): string => flags.replaceAll(/<[^>]*>/g, "<>").replaceAll(/\[[^\]]*\]/g, "[]");

describe("files of the released version", () => {
  it("are valid: its whole catalogue, a suite and a game day", async () => {
    const { stdout } = await expectExit(
      0,
      "validate",
      join(here, "catalogue"),
      join(here, "suite.yaml"),
      join(here, "gameday.yaml"),
    );
    assert.match(stdout, /^30 of 30 files are valid$/m);
  });

  it("mean what they meant: a drill is the same, key by key", async () => {
    const kinds = await loadKinds();
    for (const run of runs) {
      const [started] = entriesOf(run);
      assert.equal(started!.type, "run.started");
      const { scenario } = await chooseDrill(join(here, `catalogue/${run}.yaml`), kinds, {});
      assertKept(started!["scenario"], JSON.parse(JSON.stringify(scenario)), run);
    }
  });

  it("still exist in today's catalogue, with the same parameters", async () => {
    const kinds = await loadKinds();
    for (const file of readdirSync(join(here, "catalogue"))) {
      const then = await chooseDrill(join(here, "catalogue", file), kinds, {});
      const now = await chooseDrill(basename(file, ".yaml"), kinds, {});
      for (const name of Object.keys(then.scenario.parameters))
        assert.ok(name in trackedDrill(now.scenario).parameters, `${file} has no ${name} any more`);
    }
  });

  it("have SLO names that baselines, histories and JUnit files still follow", async () => {
    const kinds = await loadKinds();
    for (const [drill, names] of Object.entries(JSON.parse(read("slo-names.json")) as Record<string, string[]>)) {
      const tracked = (await chooseDrill(drill, kinds, {})).scenario.slos.map((slo) => asTracked(slo).name);
      assert.deepEqual(
        names.filter((name) => !tracked.includes(name)),
        [],
        drill,
      );
    }
  });

  for (const name of ["lab", "production"]) {
    it(`load as they did: the environment ${name}`, async () => {
      const file = join(here, `environments/${name}.yaml`);
      const environment = await readEnvironment(file, { variables: {}, mask: createMask() });
      // What is relative to the file is made absolute.
      const said = JSON.parse(JSON.stringify(environment).replaceAll(join(here, "environments/"), "")) as unknown;
      assertKept(JSON.parse(read(`environments/${name}.json`)), said, name);
    });
  }
});

describe("a stored run of the released version", () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), "firedrill-released-"));
    cpSync(join(here, "stored"), folder, { recursive: true });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  for (const run of runs) {
    it(`opens whole, with the same verdict, and all keys of its report.json: ${run}`, async () => {
      const { stdout } = await expectExit(0, "report", join(folder, run), "--format", "json");
      const [then, now] = [read(`stored/${run}/report.json`), stdout].map((text) => JSON.parse(text) as JudgedRun);
      assertSameKeys(then, now, "report.json");
      const verdicts = ({ verdict, slos }: JudgedRun): unknown => [
        verdict.value,
        slos.map((slo) => [slo.name, slo.verdict]),
      ];
      assert.deepEqual(verdicts(now!), verdicts(then!));
      assertKept([then!.faults, then!.phases], [now!.faults, now!.phases], run);
      assert.deepEqual(now!.waterfall.map(stepsOf), then!.waterfall.map(stepsOf));
    });
  }

  it("has a history that is checked", async () => {
    const { stdout } = await expectExit(0, "check", join(folder, "etcd-zone-plus-one/etcd-history.ndjson"));
    assert.match(stdout, /291 operations/);
  });

  it("is called unsigned, never tampered with", async () => {
    for (const run of runs) {
      const { stdout } = await expectExit(4, "verify", join(folder, run));
      assert.match(stdout, /: no signature and no hashes: it can't be verified/);
    }
  });

  it("is listed", async () => {
    const { stdout } = await expectExit(0, "history", "--out", folder);
    for (const run of runs) assert.match(stdout, new RegExp(String.raw`^.*\b${run}\b.*$`, "m"));
  });
});

/** Their times may be more precise by now, which can change their order. */
const stepsOf = ({ target, steps }: Recovery): unknown => [
  target,
  steps.map(({ step, source }) => `${step}, told by ${source}`).toSorted(),
];

interface Line {
  readonly type: string;
  readonly [key: string]: unknown;
}

function entriesOf(run: string): Line[] {
  return read(`stored/${run}/journal.ndjson`)
    .split("\n")
    .filter(Boolean)
    .map((line) => JSON.parse(line) as Line);
}
