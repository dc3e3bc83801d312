import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { processLibrary } from "../../runner/faults/machines/selection/processes.ts";
import { afterTest, put, tempFolder } from "../scratch.ts";

describe("a container without a cgroup of its own", () => {
  it("is selected without the processes of the host that share its cgroup", async () => {
    const container = spawn("unshare", ["--map-root-user", "--mount", "sh", "-c", "echo up; exec sleep 600"]);
    afterTest(() => container.kill("SIGKILL"));
    await once(container.stdout, "data");
    const programs = tempFolder();
    put(programs, "docker", `#!/bin/sh\necho ${container.pid}\n`, 0o755);

    const env = { PATH: `${programs}:${process.env["PATH"]}` };
    const script = `${processLibrary({ container: "web" })}\npids`;
    const selected = execFileSync("/bin/sh", ["-c", script], { env, encoding: "utf8" }).split("\n").map(Number);
    assert.ok(selected.includes(container.pid!));
    assert.ok(!selected.includes(process.pid));
  });
});
