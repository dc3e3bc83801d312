import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { eventually } from "../eventually.ts";
import { put, textAt } from "../scratch.ts";
import { collect, root, type Running } from "./firedrill.ts";
import { startSmallService, type SmallService } from "./small-service.ts";

describe("runDrill() in somebody's tests", function () {
  this.timeout("3m");
  let service: SmallService;
  beforeEach(async () => (service = await startSmallService()));
  afterEach(() => service.close());

  /** Runs a script in the service's folder, with `run(drill, options)` for its environment. */
  function startCaller(script: string): Running {
    const library = JSON.stringify(pathToFileURL(join(root, "cli/library.ts")).href);
    const head = `import { ExpectedError, runDrill } from ${library};
      const run = (drill, options) => runDrill(drill, { environment: "env.json", ...options });`;
    const at = (name: string): string => join(service.folder, name);
    const own = { TMPDIR: at("tmp"), XDG_RUNTIME_DIR: at("login"), XDG_STATE_HOME: at("state") };
    return collect(
      spawn(process.execPath, [put(service.folder, "caller.mjs", `${head}\n${script}`)], {
        cwd: service.folder,
        env: { ...process.env, ...own },
        stdio: ["ignore", "pipe", "pipe"],
      }),
    );
  }
  async function printedBy(script: string): Promise<unknown> {
    const { code, stdout, stderr } = await startCaller(script).ended;
    assert.equal(code, 0, stderr);
    return JSON.parse(stdout);
  }

  it("passes on the whole journal, names the run after its drill, and leaves no log", async () => {
    put(service.folder, "other-name.json", textAt(service.folder, "long.json"));
    const printed = await printedBy(`
      const [stop, types] = [new AbortController(), []];
      const onEntry = ({ type }) => (types.push(type), type === "fault.injected" && stop.abort());
      const { run: { id, outcome } } = await run("other-name.json", { signal: stop.signal, onEntry });
      console.log(JSON.stringify({ id, outcome, types }));`);
    const [id = ""] = service.runs();
    const journal = textAt(service.folder, "runs", id, "journal.ndjson").trim().split("\n");
    const types = journal.map((line) => (JSON.parse(line) as { type: string }).type);
    assert.deepEqual(printed, { id, outcome: "interrupted", types });
    assert.match(id, /Z-long-/);
    assert.equal(service.isDown(), false);
    const left = readdirSync(join(service.folder, "tmp"), { recursive: true, encoding: "utf8" });
    assert.ok(!left.some((name) => name.includes(id)), left.join());
  });

  it("throws refusals and bad input with their exit codes, in the command's words", async () => {
    service.environment({ protected: true });
    const printed = await printedBy(`
      const thrown = (...call) => run(...call).catch((error) => \`\${error instanceof ExpectedError} \${error.exitCode} \${error.message}\`);
      console.log(JSON.stringify([await thrown("short.json"), await thrown("pod-kil"), await thrown("short.json", { seed: -1 })]));`);
    const [refused, unknown, wrongOption] = printed as string[];
    assert.match(refused!, /^true 3 refused: /);
    assert.match(unknown!, /^true 2 .*did you mean pod-kill/);
    assert.match(wrongOption!, /^true 2 --seed is "-1"/);
  });

  it("ends the run, and undoes its fault, when the caller is killed", async () => {
    const caller = startCaller(`await run("long.json");`);
    await eventually("the fault", () => service.isDown(), 120_000);
    caller.child.kill("SIGKILL");
    const folder = join(service.folder, "runs", service.runs()[0]!);
    await eventually("its report", () => readdirSync(folder).includes("report.json"), 120_000);
    const { run } = JSON.parse(textAt(folder, "report.json")) as { run: { outcome: string } };
    assert.deepEqual([run.outcome, service.isDown()], ["interrupted", false]);
    assert.match(textAt(folder, "report.json"), /the process that called runDrill\(\) died/);
  });
});
