import assert from "node:assert/strict";
import { execFileSync, spawn, spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { tempFolder, put, root, textAt } from "../scratch.ts";
import { githubAction, gitlabJob, read, templates, yaml, type Template, type Tree } from "./ci-templates.ts";
import { collect, main, type Ended } from "./firedrill.ts";

describe("the templates for CI systems", () => {
  let folder: string;
  beforeEach(() => {
    folder = tempFolder();
    // An empty environment: every drill is bad input there, and nothing is touched.
    put(folder, "nothing.yaml", "name: nothing\n");
    put(folder, "suite.yaml", "name: suite\ndrills:\n  - { drill: etcd-member-loss }\n");
    // Like a pull request's checkout: no protected branch, and a modified environment file.
    const git = "git -c user.name=t -c user.email=t@example.com";
    execFileSync(
      "sh",
      [
        "-e",
        "-c",
        `${git} init -q -b main origin; mv nothing.yaml origin; cd origin; ${git} add .; ${git} commit -qm a; cd ..; ${git} init -q; ${git} remote add origin origin`,
      ],
      { cwd: folder },
    );
    put(folder, "nothing.yaml", "the file of the pull request\n");
  });

  /** Runs a template's script as its CI system would, with the real firedrill. */
  function run({ script, variables }: Template, set: Record<string, string>): Promise<Ended> {
    const env = {
      ...process.env,
      GITHUB_OUTPUT: join(folder, "output"),
      RUNS: join(folder, "runs"),
      ...variables,
      ...set,
      FIREDRILL: `${process.execPath} ${main}`,
    };
    return collect(spawn("sh", ["-e", "-c", script], { cwd: folder, env, stdio: ["ignore", "pipe", "pipe"] })).ended;
  }

  /**
   * An image has no shell to fetch with: Tekton's workspace comes with the branch, and Argo's files are from a
   * ConfigMap.
   */
  function prepared(name: string, template: () => Template): Template {
    if (name.includes("Tekton")) execFileSync("git", ["fetch", "--quiet", "origin"], { cwd: folder });
    if (name.includes("Argo")) put(folder, "nothing.yaml", "name: nothing\n");
    return template();
  }

  for (const [name, template] of Object.entries(templates)) {
    it(`${name} runs the gate, keeps its JUnit file, and ends with its exit code`, async () => {
      const { names, ...rest } = prepared(name, template);
      // The installed one: npx would fetch whichever package has that name.
      assert.equal(rest.variables["FIREDRILL"], "firedrill");
      const { code, stdout, stderr } = await run(
        { names, ...rest },
        { [names.suite]: "suite.yaml", [names.env]: "nothing.yaml" },
      );
      assert.equal(code, 2, `${stdout}\n${stderr}`);
      assert.match(stdout, /^✗ bad input {2}etcd-member-loss .* the environment file names no etcd/m);
      const written = ["firedrill-junit.xml", "runs/junit.xml"]
        .map((path) => join(folder, path))
        .find((path) => existsSync(path));
      assert.match(readFileSync(written!, "utf8"), /<testsuite name="etcd-member-loss"/);
      if (name.includes("GitHub"))
        assert.match(textAt(folder, "output"), /^artifact=firedrill-runs\njob=.+\nexit-code=2\n$/);
      if (name.includes("Tekton")) assert.equal(textAt(folder, "result"), "2");
    });

    it(`${name} passes the baseline on`, async () => {
      const { names, ...rest } = prepared(name, template);
      const { code, stderr } = await run(
        { names, ...rest },
        { [names.suite]: "suite.yaml", [names.env]: "nothing.yaml", [names.baseline]: "a b.json" },
      );
      assert.equal(code, 2);
      assert.match(stderr, /^the baseline a b\.json can't be read: ENOENT/m);
    });
  }

  for (const name of ["the GitHub Action", "the GitLab template", "the Jenkins stage"])
    it(`${name} doesn't fall back to an old copy of the protected branch`, async () => {
      execFileSync("git", ["fetch", "--quiet", "origin"], { cwd: folder });
      rmSync(join(folder, "origin"), { recursive: true });
      const template = templates[name]!();
      const { code } = await run(template, {
        [template.names.suite]: "suite.yaml",
        [template.names.env]: "nothing.yaml",
      });
      assert.equal(code, 2);
      assert.equal(existsSync(join(folder, "firedrill-junit.xml")), false);
    });

  for (const [name, variable] of Object.entries({
    "the GitHub Action": "RECEIPTS",
    "the GitLab template": "FIREDRILL_RECEIPTS",
    "the Jenkins stage": "RECEIPTS",
  })) {
    it(`${name} logs and uploads receipts whatever the verdict, and doesn't pass if they can't be listed or uploaded`, () => {
      const { script, variables } = templates[name]!();
      mkdirSync(join(folder, "runs"));
      put(
        folder,
        "firedrill",
        '#!/bin/sh\n[ "$1" = verify ] || exit "$GATE"\necho a.1.x; echo b.2.y; exit "$VERIFY"\n',
        0o755,
      );
      put(folder, "aws", '#!/bin/sh\n{ echo "$*"; cat; } > uploaded\nexit "$UPLOAD"\n', 0o755);
      const end = (GATE: string, UPLOAD: string, VERIFY = "0", bucket = "s3://receipts/"): unknown[] => {
        const env = {
          ...variables,
          PATH: `${folder}:${process.env["PATH"]}`,
          GITHUB_OUTPUT: join(folder, "output"),
          [variable]: bucket,
          VERIFY,
          GATE,
          UPLOAD,
        };
        const { status, stdout } = spawnSync("sh", ["-e", "-c", script], { cwd: folder, env, encoding: "utf8" });
        return [status, stdout, textAt(folder, "uploaded")];
      };
      assert.deepEqual(end("1", "0"), [1, "a.1.x\nb.2.y\n", "s3 cp - s3://receipts/b.2.y.txt\na.1.x\nb.2.y\n"]);
      assert.deepEqual([end("0", "0")[0], end("0", "1")[0], end("4", "1")[0]], [0, 2, 4]);
      assert.deepEqual([end("0", "0", "2")[0], end("1", "0", "2")[0], end("0", "0", "2", "")[0]], [2, 1, 0]);
    });
  }

  it("no GitLab job may fail without failing its pipeline", () => {
    const files = readdirSync(join(root, "deploy/ci")).filter((name) => name.startsWith("gitlab"));
    const jobs = Object.assign({}, ...files.map(yaml)) as Record<string, Tree>;
    const whole = (job: Tree): Tree =>
      Object.assign({}, ...[job["extends"] ?? []].flat().map((name) => whole(jobs[name]!)), job) as Tree;
    // GitLab's rule: unless it says otherwise, a job may fail if it is manual outside of `rules`.
    const lenient = Object.entries(jobs).filter(([, job]) => {
      const { when, allow_failure: mayFail = when === "manual", rules = [] } = whole(job);
      return mayFail || [...rules].some((rule) => rule["allow_failure"]);
    });
    assert.ok("promote" in jobs);
    assert.deepEqual(lenient, []);
  });

  for (const [name, template, variable] of [
    ["GitHub", () => githubAction("github/during/action.yml"), "COMMAND"],
    ["GitLab", () => gitlabJob("gitlab-during.yml", ".firedrill-during"), "FIREDRILL_COMMAND"],
  ] as const)
    it(`${name}'s during fails if any line of its command fails, or if it has none`, () => {
      const { script, variables } = template();
      put(folder, "firedrill", '#!/bin/sh\nwhile [ "$1" != -- ]; do shift; done\nshift\nexec "$@"\n', 0o755);
      const end = (command: string): number | null => {
        const own = { PATH: `${folder}:${process.env["PATH"]}`, GITHUB_OUTPUT: join(folder, "output") };
        const env = { ...variables, ...own, [variable]: command };
        return spawnSync("sh", ["-e", "-c", script], { cwd: folder, env }).status;
      };
      assert.deepEqual(["true\ntrue", "false\ntrue", ""].map(end), [0, 1, 2]);
    });

  const junit = "firedrill-junit.xml";
  const plantings: [template: string, link: string, to: string, set?: Record<string, string>][] = [
    ...["the GitHub Action", "the GitLab template", "the Jenkins stage", "the Tekton task"].flatMap(
      (name): typeof plantings => [
        [name, junit, `private/${junit}`],
        [name, "runs", "private"],
        [name, "runs/a/b", "private"],
      ],
    ),
    ["the GitHub Action", "out", "private", { JUNIT: `out/${junit}` }],
    ["the GitHub Action", "out/tests", "private", { JUNIT: `./out/tests/${junit}` }],
  ];
  for (const [name, link, to, set] of plantings) {
    it(`${name} removes a committed link at ${link}, also when the gate writes nothing`, () => {
      const { script, variables } = templates[name]!();
      const plant = `mkdir -p private "$(dirname ${link})"; echo secret > private/${junit}; ln -s "$PWD/${to}" ${link}; git add ${link}`;
      execFileSync("sh", ["-e", "-c", plant], { cwd: folder });
      const env = {
        ...variables,
        ...set,
        PATH: process.env["PATH"],
        GITHUB_OUTPUT: join(folder, "output"),
        FIREDRILL: "false",
      };
      assert.equal(spawnSync("sh", ["-e", "-c", script], { cwd: folder, env }).status, 1);
      assert.equal(lstatSync(join(folder, link), { throwIfNoEntry: false }), undefined);
      assert.equal(textAt(folder, "private", junit), "secret\n");
    });
  }

  it("the Tekton task starts without the journals of a checkout", () => {
    const [clear] = [...yaml("tekton-task.yaml")["spec"]!["steps"]!];
    execFileSync("sh", ["-c", `mkdir -p runs/a; touch runs/a/journal.ndjson\n${clear!["script"]!}`], { cwd: folder });
    assert.equal(existsSync(join(folder, "runs/a")), false);
  });

  it("the templates for Kubernetes tell firedrill where it runs", () => {
    for (const file of ["tekton-task.yaml", "argo-workflow-template.yaml"])
      assert.match(read(file), /POD_NAME, .*metadata\.name .*\n.*POD_NAMESPACE, .*\n.*NODE_NAME, .*spec\.nodeName/);
  });

  it("the GitHub Action names the artifacts of any matrix differently", async () => {
    const template = templates["the GitHub Action"]!();
    const named = async (set: Record<string, string>): Promise<string> => {
      await run(template, { SUITE: "suite.yaml", ENVIRONMENT: "nothing.yaml", ...set });
      return textAt(folder, "output")
        .split("\n")
        .findLast((line) => line.startsWith("artifact="))!;
    };
    assert.equal(await named({ JOB_INDEX: "0", JOB_TOTAL: "2" }), "artifact=firedrill-runs-0");
    assert.equal(await named({ JOB_INDEX: "3", JOB_TOTAL: "4", SHARD: "4/4" }), "artifact=firedrill-runs-4-of-4");
    assert.equal(await named({ JOB_INDEX: "7", JOB_TOTAL: "8", SHARD: "4/4" }), "artifact=firedrill-runs-4-of-4-7");
    assert.equal(await named({ JOB_INDEX: "1", JOB_TOTAL: "2", ARTIFACT: "own" }), "artifact=own");
  });
});
