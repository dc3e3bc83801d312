import assert from "node:assert/strict";
import type { Answer } from "../../../runner/core/answer.ts";
import type { Probe } from "../../../runner/kinds/probe.ts";
import separated from "../../../runner/probes/security/separated/separated.ts";
import type { Scenario } from "../../../scenarios/schema.ts";
import { judge } from "../../judged.ts";
import { runDrill, Service } from "../engine.ts";
import { verdictText } from "../../verdict-text.ts";

const walls = { vault: { from: { role: "web" }, to: { role: "vault" }, ports: 5432 } };
const environment = { walls, reach: { local: {} } };
const through: Answer = { value: "bad", why: "web-1 reached vault-1 on port 5432" };

/** A drill without walls, in an environment that has one. A check takes three seconds, as when nothing answers. */
async function drillBeside(look: (service: Service) => Answer, abort: Scenario["abort"] = []) {
  const service = new Service();
  let [under, most] = [0, 0];
  const probe: Probe = {
    ...(separated as Probe),
    preflight: () => {},
    requirements: () => ({}),
    open: async (spec, { name, clock }) => {
      assert.deepEqual([spec.select, (spec as unknown as { ports: number }).ports], [{ role: "web" }, 5432]);
      const check = async (signal: AbortSignal): Promise<Answer> => {
        most = Math.max(most, (under += 1));
        await clock.sleep(3_000, signal).finally(() => (under -= 1));
        return look(service);
      };
      return { streams: [{ name, indirect: true, check }], close: async () => {} };
    },
  };
  const ran = await runDrill(
    service,
    {
      faults: [{ id: "f", kind: "stop", at: 0, for: 40_000 }],
      slos: [{ name: "s", probe: "p", longestOutage: 60_000 }],
      abort,
    },
    { environment, probes: { separated: probe } },
  );
  const run = judge(ran.entries);
  assert.deepEqual(
    run.slos.map(({ name }) => name),
    ["s", "wall vault holds"],
  );
  return { ...run, service, mostLooks: most, wall: run.slos[1]! };
}

describe("the walls of an environment", () => {
  it("are watched even if the drill names none, one check at a time", async () => {
    const { verdict, wall, mostLooks, scenario } = await drillBeside(() => ({ value: "good" }));
    assert.equal(verdict.value, "held");
    assert.match(wall.measured, /^\d+ attempts, none got through$/);
    assert.match(verdictText(verdict), /security check passed: none of \d+ forbidden connections to vault got through/);
    assert.equal(mostLooks, 1);
    assert.deepEqual(Object.keys(scenario.probes), ["p"], "the drill is as it was");
  });

  it("come first in the verdict when one opens, without waiting for it to close", async () => {
    let hasBroken = false;
    const { verdict, wall, run } = await drillBeside(({ broken }) => {
      hasBroken ||= broken.size > 0;
      return hasBroken && broken.size === 0 ? through : { value: "good" };
    });
    assert.deepEqual([verdict.value, verdict.exitCode, wall.verdict], ["broken", 1, "broken"]);
    assert.match(
      verdictText(verdict),
      /^Broken: A forbidden connection got through .*web-1 reached vault-1 on port 5432 at .* seen \d+ times/s,
    );
    assert.ok(run.endMs < 60_000, `${run.endMs} ms`);
  });

  it("stop the run at once if they are a stop condition", async () => {
    const { verdict, run, service } = await drillBeside(
      ({ broken }) => (broken.size > 0 ? through : { value: "good" }),
      [{ probe: "wall vault", badFor: 1 }],
    );
    assert.deepEqual([run.outcome, verdict.exitCode], ["aborted", 5]);
    assert.match(
      verdictText(verdict),
      /^Broken: A forbidden connection got through 5 s after.* for 5 s.*everything had recovered.*web-1 reached vault-1 on port 5432/s,
    );
    assert.deepEqual(service.log, ["inject f", "undo f", "close"]);
    assert.ok(run.endMs < 20_000, `${run.endMs} ms, of a fault that lasts 40 s`);
  });

  it("must exist if they are a stop condition", async () => {
    const abort = [{ probe: "wall volt", badFor: 1 }];
    await assert.rejects(
      drillBeside(() => through, abort),
      {
        exitCode: 2,
        message: 'abort[0].probe is "wall volt", which environment staging does not have; did you mean wall vault?',
      },
    );
    await assert.rejects(
      runDrill(new Service(), { abort }),
      /abort\[0\]\.probe is "wall volt", which environment \S+ does not have; there are no walls$/,
    );
  });

  it("cast no doubt on a drill that hits the machines they are checked from, once those are back", async () => {
    const { verdict, wall } = await drillBeside(({ broken }) =>
      broken.size > 0 ? { value: "unknown", why: "there is nothing to connect from" } : { value: "good" },
    );
    assert.equal(verdict.value, "held");
    assert.match(wall.reason, /\d more attempts had no result: there is nothing to connect from$/);
  });

  it("make it inconclusive if they couldn't be checked after the fault", async () => {
    let hasBroken = false;
    const { verdict, wall } = await drillBeside(({ broken }) => {
      hasBroken ||= broken.size > 0;
      return hasBroken ? { value: "unknown", why: "web-1 is silent" } : { value: "good" };
    });
    assert.deepEqual([verdict.value, wall.verdict], ["inconclusive", "inconclusive"]);
    assert.match(verdictText(verdict), /wall vault couldn't be tested after the fault: web-1 is silent/);
  });

  it("prevent any injection while one is open", async () => {
    const { verdict, service } = await drillBeside(() => through);
    assert.equal(verdict.value, "inconclusive");
    assert.match(
      verdictText(verdict),
      /^Inconclusive: A forbidden connection got through before any fault was injected\.\nFault: no fault was injected/,
    );
    assert.deepEqual(service.log, ["close"]);
  });
});
