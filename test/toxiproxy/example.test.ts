import assert from "node:assert/strict";
import { mkdirSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { expectEnded } from "../e2e/firedrill.ts";
import { followPage } from "../e2e/follow-page.ts";
import { eventually } from "../eventually.ts";
import { afterTest, listen, put, root, tempFolder, textAt } from "../scratch.ts";
import { freePorts, install, runWords, startExample, toxiproxy, wholePage, type Example } from "./example.ts";

const untilInjected = (example: Example): Promise<unknown> =>
  eventually("the toxic", async () => (await example.proxies()).includes('"firedrill-'), 60_000);

function linkPackage({ cwd }: Example): void {
  mkdirSync(join(cwd, "node_modules"));
  symlinkSync(install(), join(cwd, "node_modules/firedrill"));
}

describe("the Toxiproxy example, from the installed package", function () {
  this.timeout("5m");
  before(() => void install());

  it("works as its README says, in under 60 lines", async () => {
    assert.ok(textAt(install(), "examples/toxiproxy/latency.ts").split("\n").length < 60);
    const programs = { "toxiproxy-server": toxiproxy };
    await followPage("examples/toxiproxy/README.md", { installed: install(), programs, replace: await freePorts() });
  });

  for (const [proxy, code, verdict, page] of [
    ["reviews", 0, "held", "Teapot: unavailable, in stock\n"],
    ["stock", 1, "broken", "timeout"],
  ] as const)
    it(`is ${verdict} with slow ${proxy}, as curl sees it`, async () => {
      const example = await startExample();
      const before = await example.proxies();
      const { ended } = example.firedrill(...runWords, "--set", `proxy=${proxy}`);
      await untilInjected(example);
      assert.equal(await example.page(), page);
      expectEnded(code, runWords, await ended);
      assert.equal(example.runs.report().verdict.value, verdict);
      assert.deepEqual([await example.proxies(), await example.page()], [before, wholePage]);
    });

  it("is inconclusive if somebody removes the toxic early", async () => {
    const example = await startExample();
    const { ended } = example.firedrill(...runWords);
    await untilInjected(example);
    await eventually("its effect", () => example.runs.journal().includes("is in effect"));
    await example.post("/reset", {});
    expectEnded(4, runWords, await ended);
  });

  it("is inconclusive if the toxic is listed, but delays nothing", async () => {
    const example = await startExample();
    example.edit("latency.ts", 'type: "latency",', 'type: "latency", toxicity: 0,');
    const { ended } = example.firedrill(...runWords);
    await untilInjected(example);
    assert.equal(await example.page(), wholePage);
    assert.match(expectEnded(4, runWords, await ended).stdout, /delays\s+nothing/);
  });

  for (const [what, message, change] of [
    ["a disabled proxy", /reviews is disabled/, (one) => one.post("/proxies/reviews", { enabled: false })],
    ["a proxy that isn't opted in", /opt/, (one) => one.edit("local.yaml", 'upstream: "', 'upstream: "other-')],
    ["more proxies than its limit", /limits\.external/, (one) => one.edit("slow.yaml", "names: [", "names: [stock, ")],
  ] satisfies [string, RegExp, (example: Example) => unknown][])
    it(`refuses ${what}`, async () => {
      const example = await startExample();
      await change(example);
      const before = await example.proxies();
      const { stdout, stderr } = expectEnded(3, runWords, await example.firedrill(...runWords).ended);
      assert.match(stdout + stderr, message);
      assert.equal(await example.proxies(), before);
    });

  it("has a plugin and a contract test that type-check", async () => {
    const example = await startExample();
    linkPackage(example);
    const typeRoots = [join(root, "node_modules/@types")];
    const compilerOptions = {
      module: "nodenext",
      target: "es2024",
      strict: true,
      checkJs: true,
      noEmit: true,
      typeRoots,
      types: ["node"],
    };
    put(example.cwd, "package.json", '{ "type": "module" }');
    put(example.cwd, "tsconfig.json", JSON.stringify({ compilerOptions, files: ["latency.ts", "latency.test.mjs"] }));
    const { code, stdout } = await example.start(process.execPath, join(root, "node_modules/typescript/bin/tsc")).ended;
    assert.equal(code, 0, stdout);
  });

  it("removes the toxic when its contract test is interrupted", async () => {
    const example = await startExample();
    linkPackage(example);
    example.edit("latency.ts", "toxic);", "toxic); await new Promise(() => {});");
    const before = await example.proxies();
    const { child, ended } = example.start(process.execPath, "--test", "latency.test.mjs");
    await untilInjected(example);
    child.kill("SIGINT");
    assert.notEqual((await ended).code, 0);
    await eventually("the undo", async () => (await example.proxies()) === before);
  });
});

describe("the manual's fault plugin, from the installed package", function () {
  this.timeout("5m");
  before(() => void install());

  it("holds its drill and passes its contract tests", async () => {
    const flags = tempFolder();
    for (const name of ["reviews", "search"]) put(flags, name, "on");
    const seen = new Set<string>();
    const shop = createServer((_request, response) => {
      seen.add(textAt(flags, "reviews"));
      response.end();
    });
    afterTest(() => shop.close());
    await followPage("docs/how-to/fault-plugins.md", {
      installed: install(),
      files: ["flag-set.ts", "staging.yaml", "reviews-off.yaml", "flag-set.test.mjs"],
      replace: { "/srv/shop/flags": flags, 8080: await listen(shop) },
    });
    assert.ok(seen.has("off"));
    assert.equal(textAt(flags, "reviews"), "on");
  });
});
