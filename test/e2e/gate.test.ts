import assert from "node:assert/strict";
import { cpSync, existsSync, readdirSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import type { Baseline } from "../../runner/history/baseline.ts";
import { tempFolder, textAt, put, gitIn, listen } from "../scratch.ts";
import { expectEnded, root, startFiredrill, type Ended } from "./firedrill.ts";
import { expectAnswer } from "./in-process.ts";

const suite = `name: before-a-change
drills:
  - { drill: etcd-member-loss, tags: [quick] }
  - { drill: etcd-leader-loss }
gate:
  paths: { terraform/etcd/**: [etcd-leader-loss], terraform/vpc/**: [quick] }
`;

describe("firedrill gate, on the command line", () => {
  let folder: string;
  beforeEach(() => {
    folder = tempFolder();
    // An empty environment: every drill is bad input there, and nothing is touched.
    file("nothing.yaml", `name: nothing\nlock: { file: ${join(tempFolder(), "lock")} }\n`);
    file("suite.yaml", suite);
  });

  const file = (name: string, text: string): string => put(folder, name, text);

  const firedrill = (code: number, ...args: string[]): Promise<Ended> => expectAnswer(code, args, folder);

  const git = (...args: string[]): string => gitIn(folder, ...args);

  it("says that it doesn't use the default environment, and how to choose it", async () => {
    // No lab can run this drill, so none is started.
    file(
      "s.yaml",
      "name: s\ndrills: [{ drill: process-kill, set: { port: 1, machine: m, url: 'http://127.0.0.1:1/' } }]",
    );
    assert.doesNotMatch((await firedrill(2, "gate", "s.yaml", "--yes")).stderr, /default\.yaml/);
    file("environments/default.yaml", textAt(folder, "nothing.yaml"));
    const { stderr } = await firedrill(2, "gate", "s.yaml", "--yes");
    assert.match(stderr, /uses a temporary lab, .* add: --env environments\/default\.yaml\n.*no lab can run/);
    assert.doesNotMatch((await firedrill(2, "gate", "s.yaml", "--env", "nothing.yaml")).stderr, /temporary lab/);
  });

  const wrong: [what: string, args: () => string[], says: RegExp][] = [
    ["nothing to run", () => ["gate"], /missing required argument 'what'/],
    [
      "an unknown drill",
      () => ["gate", "etcd-member-los"],
      /there is no drill or file "etcd-member-los"; did you mean etcd-member-loss\?/,
    ],
    [
      "an invalid suite",
      () => ["gate", file("s.yaml", suite.replace("drills:", "repat: 3\ndrills:"))],
      /s\.yaml:2:1 repat is not known here; did you mean repeat\?/,
    ],
    [
      "a suite and a drill",
      () => ["gate", "suite.yaml", "etcd-member-loss"],
      /suite\.yaml is a suite; give one suite, or drills, not both/,
    ],
    [
      "a path that names an unknown drill",
      () => ["gate", file("s.yaml", suite.replace("vpc/**: [quick]", "vpc/**: [quikc]"))],
      /gate\.paths\.terraform\/vpc\/\*\* calls for "quikc"/,
    ],
    [
      "a tag that no drill has",
      () => ["gate", "suite.yaml", "--only", "quik"],
      /--only is "quik", a tag that no drill of this gate has/,
    ],
    [
      "an invalid shard",
      () => ["gate", "suite.yaml", "--shard", "3/2"],
      /--shard is "3\/2"; give the shard and the total/,
    ],
    [
      "too many repeats",
      () => ["gate", "suite.yaml", "--repeat", "51"],
      /--repeat is "51"; give a whole number from 1 to 50/,
    ],
    [
      "a budget without a unit",
      () => ["gate", "suite.yaml", "--within", "90"],
      /--within is "90"; its unit is missing; write 90ms, 90s or 90m/,
    ],
    [
      "a missing baseline",
      () => ["gate", "suite.yaml", "--baseline", "b.json"],
      /the baseline b\.json can't be read: ENOENT/,
    ],
    [
      "a branch's baseline outside a repository",
      () => ["gate", "suite.yaml", "--baseline", "main"],
      /suite\.baseline\.json on branch main: .*not a git repository/,
    ],
    [
      "changes without a suite",
      () => ["gate", "etcd-member-loss", "--changed", "HEAD~1"],
      /--changed uses a suite's gate\.paths, and no suite was given/,
    ],
    [
      "a range that is an option",
      () => ["gate", "suite.yaml", "--changed=--output=x"],
      /--changed is "--output=x"; give a git range/,
    ],
    [
      "a JUnit file that cannot be written",
      () => ["gate", "suite.yaml", "--env", "nothing.yaml", "--junit", "nothing.yaml/x.xml"],
      /--junit nothing\.yaml\/x\.xml can't be written: /,
    ],
    [
      "a run without a terminal to confirm on",
      () => ["gate", "suite.yaml", "--env", "nothing.yaml"],
      /injecting faults in environment nothing needs a confirmation, and there is no terminal to ask on; nothing was done\. Add --yes/,
    ],
    [
      "one platform under two names",
      () => [
        "gate",
        file(
          "s.yaml",
          "name: s\nenvironments:\n  a: { env: nothing.yaml }\ndrills:\n  - { drill: etcd-member-loss, in: a }\n  - { drill: etcd-leader-loss, beside: [etcd-member-loss] }\n",
        ),
        "--env",
        "nothing.yaml",
        "--env",
        "a=nothing.yaml",
        "--yes",
      ],
      /are the same platform or share a lock, so only one drill can run there at a time/,
    ],
    ["a baseline update without a gate", () => ["baseline", "update"], /there is no gate in runs; run one first/],
    ["a missing baseline to show", () => ["baseline", "show"], /the baseline firedrill\.baseline\.json can't be read/],
    [
      "an invalid run id",
      () => ["run", "etcd-member-loss", "--env", "nothing.yaml", "--yes", "--id", "../x"],
      /--id is "\.\.\/x"; give a name such as \d{8}T\d{6}Z-etcd-member-loss-[0-9a-f]{4}/,
    ],
    ["a health check without a platform", () => ["health"], /specify the platform to check with --env or --lab/],
  ];
  for (const [what, args, says] of wrong) {
    it(`answers ${what} with one clear message and exit code 2`, async () => {
      assert.match((await firedrill(2, ...args())).stderr, says);
    });
  }

  const onLaptop = (name: string): string[] => {
    const drill = {
      name: "pause",
      title: "Pause",
      why: "To test.",
      baseline: { for: "1s" },
      recovery: { timeout: "5s", stableFor: "1s" },
      probes: { port: { kind: "tcp", address: "127.0.0.1:1" } },
      faults: [
        {
          id: "pause",
          kind: "process-pause",
          for: "1s",
          process: { name: "no-such-program" },
          select: { names: [name] },
        },
      ],
      slos: [{ name: "up", probe: "port", always: true }],
    };
    const machines = "reach: { local: {} }\nmachines: [{ name: laptop, address: 127.0.0.1 }]\n";
    const traffic = name === "laptop" ? "" : "traffic: { hosts: [127.0.0.1], maxRate: 50/s, maxRequests: 100000 }\n";
    const env = file("laptop.yaml", textAt(folder, "nothing.yaml") + machines + traffic);
    return ["gate", file("pause.yaml", JSON.stringify(drill)), "--env", env, "--yes"];
  };

  it("gives the error as the reason for bad input, and not just the hint after it", async () => {
    const { stdout } = await firedrill(2, ...onLaptop("desktop"));
    assert.match(stdout, /^✗ bad input .*1 of 1 {2}fault pause: .*desktop.*firedrill list drills/m);
  });

  it("points to the troubleshooting page once when its runs are refused", async () => {
    const { stdout, stderr } = await firedrill(3, ...onLaptop("laptop"));
    assert.equal((stdout + stderr).match(/troubleshooting\.md/g)?.length, 1);
    assert.match(stderr, /troubleshooting\.md\n$/);
  });

  it("runs each drill like firedrill run, and reports the results on the terminal and in files", async () => {
    const args = ["gate", "suite.yaml", "--env", "nothing.yaml", "--yes", "--junit", "out/junit.xml"];
    const { stdout } = expectEnded(2, args, await startFiredrill(args, { cwd: folder }).ended);
    const lines = stdout.trimEnd().split("\n");
    assert.match(
      lines[0]!,
      /^✗ bad input {2}etcd-member-loss {2}.*, 1 of 2 {2}fault member: the environment file names no etcd/,
    );
    assert.match(lines[1]!, /^✗ bad input {2}etcd-leader-loss {2}.*, 2 of 2 {2}/);
    assert.ok(lines.includes("✗ Bad input: etcd-member-loss, etcd-leader-loss (exit 2)"), stdout);
    assert.match(textAt(folder, "out/junit.xml"), /<testsuite name="etcd-leader-loss"/);
    const gate = readdirSync(join(folder, "runs")).find((name) => name.includes("-gate-"));
    assert.match(gate!, /^\d{8}T\d{6}Z-gate-[0-9a-f]{4}$/);
    const files = readdirSync(join(folder, "runs", gate!)).sort();
    assert.equal(files.filter((name) => name.endsWith(".log")).length, 2);
    const record = JSON.parse(textAt(folder, "runs", gate!, "gate.json")) as {
      exitCode: number;
      runs: { exitCode: number }[];
    };
    assert.deepEqual([record.exitCode, record.runs.map(({ exitCode }) => exitCode)], [2, [2, 2]]);
    const again = await firedrill(2, "report", `runs/${gate!}`, "--format", "html");
    assert.match(again.stdout, /environment nothing · /);
  });

  it("doesn't call a platform healthy of which nothing can be checked", async () => {
    const { stdout } = await firedrill(4, "status", "--health", "--env", "nothing.yaml");
    const [, why] = /^the health of nothing is unknown\nnot checked: (there is nothing to ask.*)\n$/.exec(stdout)!;
    assert.deepEqual(JSON.parse((await firedrill(4, "whole", "--env", "nothing.yaml", "--json")).stdout), {
      environment: "nothing",
      health: "unknown",
      lacks: [],
      unchecked: [why],
    });
  });

  it("prints an object per line with --json, and stops early with --fail-fast", async () => {
    const { stdout } = await firedrill(
      2,
      "gate",
      "suite.yaml",
      "--env",
      "nothing.yaml",
      "--yes",
      "--json",
      "--fail-fast",
    );
    const lines = stdout
      .trimEnd()
      .split("\n")
      .map((line) => JSON.parse(line) as { type: string; drill?: string; why?: string; exitCode?: number });
    assert.deepEqual(
      lines.map(({ type, drill }) => [type, drill]),
      [
        ["run.begun", "etcd-member-loss"],
        ["run.ended", "etcd-member-loss"],
        ["run.not-run", "etcd-leader-loss"],
        ["gate.ended", undefined],
      ],
    );
    assert.match(lines[2]!.why ?? "", /--fail-fast was given/);
    assert.equal(lines[3]!.exitCode, 2);
  });

  it("runs only the drills that the changes need, and passes if there are none", async () => {
    for (const part of ["etcd", "vpc"]) file(`terraform/${part}/main.tf`, "x");
    git("init", "-q", "-b", "main");
    git("add", ".");
    git("commit", "-qm", "one");
    file("README.md", "x");
    file("terraform/vpc/a b.tf", "x");
    git("add", "README.md");
    git("commit", "-qm", "two");
    assert.match(
      (await firedrill(0, "gate", "suite.yaml", "--env", "nothing.yaml", "--yes", "--changed", "HEAD~1")).stdout,
      /Nothing to run/,
    );
    git("add", ".");
    git("commit", "-qm", "three");
    const { stdout } = await firedrill(
      2,
      "gate",
      "suite.yaml",
      "--env",
      "nothing.yaml",
      "--yes",
      "--changed",
      "HEAD~1..HEAD",
    );
    assert.match(stdout, /etcd-member-loss .*1 of 1/);
    assert.doesNotMatch(stdout, /etcd-leader-loss/);
    assert.match(
      (await firedrill(2, "gate", "suite.yaml", "--changed", "nowhere..HEAD")).stderr,
      /--changed nowhere\.\.HEAD: .*nowhere/,
    );
  });

  it("runs all drills if the suite itself changed, and reads a baseline from any branch", async () => {
    git("init", "-q", "-b", "master");
    file("suite.baseline.json", JSON.stringify({ schemaVersion: 1, drills: {} }));
    git("add", ".");
    git("commit", "-qm", "one");
    file(
      "suite.yaml",
      "name: loose\ndrills: [{ drill: etcd-leader-loss }]\ngate: { paths: { nothing.yaml: [etcd-leader-loss] } }\n",
    );
    git("commit", "-qam", "two");
    for (const name of ["master", "suite.baseline.json"]) file(name, "not a baseline");
    const gate = ["gate", "suite.yaml", "--env", "nothing.yaml", "--yes", "--changed", "HEAD~1", "--baseline"];
    assert.match((await firedrill(2, ...gate, "master")).stdout, /etcd-leader-loss .*1 of 1/);
    assert.match((await firedrill(2, ...gate, "trunk")).stderr, /no such branch; fetch it/);
  });

  it("exits with 130 on Ctrl-C while checking a silent platform, and says what was not run", async () => {
    const silent = createServer(() => {});
    const port = await listen(silent);
    file(
      "silent.yaml",
      `name: silent\nlock: { file: lock }\netcd: { endpoints: ['http://127.0.0.1:${port}'], clusterId: cafe }\n`,
    );
    const asked = new Promise((resolve) => silent.once("connection", resolve));
    const running = startFiredrill(["gate", "suite.yaml", "--env", "silent.yaml", "--yes"], { cwd: folder });
    await asked;
    running.child.kill("SIGINT");
    const { code, stdout } = await running.ended;
    silent.close();
    assert.equal(code, 130, stdout);
    assert.match(stdout, /^etcd-member-loss, etcd-leader-loss: not run, as the gate was interrupted$/m);
  });

  describe("with a baseline", () => {
    const stored = join(root, "test/released/stored/etcd-zone-plus-one");
    const taken = ["--accept-regression", "one run has to do here"];

    /** A gate's output with one held and one broken run. */
    function aGate(id = "etcd-zone-plus-one", formerly?: string): string {
      const gate = "20260101T000000Z-gate-cafe";
      const runs = ["a", "b"].map((digit) => `20260101T000000Z-etcd-zone-plus-one-000${digit}`);
      for (const run of runs) cpSync(stored, join(folder, "runs", run), { recursive: true });
      const record = {
        schemaVersion: 1,
        gate,
        suite: "drills",
        ...(formerly && { drills: [{ id, formerly }] }),
        baselinePath: "firedrill.baseline.json",
        runs: runs.map((run, index) => ({ drill: id, run, exitCode: index, measure: "m" })),
      };
      file(`runs/${gate}/gate.json`, JSON.stringify(record));
      return gate;
    }

    it("accepts broken or too few runs only with a reason, which it keeps in the file", async () => {
      aGate();
      const refused = await firedrill(3, "baseline", "update");
      assert.match(refused.stdout, /^etcd-zone-plus-one: 1 of 2 runs did not hold$/m);
      assert.match(refused.stdout, /^etcd-zone-plus-one: too few runs held \(1\) /m);
      assert.match(refused.stderr, /^not accepted: etcd-zone-plus-one; .*--accept-regression "<why>"$/m);
      assert.equal(existsSync(join(folder, "firedrill.baseline.json")), false);
      assert.match((await firedrill(2, "baseline", "update", "--accept-regression", " ")).stderr, /give a reason/);
      await firedrill(0, "baseline", "update", "--accept-regression", "the first of its kind");
      await firedrill(0, "baseline", "update", "--accept-regression", "TLS between members");
      const shown = (await firedrill(0, "baseline", "show")).stdout;
      assert.match(
        shown,
        /accepted on \d{4}-\d\d-\d\d \(1 of 2 runs did not hold; .*\), because: the first of its kind\n.*because: TLS between members\n$/,
      );
    });

    it("says so when it replaces times that it can't compare", async () => {
      const record = `runs/${aGate()}/gate.json`;
      assert.doesNotMatch((await firedrill(0, "baseline", "update", ...taken)).stdout, /not checked/);
      file(record, textAt(folder, record).replaceAll('"m"', '"other"'));
      assert.match((await firedrill(0, "baseline", "update", ...taken)).stdout, /not checked for a slowdown/);
    });

    it("builds one from the held runs, into a file or a folder, and shows it", async () => {
      const gate = aGate();
      const { stdout } = await firedrill(0, "baseline", "update", ...taken);
      assert.match(
        stdout,
        new RegExp(`^firedrill\\.baseline\\.json: etcd-zone-plus-one as measured by gate ${gate}; commit it$`, "m"),
      );
      const text = textAt(folder, "firedrill.baseline.json");
      const { drills } = JSON.parse(text) as Baseline;
      assert.equal(drills["etcd-zone-plus-one"]!.runs, 1);
      assert.match(
        (await firedrill(0, "baseline", "show")).stdout,
        /^etcd-zone-plus-one +every group is whole again \(recovery\) +\S+ s ± /m,
      );
      assert.equal((await firedrill(0, "baseline", "show", "--json")).stdout, text);
      await firedrill(0, "baseline", "update", gate, "--baseline", "baselines/", ...taken);
      assert.deepEqual(readdirSync(join(folder, "baselines")), ["etcd-zone-plus-one.json"]);
      assert.equal((await firedrill(0, "baseline", "show", "baselines", "--json")).stdout, text);
    });

    it("fails for a drill that is gone from the suite, and moves a renamed one's entry", async () => {
      for (const path of ["b.json", "baselines/"]) {
        const gate = ["gate", "suite.yaml", "--shard", "3/3", "--baseline", path];
        aGate();
        await firedrill(0, "baseline", "update", "--baseline", path, ...taken);
        assert.match(
          (await firedrill(4, ...gate)).stdout,
          /gone from the suite[^]*not compared with the baseline: etcd-zone-plus-one \(exit 4\)/,
        );
        aGate("etcd-member-loss", "etcd-zone-plus-one");
        await firedrill(0, "baseline", "update", "--baseline", path, ...taken);
        await firedrill(0, ...gate);
      }
    });

    it("reads it from the main branch, and says what can't be compared", async () => {
      aGate();
      await firedrill(0, "baseline", "update", ...taken);
      git("init", "-q", "-b", "main");
      git("add", ".");
      git("commit", "-qm", "baseline");
      // Like a CI checkout: main exists only as a remote branch.
      git("checkout", "-q", "--detach");
      git("update-ref", "refs/remotes/origin/main", "main");
      git("branch", "-q", "-D", "main");
      rmSync(join(folder, "firedrill.baseline.json"));
      assert.match((await firedrill(0, "baseline", "show", "main")).stdout, /etcd-zone-plus-one/);
      const { stdout } = await firedrill(
        2,
        "gate",
        "etcd-zone-plus-one",
        "--baseline",
        "main",
        "--env",
        "nothing.yaml",
        "--yes",
      );
      assert.match(
        stdout,
        /^Beside the baseline \(firedrill\.baseline\.json on branch main\)\n\? etcd-zone-plus-one is not compared: it has no run that measured anything$/m,
      );
    });
  });
});
