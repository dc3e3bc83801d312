import assert from "node:assert/strict";
import { createServer } from "node:http";
import { join } from "node:path";
import { afterTest, listen, put, setVariable } from "../scratch.ts";
import { pathWithTools } from "../toolsets.ts";
import { expectEnded } from "./firedrill.ts";
import { retryAfterStall } from "./retry.ts";
import { startSmallService, type SmallService } from "./small-service.ts";
import { waiter } from "../eventually.ts";

describe("a surge, as its server sees it,", () => {
  let service: SmallService;
  let arrivals: number[];
  let url: string;
  const perSecond = (): number => arrivals.filter((ms) => ms > Date.now() - 2_000).length / 2;
  const until = waiter(async () => `${perSecond()} requests a second`);
  const untilRate = (rate: number) => until(`${rate} requests a second`, () => Math.abs(perSecond() - rate) <= 2);

  beforeEach(async () => {
    setVariable("PATH", pathWithTools());
    service = await startSmallService();
    const machines = [{ name: "m1", zone: "a" }];
    service.environment({ machines, reach: { local: {} }, observers: { node: process.execPath } });
    arrivals = [];
    const server = createServer((_, response) => (arrivals.push(Date.now()), response.end()));
    url = `http://127.0.0.1:${await listen(server)}/`;
    afterTest(() => void server.close());
  });
  afterEach(() => service.close());

  function start(surge: object) {
    const drill = {
      name: "surge",
      title: "Raise the load",
      why: "To see what it does.",
      probes: { web: { kind: "http", url, rate: "20/s", every: "500ms", observers: ["here", { machines: {} }] } },
      baseline: { for: "1s" },
      faults: [{ id: "more", kind: "surge", probe: "web", to: "3x", ...surge }],
      slos: [{ name: "the load is carried", probe: "web", recoversWithin: "8s" }],
      recovery: { timeout: "2m", stableFor: "3s" },
    };
    put(service.folder, "surge.json", JSON.stringify(drill));
    return service.start(["run", "surge.json", "--env", "env.json", "--yes", "--no-watchdog"]);
  }

  it("triples the rate, here and in an observer, until it is undone @nightly", async () => {
    const ended = await retryAfterStall(join(service.folder, "runs"), async () => {
      const run = start({});
      await untilRate(60);
      await untilRate(20);
      return run.ended;
    });
    assert.match(expectEnded(0, [], ended).stdout, /load was raised from 20 to 60/);
  });

  it("sends nothing if its peak is above the limit", async () => {
    const { stderr } = expectEnded(3, [], await start({ to: "6x" }).ended);
    assert.match(stderr, /probe web at its peak would send 120\/s, but traffic\.maxRate/);
    await service.expect(3, "plan", "surge.json", "--env", "env.json");
    assert.deepEqual(arrivals, []);
  });

  it("ends with firedrill stop @nightly", async () => {
    const run = start({ for: "2m" });
    await untilRate(60);
    await service.expect(0, "stop", "--env", "env.json");
    assert.match(expectEnded(130, [], await run.ended).stdout, /returned to the probe's own rate/);
    await untilRate(0);
  });

  it("ends by itself when its run is killed", async () => {
    const run = start({ for: "2m" });
    await untilRate(60);
    run.child.kill("SIGKILL");
    await untilRate(0);
    assert.match((await service.expect(0, "recover")).stdout, /the load ends with its run/);
  });
});
