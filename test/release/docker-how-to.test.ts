import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import type { Variables } from "../e2e/ci-runner.ts";
import { expectEnded, startFiredrill } from "../e2e/firedrill.ts";
import { followPage } from "../e2e/follow-page.ts";
import { freePort, put, root, tempFolder, textAt } from "../scratch.ts";
import { podmanWith } from "./podman.ts";

const page = "docs/how-to/docker.md";

describe("the how-to for Docker containers, under Podman", function () {
  this.timeout("10m");
  let variables: Variables;

  before(() => {
    variables = podmanWith({ node: "docker.io/library/node:26-slim" });
  });

  const podman = (...args: string[]): string =>
    execFileSync("podman", args, { env: { ...process.env, ...variables }, encoding: "utf8" });

  afterEach(() => void podman("rm", "--all", "--force", "--time=0"));

  it("finds a container that can't restart, holds after the fix, and freezes and resumes it", async () => {
    await followPage(page, {
      replace: { 8080: await freePort() },
      variables,
      programs: { docker: "podman" },
    });
  });

  it("refuses to kill a container that has no restart policy", async () => {
    podman("run", "--detach", "--name=idle", "node:26-slim", "sleep", "600");
    const cwd = tempFolder();
    put(cwd, "environments/default.yaml", /^name: docker\n.*?(?=^```)/ms.exec(textAt(root, page))![0]);
    const settings = ["machine=here", "container=idle", `url=http://127.0.0.1:${await freePort()}/`];
    const args = ["plan", "process-kill", ...settings.flatMap((setting) => ["--set", setting])];
    const planning = startFiredrill(args, { cwd, env: { ...process.env, ...variables } });
    const { stdout, stderr } = expectEnded(3, args, await planning.ended);
    assert.match(stdout + stderr, /found nothing that would restart sleep/);
  });
});
