import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { join } from "node:path";
import { parse, stringify } from "yaml";
import { eventually } from "../eventually.ts";
import { FakeGrafana, grafanaToken } from "../runner/notifying/fake-grafana.ts";
import { startServer } from "../runner/platform/http/server.ts";
import { afterTest, freePort, put, root, tempFolder, textAt } from "../scratch.ts";
import { startFiredrill } from "./firedrill.ts";
import { killWatchdogsOf } from "./watchdogs.ts";

/** Runs a drill whose fault is a file, with the settings that the manual shows. */
async function startDrill(grafanaUrl: string, duration: string) {
  const home = tempFolder();
  afterTest(() => killWatchdogsOf(home));
  const page = await startServer((_request, response) => response.end());
  afterTest(() => page.close());
  const [settings] = /(?<=```yaml\n).*?(?=```)/s.exec(textAt(root, "docs/reference/grafana.md"))!;
  const flag = join(home, "broken");
  const tags = { drills: "allowed" };
  const environment = {
    name: "staging",
    machines: [{ name: "web", address: "127.0.0.1", tags }],
    optIn: { tags: { ...tags } },
    limits: { instances: 1 },
    traffic: { hosts: ["127.0.0.1"], maxRate: "20/s", maxRequests: 20_000 },
    commands: {
      flag: { run: ["touch", flag], undo: ["rm", "-f", flag], inForce: ["test", "-e", flag], hits: { names: ["web"] } },
    },
    ...(parse(settings.replace("https://grafana.example.com", grafanaUrl)) as object),
  };
  const drill = {
    name: "flag",
    title: "A file appears",
    why: "It is a test.",
    probes: { page: { kind: "http", url: page.url, rate: "5/s", timeout: "5s" } },
    baseline: { for: "1s" },
    faults: [{ id: "flag", kind: "command", run: "flag", for: duration }],
    slos: [{ name: "the page stays up", probe: "page", longestOutage: "30s" }],
    recovery: { timeout: "1m", stableFor: "1s" },
  };
  const files = [put(home, "flag.yaml", stringify(drill)), "--env", put(home, "env.yaml", stringify(environment))];
  const env = {
    PATH: process.env["PATH"],
    HOME: home,
    TMPDIR: home,
    XDG_RUNTIME_DIR: home,
    GRAFANA_TOKEN: grafanaToken,
  };
  const running = startFiredrill(["run", ...files, "--yes"], { cwd: home, env });
  afterTest(() => running.child.kill("SIGKILL"));
  const read = (name: string) => textAt(home, globSync(`runs/2*/${name}`, { cwd: home })[0]!);
  return { ...running, read };
}

describe("a drill with Grafana annotations", function () {
  this.timeout("3m");

  for (const signal of ["SIGINT", "SIGKILL"] as const)
    it(`shows its fault at once, and ends the region at the undo after ${signal}`, async () => {
      const grafana = new FakeGrafana();
      const { child, ended, read } = await startDrill(await grafana.listen(), "2m");
      await Promise.race([
        eventually("the annotation", () => grafana.annotations.length > 0, 90_000),
        ended.then(({ stdout, stderr }) => assert.fail(stdout + stderr)),
      ]);
      assert.match(grafana.annotations[0]!.text, /Not undone yet/);
      child.kill(signal);
      await eventually("its end", () => grafana.annotations[0]!.text.includes(" Undone. "), 90_000);
      const { stdout, stderr } = await ended;

      const journal = read("journal.ndjson");
      const timeOf = (type: string): number => {
        const line = journal.split("\n").find((one) => one.includes(`"type":"${type}"`))!;
        return Date.parse((JSON.parse(line) as { at: string }).at);
      };
      assert.equal(grafana.annotations.length, 1);
      const { time, timeEnd, tags } = grafana.annotations[0]!;
      assert.ok(timeOf("fault.intent") - 2 <= time && time <= timeOf("fault.injected"));
      assert.equal(timeEnd, timeOf("fault.undone"));
      assert.ok(tags.includes("team:shop"));
      assert.ok(!(journal + stdout + stderr).includes(grafanaToken));
    });

  it("holds although Grafana is down, and says so once", async () => {
    const { ended, read } = await startDrill(`http://127.0.0.1:${await freePort()}`, "1s");
    const { code, stdout, stderr } = await ended;
    assert.equal(code, 0, stdout + stderr);
    assert.equal(read("report.md").match(/grafana team could not be notified of the faults: .*REFUSED/g)?.length, 1);
  });
});
