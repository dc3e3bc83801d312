import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createServer, request as forward } from "node:http";
import { isProcessAlive } from "../../runner/core/index.ts";
import { expectEnded } from "../e2e/firedrill.ts";
import { eventually } from "../eventually.ts";
import { afterTest, listen } from "../scratch.ts";
import { install, runWords, startExample, wholePage, type Example } from "./example.ts";

/** Each of the plugin's functions makes one request, by which it is recognised. */
const functions: Record<string, string> = {
  "GET /proxies/reviews": "prepare",
  "POST /proxies/reviews/toxics": "inject",
  "GET /proxies/reviews/toxics": "isActive",
  "DELETE /proxies/reviews/toxics/firedrill-slow": "undo",
};

/** The first call to hold back, by the calls up to it; whether Toxiproxy gets it; whether the toxic is then in place. */
const steps: [when: string, calls: RegExp, isApplied: boolean, hasToxic: boolean][] = [
  ["during prepare", /prepare$/, true, false],
  ["after prepare", /prepare isActive$/, false, false],
  ["during inject, before its request arrives", /inject$/, false, false],
  ["during inject, before its answer arrives", /inject$/, true, true],
  ["after inject", /inject isActive$/, false, true],
  ["during isActive", /inject isActive$/, true, true],
  ["after isActive", /inject isActive isActive$/, false, true],
  ["during undo, before its request arrives", /undo$/, false, true],
  ["during undo, before its answer arrives", /undo$/, true, false],
  ["after undo", /undo isActive$/, false, false],
];

/** Puts a relay in front of Toxiproxy's API, which never answers one call. Those before the run's journal don't count. */
async function holdBack(example: Example, pattern: RegExp, isApplied: boolean): Promise<{ reached: Promise<void> }> {
  const { promise: reached, resolve } = Promise.withResolvers<void>();
  const calls: string[] = [];
  let wasHeld = false;
  const relay = createServer((request, response) => {
    const { method, url } = request;
    const name = functions[`${method} ${url}`];
    if (name !== undefined && !example.runs.isEmpty()) calls.push(name);
    const isHeld = !wasHeld && pattern.test(calls.join(" "));
    wasHeld ||= isHeld;
    if (isHeld && !isApplied) return resolve();
    const sent = forward(`${example.api}${url}`, { method }, (answer) => {
      if (isHeld) answer.resume().on("end", resolve);
      else answer.pipe(response.writeHead(answer.statusCode!));
    });
    request.pipe(sent).on("error", (error) => response.destroy(error));
  });
  afterTest(() => relay.close().closeAllConnections());
  example.edit("latency.ts", example.api, `http://127.0.0.1:${await listen(relay)}`);
  return { reached };
}

describe("a drill with the Toxiproxy example that gets SIGKILL", function () {
  this.timeout("5m");
  before(() => void install());

  for (const [when, calls, isApplied, hasToxic] of steps)
    for (const undoer of ["the watchdog", "recover"])
      it(`${when} is cleaned up by ${undoer}`, async () => {
        const example = await startExample();
        const before = await example.proxies();
        example.edit("slow.yaml", "for: 10s", "for: 5s");
        const { reached } = await holdBack(example, calls, isApplied);
        const { child, ended } = example.firedrill(...runWords);
        assert.equal(await Promise.race([reached, ended]), undefined);

        // Stopped first, or it would replace its watchdog.
        child.kill("SIGSTOP");
        afterTest(() => child.kill("SIGKILL"));
        const children = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, "utf8")
          .trim()
          .split(" ")
          .map(Number);
        const watchdog = children.find((pid) => readFileSync(`/proc/${pid}/cmdline`, "utf8").includes("\0watchdog\0"));
        assert.ok(watchdog, "it has a watchdog");
        const atKill = await example.proxies();
        assert.equal(atKill.includes("firedrill-slow"), hasToxic);
        if (undoer === "recover") process.kill(watchdog, "SIGKILL");
        child.kill("SIGKILL");
        await eventually(
          "its plugin and watchdog to exit",
          () => !children.some((pid) => isProcessAlive(pid, undefined)),
          120_000,
        );

        if (undoer === "recover") {
          assert.equal(await example.proxies(), atKill);
          expectEnded(0, ["recover"], await example.firedrill("recover").ended);
        }
        assert.deepEqual([await example.proxies(), await example.page()], [before, wholePage]);
        const { stdout } = await example.firedrill("report", example.runs.newest(), "--format", "json").ended;
        assert.equal((JSON.parse(stdout) as { verdict: { value: string } }).verdict.value, "inconclusive");
        const plan = ["plan", "slow.yaml", "--env", "local.yaml"];
        expectEnded(0, plan, await example.firedrill(...plan).ended);
      });
});
