import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { variedDrill } from "../../cli/margin/varied-drill.ts";
import { prepareForLab } from "../../cli/plan/described-lab.ts";
import type { Margin } from "../../reports/words/margin.ts";
import { proposalOf } from "../../runner/campaigns/margin/propose.ts";
import { parseRange, valuesIn } from "../../runner/campaigns/margin/range.ts";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { predict } from "../../runner/planning/predict.ts";
import { downCommand, startSmallService, type SmallService } from "./small-service.ts";
import { eventually, patiently } from "../eventually.ts";

const kinds = await loadKinds();

describe("firedrill margin", () => {
  let service: SmallService;
  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());
  const margin = (drill: string, vary: string) => ["margin", drill, "--env", "env.json", "--vary", vary, "--yes"];
  const found = async (code: number, ...args: string[]): Promise<Margin> =>
    JSON.parse((await service.expect(code, ...args, "--json")).stdout) as Margin;
  function writeDrill(changes: object): void {
    const file = join(service.folder, "short.json");
    writeFileSync(file, JSON.stringify({ ...(JSON.parse(readFileSync(file, "utf8")) as object), ...changes }));
  }

  it("plans the highest value that the environment allows first, and never passes it", async () => {
    const { stdout } = await service.expect(0, ...margin("short.json", "probes.service.rate=20/s..500/s"));
    assert.match(
      stdout,
      /instead of at 500\/s, .*maxRate of environment small is 100\/s[^]*plan at 100\/s[^]*run 1 at/,
    );
    assert.equal(Math.max(...[...stdout.matchAll(/^run \d+ at (\d+)/gm)].map(([, rate]) => Number(rate))), 100);
    assert.match(stdout, /No edge between 20\/s and 100\/s: it holds up to 100\/s, and small allows no more/);
    assert.match((await service.expect(0, "history")).stdout, /margin.*see its report/);
  });

  it("undoes a long fault as soon as an SLO is broken, and leaves a drill that repeats the run", async () => {
    writeDrill({ slos: [{ name: "it is up", probe: "service", always: true }] });
    const { trials, finding } = await found(1, ...margin("short.json", "faults.away.for=4m..5m"));
    assert.deepEqual([finding, trials[0]!.after, service.isDown()], ["breaks-throughout", "recovers", false]);
    const { stdout } = await service.expect(1, "report", join("runs", trials[0]!.run), "--format", "json");
    const [, drill] = /"firedrill run (\S+)/.exec(stdout)!;
    await service.expect(0, "validate", drill!);
  });

  it("ends with exit code 6 when the service stays down without any load", async () => {
    service.environment({
      commands: {
        down: { ...downCommand, run: ["touch", "down", "on"], undo: ["rm", "-f", "on"], inForce: ["test", "-e", "on"] },
      },
    });
    writeDrill({
      slos: [{ name: "it is back", probe: "service", recoversWithin: "1s", outageUntilUndo: "expected" }],
      recovery: { timeout: "1s", stableFor: "300ms" },
    });
    const { stopped, trials } = await found(6, ...margin("short.json", "probes.service.rate=20/s..90/s"));
    assert.deepEqual([stopped.code, trials.length], ["stuck", 1]);
  });

  for (const signal of ["SIGINT", "SIGKILL"] as const) {
    it(`is undone after ${signal}, and continues where it was`, async () => {
      const words = [...margin("long.json", "faults.away.for=500ms..3m"), "--runs", "2"];
      const running = service.start(words);
      await running.says(/run 2 at/);
      await eventually("the second fault", service.isDown, patiently);
      running.child.kill(signal);
      assert.equal((await running.ended).code, signal === "SIGINT" ? 130 : -1);
      if (signal === "SIGINT") assert.ok(!service.isDown());
      const { trials, margin: name } = await found(4, ...words.with(-1, "3"));
      assert.deepEqual(
        trials.map(({ result }) => result),
        ["held", "inconclusive", "held"],
      );
      assert.deepEqual([service.runs().filter((run) => run.includes("margin")), service.isDown()], [[name], false]);
    });
  }
});

async function proposed(name: string, vary: string) {
  const drill = await variedDrill(name, parseRange(vary), kinds, []);
  const proposal = await proposalOf(valuesIn(parseRange(vary)), async (value) => {
    const { scenario } = drill.at(value);
    const { prepared } = await prepareForLab(scenario, kinds, 1);
    return { scenario, prepared, expects: predict(scenario, kinds, prepared) };
  });
  return [proposal?.holdsUpTo, proposal?.breaksFrom];
}

describe("the proposal of a margin", () => {
  it("is made from plans: for a quorum, and for a fault that outlasts an SLO", async () => {
    assert.deepEqual(await proposed("etcd-quorum-loss", "faults.majority.select.pick=1..7"), [4, 5]);
    assert.deepEqual(await proposed("zone-partition", "network-is-back-after=5s..10m"), [110_000, 120_000]);
  });
});
