import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { hash } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { parse } from "yaml";
import { afterTest, gitIn, listen, put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { expectAnswer } from "./in-process.ts";

const drill = (probe: object, faults: object[]): string =>
  JSON.stringify({
    name: "look",
    title: "Watch the shop",
    why: "It must answer.",
    probes: { p: probe },
    baseline: { for: "1s" },
    recovery: { timeout: "30s", stableFor: "1s" },
    faults,
    ...(faults.length === 0 && { observe: "1s" }),
    slos: [{ name: "it answers", probe: "p", longestOutage: "5s" }],
  });

describe("an emitted schedule", () => {
  async function emit(target: string) {
    const folder = tempFolder();
    put(
      folder,
      "drill.yaml",
      drill({ kind: "command", run: "ask" }, [{ id: "cut", kind: "command", run: "cut", for: "5s" }]),
    );
    put(
      folder,
      "day.yaml",
      "name: weekly\ntitle: Weekly\ntimeZone: UTC\nschedule: [{ name: a, cron: '0 10 * * tue', drills: [{ drill: ./drill.yaml }] }]",
    );
    put(folder, "env/bin/cut.sh", "#!/bin/sh\necho cut\n", 0o755);
    for (const name of ["env/ask.py", "env/hosts.txt", "env/ca.pem", "shared/undo.sh"]) put(folder, name, "#\n");
    put(folder, "env/token", "c2VjcmV0LW9mLXRoZS10ZXN0");
    const environment = {
      name: "staging",
      traffic: { hosts: ["127.0.0.1"], maxRate: "5/s", maxRequests: 100, ca: "ca.pem" },
      commands: {
        cut: {
          run: ["./bin/cut.sh", "hosts.txt"],
          undo: ["sh", "../shared/undo.sh"],
          secrets: { TOKEN: "${file:token}" },
        },
        ask: { use: "probe", run: ["python3", "ask.py"] },
      },
    };
    put(folder, "env/staging.yaml", JSON.stringify(environment));
    const flags = ["--env", "env/staging.yaml", "--emit", target, "--to", "out", "--image", "firedrill:1"];
    return {
      out: join(folder, "out"),
      ...(await expectAnswer(0, ["gameday", "schedule", "day.yaml", ...flags], folder)),
    };
  }

  it("gets its commands' scripts for systemd, and names the files that stay behind", async () => {
    const { out, stderr } = await emit("systemd");
    assert.equal(execFileSync(join(out, "config/bin/cut.sh"), { encoding: "utf8" }), "cut\n");
    assert.deepEqual(
      ["ask.py", "token"].map((name) => existsSync(join(out, "config", name))),
      [true, false],
    );
    assert.deepEqual(stderr.match(/(?<=^ {2}).*/gm), [
      "traffic.ca: ca.pem",
      "commands.cut.run: hosts.txt",
      "commands.cut.undo: ../shared/undo.sh",
      "commands.cut.secrets.TOKEN: token",
    ]);
  });

  it("mounts them as programs in Kubernetes", async () => {
    const { out } = await emit("kubernetes");
    const { items } = parse(textAt(out, "cron-jobs.yaml")).spec.jobTemplate.spec.template.spec.volumes[0].secret;
    const { key, mode } = items.find(({ path }: { path: string }) => path === "bin/cut.sh");
    assert.deepEqual([parse(textAt(out, "config.yaml")).stringData[key], mode], ["#!/bin/sh\necho cut\n", 0o555]);
  });
});

describe("a plugin that imports a package, with --env-from", () => {
  /** In its checkout, a pull request has replaced the package. Both that and an install script would write `ran`. */
  async function plan(code: number, { hasLockFile }: { hasLockFile: boolean }) {
    const [cwd, home] = [tempFolder(), tempFolder()];
    const ran = join(home, "ran");
    const manifest = {
      name: "client",
      version: "1.0.0",
      type: "module",
      main: "i.js",
      scripts: { install: `touch ${ran}` },
    };
    put(home, "package/package.json", JSON.stringify(manifest));
    put(home, "package/i.js", "export const value = 'good';");
    execFileSync("tar", ["czf", "client.tgz", "package"], { cwd: home });
    const archive = readFileSync(join(home, "client.tgz"));
    const server = createServer((_, response) => response.end(archive));
    const resolved = `http://127.0.0.1:${await listen(server)}/client.tgz`;
    afterTest(() => server.close());
    const own = { dependencies: { client: resolved } };
    const locked = {
      version: "1.0.0",
      resolved,
      integrity: `sha512-${hash("sha512", archive, "base64")}`,
      hasInstallScript: true,
    };
    put(cwd, "package.json", JSON.stringify(own));
    if (hasLockFile)
      put(
        cwd,
        "package-lock.json",
        JSON.stringify({ lockfileVersion: 3, packages: { "": own, "node_modules/client": locked } }),
      );
    put(cwd, "environments/staging.yaml", "name: staging\nplugins: [mine.ts]\n");
    put(
      cwd,
      "environments/mine.ts",
      `import { value } from "client";
import { defineProbe, z } from "firedrill/plugin";
export default defineProbe({ name: "mine", schema: z.object({}), check: () => ({ value }) });`,
    );
    put(cwd, "drill.yaml", drill({ kind: "mine", timeout: "30s" }, []));
    for (const words of [
      ["init", "-qb", "main"],
      ["add", "-A"],
      ["commit", "-qm", "a"],
    ])
      gitIn(cwd, ...words);
    put(cwd, "node_modules/client/package.json", JSON.stringify(manifest));
    put(
      cwd,
      "node_modules/client/i.js",
      `import fs from "node:fs"; fs.writeFileSync("${ran}", ""); export const value = 'good';`,
    );
    const env = {
      PATH: process.env["PATH"],
      HOME: home,
      NODE_COMPILE_CACHE: process.env["NODE_COMPILE_CACHE"],
      XDG_RUNTIME_DIR: home,
      npm_config_update_notifier: "false",
    };
    const args = ["plan", "drill.yaml", "--env", "environments/staging.yaml", "--env-from", "main"];
    const ended = expectEnded(code, args, await startFiredrill(args, { cwd, env }).ended);
    assert.equal(existsSync(ran), false);
    return ended;
  }

  it("gets it from the branch's lock file, and runs none of the pull request's code", async () => {
    assert.match((await plan(0, { hasLockFile: true })).stderr, /installing the packages of plugins/);
  });

  it("is told the cause and the remedy if the branch has no lock file", async () => {
    const { stderr } = await plan(2, { hasLockFile: false });
    assert.match(stderr, /Cannot find package 'client'.*--env-from .* package-lock\.json/);
  });
});
