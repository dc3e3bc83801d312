import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, readdirSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { put, tempFolder, textAt } from "../scratch.ts";
import { env, originals, project, run } from "./fault-plugin-project.ts";

const fault = "for: 10m, select: { zone: east }";
const alone = "--no-watchdog";

async function kill({ child, ended }: ReturnType<ReturnType<typeof project>["start"]>): Promise<void> {
  child.kill("SIGKILL");
  await ended;
}

const isRunning = (pid: string): boolean => /^[^Z]/.test(String(spawnSync("ps", ["-o", "stat=", "-p", pid]).stdout));

describe("undoing a plugin's fault", function () {
  this.timeout(300_000);

  it("by the watchdog works after the workspace was wiped, with a linked package", async () => {
    const { cwd, plugin, inForce, switches, until } = project({ fault });
    put(cwd, "store/lib/package.json", '{ "name": "lib" }');
    put(cwd, "store/lib/index.js", "");
    mkdirSync(join(cwd, "node_modules"));
    symlinkSync("../store/lib", join(cwd, "node_modules/lib"));
    put(cwd, "off.ts", `import "lib";${plugin}`);
    const running = await inForce();
    for (const name of readdirSync(cwd)) rmSync(join(cwd, name), { recursive: true });
    await kill(running);
    await until("the undo", () => String(switches()) === String(originals));
  });

  it("by stop ends an inject that is in a loop first", async () => {
    const { start, exits, switches, until } = project({
      fault,
      code: { injected: 'for (;;) write(target.name, "off")' },
    });
    const running = start(...run);
    await until("the injection", () => switches().includes("off"));
    await exits(0, "stop", ...env);
    await running.ended;
    assert.deepEqual(switches(), originals);
  });

  it("by recover ends an inject that has outlived its run, and gets what that saved", async () => {
    const { outside, start, exits, switches, until } = project({
      fault: "for: 10m, select: { names: [a] }",
      code: {
        injected: 'await save({ was: "saved" }); write("pid", process.pid); process.kill(process.pid, "SIGSTOP")',
      },
    });
    const running = start(...run, alone);
    await until("the injection", () => existsSync(join(outside, "pid")));
    await kill(running);
    assert.ok(isRunning(textAt(outside, "pid")));
    await exits(0, "recover");
    assert.ok(!isRunning(textAt(outside, "pid")));
    assert.equal(switches()[0], "saved");
  });

  it("by recover uses the run's code, and secrets that none of the run's files has", async () => {
    const { cwd, inForce, exits, switches, runFiles } = project({
      fault: `${fault}, password: hunter-2`,
      code: {
        prepare: 'return { token: "t0ken-" + target.name }',
        undo: 'console.log(state.token); state.was = settings.password + " " + state.token',
      },
    });
    await kill(await inForce(alone));
    put(cwd, "off.ts", "for (;;);");
    assert.match(await exits(0, "recover", ...env), /the run's copy of the plugin, as .*off\.ts was changed/);
    assert.deepEqual(switches(), ["hunter-2 t0ken-a", "hunter-2 t0ken-b", "on-c"]);
    assert.deepEqual(
      runFiles().filter((path) => /hunter-2|t0ken/.test(textAt(path))),
      [],
    );
  });

  it("by a sweep needs no journal, and until then no other run starts", async () => {
    const { cwd, variables, inForce, exits, switches } = project({ fault });
    await kill(await inForce(alone));
    const copies = join(variables.XDG_STATE_HOME, "firedrill/runs");
    for (const name of readdirSync(copies)) if (name.includes("own")) rmSync(join(copies, name), { recursive: true });
    rmSync(join(cwd, "runs"), { recursive: true });
    put(cwd, "drill.yaml", textAt(cwd, "drill.yaml").replace("east", "west"));
    await exits(3, ...run);
    await exits(0, "recover", "--sweep", ...env);
    assert.deepEqual(switches(), originals);
    await exits(0, "plan", "drill.yaml", ...env);
  });

  it("restores the other targets if one hangs, tells a human the state, and accepts a fix that works", async () => {
    const bug = 'while (target.name === "a");';
    const { cwd, plugin, exits, switches } = project({ code: { undo: bug }, members: "timeouts: { undoMs: 25000 }" });
    assert.match(await exits(6, ...run, alone), /has not returned.*undo off on a \(recorded state: \{"was":"on-a"\}\)/);
    assert.deepEqual(switches(), ["off", "on-b", "on-c"]);
    put(cwd, "off.ts", plugin.replace(bug, "return").replace("return isOff", "return false"));
    assert.match(await exits(6, "recover", ...env), /the run's copy still says that off is in effect on a/);
    put(cwd, "off.ts", plugin.replace(bug, ""));
    assert.match(await exits(0, "recover", ...env), /has changed since the run/);
    assert.deepEqual(switches(), originals);
  });

  it("from only a journal takes the named environment's plugin, whatever its others do", async () => {
    const { cwd, plugin, variables, inForce, exits, switches } = project({
      fault,
      members: "timeouts: { undoMs: 25000 }",
    });
    await kill(await inForce(alone));
    variables.XDG_STATE_HOME = tempFolder();
    // The journal still has the path of off.ts.
    put(cwd, "env.yaml", textAt(cwd, "env.yaml").replace("off.ts", "hangs.ts, moved.ts"));
    const recover = ["recover", "--yes", ...env];
    assert.match(await exits(6, ...recover), /plugin off is not available.*moved\.ts does not exist.*"was":"on-a"/);
    put(cwd, "hangs.ts", "await new Promise(() => {});");
    put(cwd, "moved.ts", plugin);
    put(cwd, "denies.yaml", `${textAt(cwd, "env.yaml")}deny: { names: [a] }`);
    assert.match(await exits(6, "recover", "--yes", "--env", "denies.yaml"), /a, which environment .* denies/);
    await exits(0, ...recover);
    assert.deepEqual(switches(), originals);
  });

  it("with --env-from never loads the checkout's plugin", async () => {
    const { cwd, inForce, exits, switches } = project({ fault });
    for (const words of ["init -q -b main", "add .", "-c user.name=t -c user.email=t@example.com commit -qm first"])
      execFileSync("git", words.split(" "), { cwd });
    put(cwd, "off.ts", 'throw new Error("from the checkout");');
    await kill(await inForce(alone, "--env-from", "main"));
    await exits(0, "recover", ...env, "--env-from", "main");
    assert.deepEqual(switches(), originals);
  });
});
