import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("firedrill margin breaks nothing", () => {
  let service: SmallService;
  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => {
    assert.ok(!existsSync(join(service.folder, "runs")));
    service.close();
  });
  const margin = ["margin", "short.json", "--env", "env.json", "--vary", "probes.service.rate=20/s..500/s"];

  it("in a protected environment", async () => {
    service.environment({ protected: true });
    const { stderr } = await service.expect(3, ...margin, "--yes");
    assert.match(stderr, /^refused: environment small is protected, and margin goes beyond/);
  });

  it("before its highest value is confirmed", async () => {
    assert.match(
      (await service.expect(2, ...margin)).stderr,
      /injecting faults in environment small needs a confirmation/,
    );
  });

  it("where the requests that bring a service back would pass the environment's limit", async () => {
    // The drill alone sends fewer than 20,000.
    service.environment({ traffic: { hosts: ["127.0.0.1"], maxRate: "100/s", maxRequests: 20_000 } });
    const { stderr } = await service.expect(3, ...margin, "--yes");
    assert.match(stderr, /traffic\.maxRequests of environment small is 20000/);
  });
});
