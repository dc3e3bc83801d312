import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { statSync } from "node:fs";
import { createServer, type Server } from "node:http";
import { join } from "node:path";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { listen, put, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

const failoverMs = 6_000;

describe("a store that loses one of three shards until its replica takes over", function () {
  this.timeout("2m");
  let service: SmallService;
  let store: Server;
  let url: string;

  beforeEach(async () => {
    service = await startSmallService();
    store = createServer((request, response) => {
      const stoppedAt = statSync(join(service.folder, "down"), { throwIfNoEntry: false })?.mtimeMs ?? 0;
      const shard = hash("sha256", request.url!, "buffer")[0]! % 3;
      response.writeHead(shard === 0 && Date.now() - stoppedAt < failoverMs ? 503 : 200).end();
    });
    url = `http://127.0.0.1:${await listen(store)}/{{uuid}}`;
    const drill = {
      name: "shard",
      title: "Lose the master of one shard",
      why: "Its replica must take over within 3 s.",
      probes: { orders: { kind: "http", url, rate: "20/s" } },
      baseline: { for: "1s" },
      faults: [{ id: "stop", kind: "command", run: "down", for: "9s" }],
      slos: [{ name: "orders can be read", probe: "orders", longestOutage: "3s" }],
      recovery: { timeout: "1m", stableFor: "1s" },
    };
    put(service.folder, "shard.json", JSON.stringify(drill));
  });
  afterEach(() => {
    store.close();
    service.close();
  });

  const commands = {
    gate: () => ["gate", "shard.json", "--env", "env.json", "--yes"],
    margin: () => ["margin", "shard.json", "--env", "env.json", "--vary", "faults.stop.for=9s..10s", "--yes"],
    during: () => {
      const watched = ["--probe", `http ${url} rate=20/s`, "--objective", "longestOutage: 3s"];
      return ["during", "--env", "env.json", ...watched, "--", "sh", "-c", "touch down; sleep 9"];
    },
  };
  for (const [name, args] of Object.entries(commands))
    it(`fails firedrill ${name}, with the share that was affected`, async () => {
      await service.expect(1, ...args());
      const run = service.runs().find((folder) => !/-(gate|margin)-/.test(folder))!;
      const report = JSON.parse(textAt(service.folder, "runs", run, "report.json")) as JudgedRun;
      const outages = report.probes.flatMap(({ streams }) => streams.flatMap((stream) => stream.outages));
      const { length, partial } = outages.find((outage) => outage.length.min > 3_000)!;
      assert.ok(length.min <= failoverMs, `at least ${length.min} ms`);
      assert.ok(partial && partial.share > 0.1 && partial.share < 0.6, JSON.stringify(partial));
      assert.match(verdictText(report.verdict), /Impact: .*(of the keys were affected|during that outage, .* failed)/);
    });
});
