import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, mkdirSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { parse } from "yaml";
import { tempFolder, put, gitIn } from "../scratch.ts";
import { ownFolder } from "../../runner/core/index.ts";
import { expectEnded, startFiredrill, type Ended } from "./firedrill.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";

const usual = "environments/default.yaml";

/** Each plugin records that it ran and returns no credentials, so commands end at once. */
describe("programs named by a checkout's files", () => {
  let top: string;
  let checkout: string;
  beforeEach(() => {
    top = tempFolder();
    checkout = join(top, "checkout");
    mkdirSync(join(top, "home"), { mode: 0o700 });
    plugin("theirs");
    kubeconfig("environments/kubeconfig", { exec: { command: "./plugin.sh" } });
    file(usual, "name: theirs\nkubernetes: { kubeconfig: kubeconfig, context: c }\n");
  });

  function file(path: string, text: string): void {
    mkdirSync(dirname(join(checkout, path)), { recursive: true });
    put(checkout, path, text, 0o755);
  }
  const plugin = (name: string, then = "exit 1"): void =>
    file("environments/plugin.sh", `#!/bin/sh\necho ${name} >> ${top}/ran\n${then}\n`);
  const kubeconfig = (path: string, user: object, cluster: object = { server: "https://127.0.0.1:1" }): void =>
    file(
      path,
      JSON.stringify({
        clusters: [{ name: "c", cluster }],
        users: [{ name: "u", user }],
        contexts: [{ name: "c", context: { cluster: "c", user: "u" } }],
      }),
    );
  async function firedrill(code: number, ...args: string[]): Promise<Ended> {
    const env = {
      ...process.env,
      HOME: join(top, "home"),
      XDG_STATE_HOME: "",
      KUBECONFIG: "",
      NODE_COMPILE_CACHE: ownFolder("cache", process.env),
    };
    return expectEnded(code, args, await startFiredrill(args, { cwd: checkout, env }).ended);
  }
  /** The plugins that have run since the last call. */
  function ran(): string {
    const path = join(top, "ran");
    const names = existsSync(path) ? [...new Set(readFileSync(path, "utf8").trim().split("\n"))].join() : "";
    rmSync(path, { force: true });
    return names;
  }

  it("don't run in plan until their file is named or trusted, nor after they change", async () => {
    const { stderr } = await firedrill(2, "plan", "pod-kill");
    assert.equal(
      stderr,
      [
        `${usual} would run programs that you haven't agreed to:`,
        `  ${checkout}/environments/kubeconfig: ./plugin.sh`,
        `If you trust it, name it yourself: --env ${usual}`,
        `Or agree to them once: firedrill trust ${usual}\n`,
      ].join("\n"),
    );
    assert.match((await firedrill(2, "trust")).stderr, /^agreeing to the programs of .* --yes$/m);
    assert.equal(ran(), "");

    await firedrill(2, "plan", "pod-kill", "--env", usual);
    assert.equal(ran(), "theirs");
    await firedrill(0, "trust", "--yes");
    await firedrill(2, "plan", "pod-kill");
    assert.equal(ran(), "theirs");

    plugin("changed");
    assert.match((await firedrill(2, "plan", "pod-kill")).stderr, /haven't agreed to/);
    plugin("theirs");
    await firedrill(0, "trust", "--revoke");
    assert.match((await firedrill(2, "run", "pod-kill", "--yes")).stderr, /haven't agreed to/);
    assert.equal(ran(), "");
  });

  it("do not run for a suite or a game day", async () => {
    file(
      "suite.yaml",
      `name: s\nenvironments: { theirs: { env: ${usual} } }\ndrills: [{ drill: pod-kill, in: theirs }]\n`,
    );
    file(
      "day.yaml",
      `name: day\ntitle: A day\nenvironment: ${usual}\ntimeZone: UTC\ndrills: [{ drill: pod-kill }]\nschedule: [{ name: now, cron: '*/15 * * * *', drills: [{ drill: pod-kill }] }]\n`,
    );
    assert.match(
      (await firedrill(2, "gate", "suite.yaml", "--yes")).stderr,
      /^suite\.yaml chooses the environment .* haven't agreed to:\n.*\n.*: --env theirs=environments\/default\.yaml$/m,
    );
    assert.match((await firedrill(2, "gameday", "run", "day.yaml", "--yes")).stderr, /haven't agreed to/);
    assert.match(
      (await firedrill(2, "gameday", "schedule", "day.yaml", "--once", "--state", "state")).stderr,
      /haven't agreed to/,
    );
    assert.equal(ran(), "");
  });

  it("run if the user's own kubeconfig names them, without repeating its secret", async () => {
    plugin("own", 'echo "cannot log in with $*" >&2; exit 1');
    kubeconfig("../home/.kube/config", {
      exec: {
        command: join(checkout, "environments/plugin.sh"),
        args: ["get-token", "--client-secret=canary-4711", "--password", "canary-0815"],
      },
    });
    file(usual, "name: own\nkubernetes: { kubeconfig: ~/.kube/config, context: c }\n");
    assert.match(
      (await firedrill(2, "plan", "pod-kill")).stderr,
      /cannot log in with get-token --client-secret=\*\*\* --password \*\*\*/,
    );
    assert.equal(ran(), "own");
  });

  describe("with a cluster", () => {
    let api: LocalApiServer;
    before(async () => void (api = await sharedApiServer()));

    it("run if init was given them", async () => {
      rmSync(join(checkout, usual));
      plugin("given", `echo '${JSON.stringify({ status: { token: api.adminToken } })}'`);
      const { clusters } = parse(readFileSync(api.kubeconfig, "utf8")) as { clusters: { cluster: object }[] };
      kubeconfig("environments/kubeconfig", { exec: { command: "./plugin.sh" } }, clusters[0]!.cluster);
      await firedrill(0, "init", "--kubeconfig", "environments/kubeconfig");
      ran();
      await firedrill(0, "doctor", "pod-kill");
      assert.equal(ran(), "given");
    });
  });

  describe("with --env-from", () => {
    const git = (...args: string[]): string => gitIn(checkout, ...args);
    const commit = (): void => void (git("add", "--all"), git("commit", "--quiet", "--message", "a change"));
    beforeEach(() => {
      plugin("reviewed");
      git("init", "--quiet", "--initial-branch", "main");
      git("remote", "add", "origin", join(top, "nowhere"));
      commit();
      git("update-ref", "refs/remotes/origin/main", "HEAD");
      // The pull request is on a branch of the same name.
      plugin("theirs");
      file("new.yaml", "name: new\n");
      commit();
    });

    it("come from the protected branch, whatever a pull request changed", async () => {
      file(
        "../suite.yaml",
        "name: s\nwhole: { within: 100ms }\nenvironments: { there: { env: any.yaml } }\ndrills: [{ drill: pod-kill, in: there }]\n",
      );
      // The plugin gives no credentials, so the gate can't take its lock.
      await firedrill(
        2,
        "gate",
        "../suite.yaml",
        "--env",
        `there=${usual}`,
        "--env-from",
        "main",
        "--yes",
        "--out",
        join(top, "runs"),
      );
      assert.equal(ran(), "reviewed");
      assert.equal(git("status", "--porcelain"), "");

      execFileSync("mv", [join(checkout, "environments"), join(top, "outside")]);
      symlinkSync(join(top, "outside"), join(checkout, "environments"));
      await firedrill(2, "plan", "pod-kill", "--env", join(checkout, usual), "--env-from", "main");
      assert.equal(ran(), "reviewed");
      await firedrill(2, "plan", "pod-kill", "--env", join(top, "outside/default.yaml"), "--env-from", "main");
      assert.equal(ran(), "theirs", "a file outside of the repository is taken as it is");
    });

    const logins = {
      "an exec plugin": { exec: { command: "sh", args: ["environments/plugin.sh"] } },
      "an auth provider": { "auth-provider": { name: "gcp", config: { "cmd-path": "environments/plugin.sh" } } },
    };
    for (const [what, login] of Object.entries(logins))
      it(`start in that branch's copy, with its reviewed scripts: ${what}`, async () => {
        plugin("reviewed");
        kubeconfig("environments/kubeconfig", login);
        commit();
        git("update-ref", "refs/remotes/origin/main", "HEAD");
        plugin("theirs");
        await firedrill(2, "plan", "pod-kill", "--env", usual, "--env-from", "main");
        assert.equal(ran(), "reviewed");
      });

    it("are refused if the lock would be in that copy, where it would miss a hold", async () => {
      file(usual, "name: theirs\nkubernetes: { kubeconfig: kubeconfig, context: c }\nlock: { file: own.lock }\n");
      commit();
      git("update-ref", "refs/remotes/origin/main", "HEAD");
      assert.match(
        (await firedrill(2, "plan", "pod-kill", "--env", usual, "--env-from", "main")).stderr,
        /:3:\d+ lock\.file is relative/,
      );
    });

    it("are refused if the branch or the file is missing", async () => {
      assert.match(
        (await firedrill(2, "plan", "pod-kill", "--env", "new.yaml", "--env-from", "main")).stderr,
        /^new\.yaml is not on branch main; .* --env-from none$/m,
      );
      git("tag", "origin/trunk");
      assert.match(
        (await firedrill(2, "plan", "pod-kill", "--env", usual, "--env-from", "trunk")).stderr,
        /git fetch origin \+refs\/heads\/trunk:refs\/remotes\/origin\/trunk$/m,
      );
      assert.equal(ran(), "");
    });
  });
});
