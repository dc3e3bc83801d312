import assert from "node:assert/strict";
import { spawn, spawnSync } from "node:child_process";
import { accessSync, chmodSync, constants, cpSync, globSync, mkdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { librariesOf } from "../../lab/mounts.ts";
import { afterTest, root, tempFolder, put, textAt } from "../scratch.ts";
import { collect, expectEnded } from "./firedrill.ts";
import { loadedFiles } from "./loaded-files.ts";
import { startLocalEtcd } from "./local-etcd.ts";
import { startMockKafka } from "./local-kafka.ts";
import { makeStream, startLocalNats } from "./local-nats.ts";
import { pack } from "./pack.ts";

describe("the built package", function () {
  this.timeout(300_000);

  let folder: string;
  let installed: string;
  before(() => {
    folder = tempFolder();
    installed = join(folder, "installed");
    mkdirSync(installed);
    succeed("tar", ["--extract", "--gzip", "--file", pack(), "--directory", installed, "--strip-components", "1"]);
  });

  const firedrill = (...args: string[]): ReturnType<typeof run> =>
    run(process.execPath, [join(installed, "dist/cli/main.js"), ...args]);

  it("contains only JavaScript", () => {
    assert.ok(globSync("dist/**/*.js", { cwd: installed }).length > 50);
    assert.deepEqual(globSync("dist/*.json", { cwd: installed }).sort(), ["dist/package.json", "dist/sbom.cdx.json"]);
    assert.deepEqual(
      globSync("dist/**/*.ts", { cwd: installed }).filter((path) => !path.endsWith(".d.ts")),
      [],
    );
  });

  it("bundles only what npm audit --omit=dev checks, and every declared dependency", () => {
    const { components } = JSON.parse(textAt(installed, "dist/sbom.cdx.json")) as {
      components: { name: string; version: string }[];
    };
    const { packages } = JSON.parse(textAt(root, "package-lock.json")) as {
      packages: Record<string, { version: string; dev?: true; dependencies: object }>;
    };
    const idOf = (path: string): string => `${path.split("node_modules/").at(-1)}@${packages[path]!.version}`;
    const bundled = components.map(({ name, version }) => `${name}@${version}`);
    const audited = Object.keys(packages)
      .filter((path) => !packages[path]!.dev)
      .map(idOf);
    const declared = Object.keys(packages["bundled"]!.dependencies).map((name) => idOf(`node_modules/${name}`));
    assert.deepEqual(
      bundled.filter((id) => !audited.includes(id)),
      [],
    );
    assert.deepEqual(
      declared.filter((id) => !bundled.includes(id)),
      [],
    );
  });

  it("loads only the libraries that a command needs", () => {
    const librariesFor = (...args: string[]): string[] => {
      const names = loadedFiles(join(installed, "dist/cli/main.js"), args)
        .filter((url) => url.startsWith("file:"))
        // The bundler names each source file in a comment.
        .flatMap((url) => readFileSync(new URL(url), "utf8").match(/(?<=^\/\/ node_modules\/)[^/]+/gm) ?? []);
      return [...new Set(names)].sort();
    };
    const history = put(installed, "good.txt", "0 :invoke :write 4\n0 :ok :write 4\n");
    assert.deepEqual(
      {
        help: librariesFor("--help"),
        check: librariesFor("check", history),
        validate: librariesFor("validate", "pod-kill"),
      },
      { help: ["commander"], check: [], validate: ["yaml", "zod"] },
    );
  });

  it("writes the same reports as the checkout", () => {
    const stored = join(root, "test/released/stored/pod-kill");
    for (const format of ["html", "json", "markdown", "csv"]) {
      const words = ["report", stored, "--format", format];
      const { status, stdout, stderr } = firedrill(...words);
      assert.equal(status, 0, stderr);
      assert.ok(stdout.length > 100);
      assert.equal(noScript(stdout), noScript(run(process.execPath, [join(root, "cli/main.js"), ...words]).stdout));
    }
  });

  it("points to its own copy of the troubleshooting page when a drill is refused", () => {
    const env = put(installed, "no-traffic.yaml", "name: no-traffic\n");
    const { status, stderr } = firedrill("during", "--for", "1s", "--probe", "http http://127.0.0.1:1/", "--env", env);
    assert.equal(status, 3, stderr);
    assert.match(textAt("/", /^What to do: see (.+)/m.exec(stderr)![1]!), /^# When a run is refused/);
  });

  it("judges a history, and draws what is wrong", () => {
    const history = put(
      installed,
      "history.txt",
      "0 :invoke :write 4\n0 :ok :write 4\n0 :invoke :read nil\n0 :ok :read 3\n",
    );
    const { status, stdout, stderr } = firedrill("check", history, "--svg", join(installed, "wrong.svg"));
    assert.equal(status, 1, stderr);
    assert.match(stdout, /“read of 3” \(client 0, line 3\) found a value that nobody had written/);
    assert.match(textAt(installed, "wrong.svg"), /^<svg/);
    assert.match(firedrill("check", "--help").stdout, /--model <model>/);
  });

  it("runs by name, even through a link from an earlier install", () => {
    accessSync(join(installed, "dist/cli/main.js"), constants.X_OK);
  });

  it("has each JSON Schema at the address that editors are given", () => {
    for (const [kind, name] of [["drill", "scenario"], ["environment"], ["suite"], ["gameday"], ["report"]] as const) {
      const file = join(installed, `schema/${name ?? kind}.schema.json`);
      assert.equal(readFileSync(file, "utf8"), firedrill("schema", kind).stdout);
    }
  });

  it("knows its version", () => {
    const { version } = JSON.parse(textAt(root, "package.json")) as { version: string };
    assert.equal(firedrill("--version").stdout, `${version}\n`);
    assert.match(firedrill("--version", "--json").stdout, /"from": "package"/);
  });

  it("ships its types", () => {
    const user = join(installed, "user");
    mkdirSync(join(user, "node_modules/@types"), { recursive: true });
    for (const name of ["@types/node", "undici-types"])
      cpSync(join(root, "node_modules", name), join(user, "node_modules", name), { recursive: true });
    symlinkSync(installed, join(user, "node_modules/firedrill"));
    put(user, "package.json", '{ "type": "module" }');
    const compilerOptions = { module: "nodenext", target: "es2024", strict: true, noEmit: true, types: ["node"] };
    put(user, "tsconfig.json", JSON.stringify({ compilerOptions, files: ["drill.ts"] }));
    put(
      user,
      "drill.ts",
      `import { ExpectedError, runDrill, type Entry, type JudgedRun } from 'firedrill';
      const run: JudgedRun = await runDrill('pod-kill', { onEntry: (entry: Entry) => void entry.type });
      export const known: ['held' | 'broken' | 'inconclusive', string | undefined] = [run.verdict.value, run.scenario.faults[0]?.kind];
      // @ts-expect-error: these have types
      export const wrong: [boolean, boolean] = [run.verdict.value, run.scenario.title];
      export { ExpectedError };`,
    );
    const { status, stdout } = run(process.execPath, [join(root, "node_modules/typescript/bin/tsc"), "-p", user]);
    assert.equal(status, 0, stdout);
  });

  it("says what is wrong with a drill as the checkout does", () => {
    const drill = put(
      installed,
      "wrong.yaml",
      "name: wrong\nfaults: [{ id: a, kind: pod-kil }]\nprobes: { p: { kind: pods-ready, evry: 1s } }\n",
    );
    const words = ["validate", drill, "no-such-drill", join(root, "deploy/kubernetes/config")];
    const said = firedrill(...words);
    assert.equal(said.status, 2);
    assert.match(said.stderr, /did you mean pod-kill/);
    const inCheckout = run(process.execPath, [join(root, "cli/main.js"), ...words]);
    for (const what of ["status", "stdout", "stderr"] as const) assert.equal(said[what], inCheckout[what]);
  });

  it("finds the catalogue, and all kinds of faults and probes", () => {
    const { status, stdout, stderr } = firedrill("validate");
    assert.equal(status, 0, stderr);
    assert.match(stdout, /etcd-zone-plus-one/);
  });

  it("reaches etcd, whose client reads its definitions from files", async () => {
    const etcd = await startLocalEtcd(1);
    try {
      succeed(process.execPath, [join(installed, "dist/cli/main.js"), "init", "--etcd", etcd.endpoints[0]!], {
        cwd: tempFolder(),
      });
    } finally {
      await etcd.close();
    }
  });

  it("can load each part that is only loaded on demand", () => {
    const parts = globSync(join(installed, "dist/shared/*.js"));
    assert.notEqual(parts.length, 0);
    const loads = "for (const part of process.argv.slice(1)) await import(part)";
    succeed(process.execPath, ["--input-type=module", "--eval", loads, ...parts]);
  });

  it("publishes and follows events on Kafka", async () => {
    const kafka = await startMockKafka("drills.one");
    afterTest(() => kafka.close());
    await expectEventsHeld({ kafka: { brokers: kafka.brokers } });
  });

  it("publishes and follows events on NATS", async () => {
    const nats = await startLocalNats(1);
    afterTest(() => nats.close());
    await makeStream(nats, "drills", 1);
    await expectEventsHeld({ nats: { servers: nats.servers } });
  });

  async function expectEventsHeld(broker: object): Promise<void> {
    const cwd = tempFolder();
    const drill = {
      name: "events",
      title: "Events",
      why: "To use the bundled client.",
      probes: { events: { kind: "events", topic: "drills.one", rate: "20/s", timeout: "5s" } },
      baseline: { for: "500ms", within: "30s" },
      faults: [],
      observe: "1s",
      slos: [{ name: "events arrive", probe: "events", longestOutage: "20s" }],
      recovery: { timeout: "30s", stableFor: "500ms" },
    };
    put(cwd, "drill.json", JSON.stringify(drill));
    // A run looks up the brokers' names, which must not leave this machine.
    const dns = { server: "127.0.0.1:9" };
    put(
      cwd,
      "env.json",
      JSON.stringify({ name: "bus", dns, events: { ...broker, topics: ["drills.*"], maxRate: "20/s" } }),
    );
    const args = [join(installed, "dist/cli/main.js"), "run", "drill.json", "--env", "env.json", "--yes"];
    const { ended } = collect(spawn(process.execPath, args, { cwd, stdio: ["ignore", "pipe", "pipe"] }));
    expectEnded(0, args, await ended);
  }

  describe("in its container image", () => {
    // As the image runs it; as root by dropping to its user.
    const userId = /^USER (\d+):\1$/m.exec(textAt(root, "deploy/Dockerfile"))![1]!;
    let node: string;
    before(() => {
      node = join(folder, "runtime/bin/node");
      cpSync(process.execPath, node);
      const libraries = librariesOf(process.execPath);
      if (libraries !== "") cpSync(libraries, join(folder, "runtime/lib"), { recursive: true, verbatimSymlinks: true });
      chmodSync(folder, 0o755);
    });
    const inImage = (...args: string[]): ReturnType<typeof run> => {
      const drop =
        process.getuid?.() === 0
          ? ["setpriv", `--reuid=${userId}`, `--regid=${userId}`, "--clear-groups", "--no-new-privs"]
          : [];
      const [program, ...words] = [...drop, node, join(installed, "dist/cli/main.js"), ...args];
      return run(program!, words, {
        cwd: "/",
        env: { NODE_ENV: "production", HOME: "/tmp", PATH: process.env["PATH"] },
      });
    };

    it("runs for a user without write access to it", () => {
      const validated = inImage("validate");
      assert.equal(validated.status, 0, validated.stderr);
      assert.match(validated.stdout, /^(\d+) of \1 drills are valid$/m);
      assert.match(inImage("--help").stdout, /gameday/);
    });

    it("reads a game day, and reports errors without a stack trace", () => {
      const { status, stderr } = inImage("gameday", "schedule", join(root, "deploy/kubernetes/config/gameday.yaml"));
      assert.equal(status, 2, stderr);
      assert.match(stderr, /specify where to keep the schedule's state with --state/);
    });
  });
});

/** The page's script comes from Node's memory, so its spacing differs when types were just stripped. */
function noScript(text: string): string {
  return text.replaceAll(/(?<=script-src &#39;)[^&]+|(?<=<script>).*?(?=<\/script>)/gs, "");
}

function run(
  command: string,
  args: string[],
  options: { cwd?: string; env?: NodeJS.ProcessEnv } = {},
): { status: number | null; stdout: string; stderr: string } {
  const { error, ...result } = spawnSync(command, args, { encoding: "utf8", ...options });
  if (error) throw error;
  return result;
}

function succeed(command: string, args: string[], options: { cwd?: string } = {}): void {
  const { status, stdout, stderr } = run(command, args, options);
  assert.equal(status, 0, `${command} ${args.join(" ")}\n${stdout}${stderr}`);
}
