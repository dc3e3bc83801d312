import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import { tempFolder, put } from "../scratch.ts";
import { expectExit, startFiredrill } from "./firedrill.ts";
import { answers } from "./in-process.ts";

describe("the command line", () => {
  let folder: string;
  beforeEach(() => (folder = tempFolder()));

  const file = (name: string, text: string): string => put(folder, name, text);

  it("prints its version", async () => assert.match((await expectExit(0, "--version")).stdout, /^\d+\.\d+\.\d+\n$/));

  it("validates the whole catalogue", async () => {
    const { stdout } = await expectExit(0, "validate");
    assert.match(stdout, /^etcd-zone-plus-one: Lose the etcd members of a zone, and one more$/m);
    assert.match(stdout, /^(\d+) of \1 drills are valid$/m);
  });

  it("validates a folder's drills, suites and game days, and nothing else", async () => {
    mkdirSync(join(folder, "gates"));
    file("gates/suite.yaml", "name: gate\ndrills: [ { drill: pod-kill } ]\n");
    file(
      "day.yaml",
      "name: day\ntitle: A day\ntimeZone: UTC\nschedule: [ { name: a, cron: '0 3 * * *', drills: [ { drill: pod-kill } ] } ]\n",
    );
    file("environment.yaml", "name: staging\n");
    assert.match(
      (await answers(0, "validate", folder)).stdout,
      /day\.yaml: A day\n.*gates\/suite\.yaml: .*\n2 of 2 files are valid\n$/,
    );
    file("drill.yml", "name: drill\nfaults: []\n");
    const { stdout, stderr } = await answers(2, "validate", folder);
    assert.match(stdout, /\n2 of 3 files are valid\n$/);
    assert.match(stderr, /drill\.yml:2:\d+ faults/);
  });

  it("completes commands, options and drills in a shell", async () => {
    const { stdout } = await answers(0, "completion", "bash");
    const completed = (...words: string[]): string[] => {
      const typed = ["firedrill", ...words].map((word) => `'${word}'`).join(" ");
      const script = `${stdout}\nCOMP_WORDS=(${typed}); COMP_CWORD=${words.length}; _firedrill; printf '%s\\n' "\${COMPREPLY[@]}"`;
      return execFileSync("bash", ["-c", script], { encoding: "utf8" }).trim().split("\n");
    };
    assert.deepEqual(completed("val"), ["validate"]);
    assert.deepEqual(completed("lab", "sab"), ["sabotage"]);
    assert.deepEqual(completed("run", "pod-kill", "--see"), ["--seed"]);
    assert.deepEqual(completed("run", "--lab", "x", "zone-power-loss-"), ["zone-power-loss-workers"]);
    assert.deepEqual(completed("lab", "up", "--kube"), ["--kubernetes", "--kube-assets"]);
    assert.deepEqual(completed("approve", "zone-power-loss-"), ["zone-power-loss-workers"]);
    assert.deepEqual(completed("during", "--drill", "zone-power-loss-"), ["zone-power-loss-workers"]);
    assert.deepEqual(completed("explain", "pod-st"), ["pod-starts"]);
    assert.deepEqual(completed("explain", "zone-power-loss-"), ["zone-power-loss-workers"]);
    assert.deepEqual(completed("list", "p"), ["probes"]);
    assert.deepEqual(completed("wat"), ["watch"]);
    assert.deepEqual(completed("comp"), ["completion"]);
  });

  it("lists faults and probes, sorted, in 80 columns", async () => {
    for (const [what, name] of [
      ["faults", "pod-kill"],
      ["probes", "etcd-write"],
    ] as const) {
      const lines = (await answers(0, "list", what)).stdout.trimEnd().split("\n");
      const names = lines.map((line) => line.split(" ")[0]!);
      assert.ok(names.includes(name));
      assert.deepEqual(names, names.toSorted());
      assert.equal(
        new Set(lines.map((line) => / {2,}(?=\S)/.exec(line)!.index + / {2,}(?=\S)/.exec(line)![0].length)).size,
        1,
        "summaries are aligned",
      );
      assert.deepEqual(
        lines.filter((line) => line.length > 80),
        [],
      );
      const listed = JSON.parse((await answers(0, "list", what, "--json")).stdout) as {
        name: string;
        summary: string;
      }[];
      assert.deepEqual(
        listed.map((one) => one.name),
        names,
      );
      assert.ok(listed.every(({ summary }) => summary.length > 10));
    }
  });

  it("explains a kind in 80 columns, ending with a valid drill", async () => {
    const { stdout } = await answers(0, "explain", "instance-isolate");
    assert.match(stdout, /^instance-isolate \(fault\)\n/);
    assert.deepEqual(
      stdout.split("\n").filter((line) => line.length > 80),
      [],
    );
    await answers(0, "validate", file("try.yaml", stdout.slice(stdout.indexOf("name: "))));
  });

  it("explains both the drill and the fault of one name", async () => {
    assert.match((await answers(0, "explain", "pod-kill")).stdout, /^pod-kill \(drill\)\n[^]*\npod-kill \(fault\)\n/);
  });

  it("prints a JSON Schema, also under the former name", async () => {
    const { stdout } = await answers(0, "explain", "drill", "--schema");
    assert.match((JSON.parse(stdout) as { $schema: string }).$schema, /json-schema\.org\/draft\/2020-12/);
    assert.equal((await answers(0, "schema")).stdout, stdout);
  });

  for (const [args, code] of [
    [["schema"], 0],
    [["explain", "http"], 0],
    [["--version"], 0],
    [["--help"], 0],
    [["rnu"], 2],
  ] as const) {
    it(`${args.join(" ")} ends quietly, with exit code ${code}, when its output is closed`, async () => {
      const command = startFiredrill(args);
      command.child.stdout!.destroy();
      if (code !== 0) command.child.stderr!.destroy();
      const ended = await command.ended;
      assert.deepEqual([ended.code, ended.stderr], [code, ""]);
    });
  }

  const wrong: [name: string, args: () => string[], says: RegExp][] = [
    ["an unknown command", () => ["rnu"], /^unknown command 'rnu'; did you mean run\?\n$/],
    [
      "Kubernetes for a lab without",
      () => ["lab", "up", "--kube-assets", folder],
      /^--kube-assets \S+ is for a lab with Kubernetes; give --kubernetes as well$/m,
    ],
    [
      "an unknown option",
      () => ["run", "etcd-member-loss", "--sed", "1"],
      /^unknown option '--sed'; did you mean --seed\?\n$/,
    ],
    [
      "a drill that does not exist",
      () => ["run", "etcd-member-los"],
      /there is no drill or file "etcd-member-los"; did you mean etcd-member-loss\?/,
    ],
    [
      "a suite in place of a drill",
      () => ["plan", file("suite.yaml", "name: web\ndrills: [pod-kill]")],
      /^\S+ is a suite; name one of its drills, or use firedrill gate\n$/,
    ],
    ["a term in place of a kind", () => ["explain", "guard"], /to search the manual, run firedrill help guard$/m],
    [
      "a kind that is mistyped",
      () => ["explain", "pod-kil"],
      /there is no fault, probe or drill "pod-kil"; did you mean pod-kill\?/,
    ],
    ["a report of no run", () => ["report"], /Usage: firedrill report .*<run>\n.*given its folder/],
    ["a list of nothing", () => ["list"], /missing required argument 'faults\|probes\|drills'/],
    [
      "a seed that isn't a number",
      () => ["run", "etcd-member-loss", "--seed", "x"],
      /--seed is "x"; give a whole number/,
    ],
    [
      "a parameter without a value",
      () => ["run", "etcd-member-loss", "--set", "zone"],
      /--set is "zone"; give name=value/,
    ],
    ["a parameter that the drill does not have", () => ["run", "etcd-member-loss", "--set", "zoen=x"], /zoen/],
    [
      "an invalid undo timeout",
      () => ["run", "etcd-member-loss", "--undo-timeout", "soon"],
      /--undo-timeout is "soon"; give a duration with its unit/,
    ],
    [
      "a timeout without a unit",
      () => ["run", "etcd-member-loss", "--recovery-timeout", "90"],
      /--recovery-timeout is "90"; its unit is missing; write 90ms, 90s or 90m/,
    ],
    [
      "a missing environment file",
      () => ["run", "etcd-member-loss", "--env", join(folder, "no.yaml")],
      /the environment file .*no\.yaml can't be read: ENOENT/,
    ],
    ["a lab that is not up", () => ["run", "etcd-member-loss", "--lab", "nowhere"], /lab nowhere is not up/],
    [
      "both an environment and a lab",
      () => ["run", "etcd-member-loss", "--env", "a", "--lab", "b"],
      /give --env or --lab, not both/,
    ],
    [
      "a broken environment file",
      () => ["plan", "etcd-member-loss", "--env", file("e.yaml", 'name: x\naws: { region: r, accountId: "1" }\n')],
      /e\.yaml:2:\d+ aws\.accountId is "1"; give the twelve digits/,
    ],
    [
      "the environment of a lab that is gone",
      () => ["plan", "etcd-member-loss", "--env", file("e.yaml", "name: x\nenter: { pid: 1, startTime: 1 }\n")],
      /process 1, whose namespaces this platform uses, is gone/,
    ],
    ["an unknown run", () => ["report", join(folder, "no")], /there is no run \S+ in runs; give its folder/],
    ["a sweep without a platform", () => ["recover", "--sweep"], /specify the platform to sweep with --env or --lab/],
    [
      "a sweep of one run",
      () => ["recover", "a-run", "--sweep", "--lab", "x"],
      /--sweep undoes what all runs have left: omit either a-run or --sweep/,
    ],
    [
      "an unknown run to recover",
      () => ["recover", "20260101T000000Z-a-drill-cafe", "--out", folder],
      /there is no run 20260101T000000Z-a-drill-cafe in .*; give its folder, or specify where runs are kept with --out/,
    ],
    [
      "a platform that lacks what the drill breaks",
      () => ["run", "etcd-member-loss", "--env", file("e.yaml", "name: x\n")],
      /fault member: the environment file names no etcd/,
    ],
  ];
  for (const [name, args, says] of wrong) {
    it(`answers ${name} with one clear message and exit code 2`, async () => {
      const { stderr } = await answers(2, ...args());
      assert.match(stderr, says);
    });
  }

  it("has nothing to recover for a run that died before it began", async () => {
    const run = join(folder, "20260101T000000Z-a-drill-cafe");
    mkdirSync(run);
    put(run, "journal.ndjson", "");
    const { stdout } = await answers(0, "recover", "--out", folder);
    assert.equal(stdout, "run 20260101T000000Z-a-drill-cafe has left nothing to undo: it crashed during start-up\n");
  });

  it("treats a drill without faults as making changes if a probe sends POST", async () => {
    const drill = file(
      "posts.yaml",
      `{ name: posts, title: Posts, why: To see., observe: 1s, faults: [], baseline: { for: 1s }, recovery: { timeout: 1m, stableFor: 1s },
      probes: { pay: { kind: http, method: POST, url: 'http://127.0.0.1:9/', every: 1s, timeout: 500ms } }, slos: [ { name: up, probe: pay, always: true } ] }`,
    );
    const where = [
      "--out",
      folder,
      "--env",
      file(
        "live.yaml",
        `{ name: live, protected: true, lock: { file: '${join(folder, "live.lock")}' }, traffic: { hosts: [127.0.0.1], maxRate: 10/s, maxRequests: 100000 } }`,
      ),
    ];
    assert.match(
      (await expectExit(3, "observe", "1s", "--drill", drill, ...where)).stderr,
      /--allow-protected live \(this applies because probe pay sends POST requests\)/,
    );
    assert.match((await expectExit(2, "run", drill, "--allow-protected", "live", ...where)).stderr, /Add --yes/);
  });

  it("refuses a plan whose run couldn't start: a dead run with another --out, or a key that can't sign", async () => {
    const drill = file(
      "drill.yaml",
      `{ name: look, title: Look, why: To see., observe: 1s, faults: [], baseline: { for: 1s }, recovery: { timeout: 1m, stableFor: 1s },
      probes: { web: { kind: http, url: 'http://127.0.0.1:9/', every: 1s, timeout: 500ms } }, slos: [ { name: up, probe: web, always: true } ] }`,
    );
    const at = "2026-01-02T03:04:05.000Z";
    const lock = file(
      "lock",
      JSON.stringify({
        run: "run-1",
        environment: "small",
        host: hostname(),
        pid: 99_999_999,
        since: at,
        renewed: at,
        lastsMs: 60_000,
        folder: "/runs/run-1",
      }),
    );
    const environment = (more = "") =>
      file(
        "environment.yaml",
        `{ name: small, lock: { file: '${lock}' }, traffic: { hosts: [127.0.0.1], maxRate: 10/s, maxRequests: 100000 }${more} }`,
      );
    for (const command of [["plan"], ["run", "--yes"]]) {
      const { stderr } = await expectExit(3, ...command, drill, "--env", environment(), "--out", folder);
      assert.match(stderr, /^refused: run run-1 died on .* firedrill recover --sweep/m);
      assert.match(stderr, /\nWhat to do: see \/.*\/docs\/reference\/troubleshooting\.md\n$/);
    }
    // recover says nothing about its own runs while this one is open.
    const { stdout, stderr: told } = await answers(6, "recover", "--env", environment(), "--out", folder);
    assert.equal(stdout, "");
    assert.match(told, /^no run in \S+ has left a fault to undo, but:\nrun run-1 died on .* firedrill recover --sweep/);
    rmSync(lock);
    for (const command of [["plan"], ["run", "--yes"]]) {
      const { stderr } = await expectExit(
        2,
        ...command,
        drill,
        "--env",
        environment(`, signingKey: '${join(folder, "none")}'`),
        "--out",
        folder,
      );
      assert.match(stderr, /none/);
    }
  });

  it("reports every problem in a drill with line and column", async () => {
    const path = file(
      "drill.yaml",
      [
        "name: drill",
        "title: A drill",
        "why: To see.",
        "probes:",
        "  writes: { kind: etcd-wirte, every: 20 }",
        "baseline: { for: 5s }",
        "colour: red",
        "faults:",
        "  - { id: f, kind: instance-terminate, at: 0s, select: { role: etcd, pick: 3x } }",
        "slos:",
        "  - { name: s, probe: wrties, always: true }",
        "recovery: { timeout: 1m, stableFor: 1s }",
        "",
      ].join("\n"),
    );
    const { stderr } = await answers(2, "validate", path);
    assert.match(stderr, /drill\.yaml:5:\d+ probes\.writes\.kind is "etcd-wirte"; did you mean etcd-write\?/);
    assert.match(stderr, /drill\.yaml:7:1 colour is not known here/);
    assert.match(
      stderr,
      /drill\.yaml:9:\d+ faults\[0\]\.select\.pick is "3x"; give a number, a percentage such as 50%, or one of all, minority/,
    );
    assert.match(stderr, /drill\.yaml:11:\d+ slos\[0\]\.probe is "wrties"/);
    assert.match(stderr, /drill\.yaml:5:\d+ .*its unit is missing; write 20ms, 20s or 20m/);
  });
});
