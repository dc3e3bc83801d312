// The archive has what 0.4.0 left when a run and its watchdog were killed during a command fault: the state folder, the
// command's note in the runtime folder, and the platform, whose files say "on" or "off". The run's own checkout,
// /srv/drills/shop, is gone; `checkout` is a new clone of it.
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { expectEnded, startFiredrill } from "../e2e/firedrill.ts";
import { put, tempFolder, textAt } from "../scratch.ts";

describe("a run of 0.4.0 that died with its fault in force", function () {
  this.timeout("2m");
  const sweep = ["--sweep", "--env", "env.yaml"];
  let folder: string;
  const databases = (): string[] => ["db-1", "db-2"].map((name) => textAt(folder, `platform/${name}`).trim());
  const edit = (file: string, from: string, to: string): void =>
    void put(folder, `checkout/${file}`, textAt(folder, `checkout/${file}`).replaceAll(from, to));

  async function recover(code: number, ...args: string[]): Promise<string> {
    const env = {
      ...process.env,
      PLATFORM: join(folder, "platform"),
      XDG_STATE_HOME: join(folder, "state"),
      FIREDRILL_RUNTIME_DIR: join(folder, "run/firedrill"),
      TMPDIR: folder,
    };
    const { ended } = startFiredrill(["recover", ...args], { cwd: join(folder, "checkout"), env });
    return expectEnded(code, args, await ended).stdout;
  }

  beforeEach(() => {
    folder = tempFolder();
    execFileSync("tar", ["-xzf", join(import.meta.dirname, "dead-run-0.4.0.tar.gz"), "-C", folder]);
    assert.deepEqual(databases(), ["off", "on"]);
  });

  it("is undone by a sweep", async () => {
    await recover(0, ...sweep);
    assert.deepEqual(databases(), ["on", "on"]);
  });

  it("is not undone by a sweep with an edited script, but by recover with the copy that it kept", async () => {
    edit("power.sh", "$2", "db-2");
    assert.match(await recover(6, ...sweep), /command power-off was not run, because it or one of its scripts has/);
    assert.deepEqual(databases(), ["off", "on"]);
    await recover(0, "20270104T163318Z-power-5f33");
    assert.deepEqual([databases(), readdirSync(join(folder, "state/firedrill/runs"))], [["on", "on"], []]);
  });
});
