import assert from "node:assert/strict";
import { chmodSync, existsSync, lstatSync, mkdirSync, renameSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { ownFolder } from "../../../runner/core/own-folder.js";
import { scratchFolder } from "../scratch.ts";

describe("a user's own folder", () => {
  const { getuid } = process;
  let folder: string;
  let inTemporary: string;
  beforeEach(() => {
    folder = scratchFolder();
    for (const name of ["tmp", "login", "home"]) mkdirSync(join(folder, name), { mode: 0o700 });
    inTemporary = join(folder, "tmp", `firedrill-${getuid!()}`);
  });
  afterEach(() => void (process.getuid = getuid!));
  const variables = (): NodeJS.ProcessEnv => ({
    TMPDIR: join(folder, "tmp"),
    XDG_RUNTIME_DIR: join(folder, "login"),
    HOME: join(folder, "home"),
  });
  const inContainer = (): NodeJS.ProcessEnv => ({ TMPDIR: join(folder, "tmp") });

  it("follows the login and the home folder, and is private", () => {
    const found = [ownFolder("runtime", variables()), ownFolder("cache", variables())];
    assert.deepEqual(found, [join(folder, "login/firedrill"), join(folder, "home/.cache/firedrill")]);
    for (const path of found) assert.equal(lstatSync(path).mode & 0o777, 0o700);
    assert.equal(
      ownFolder("cache", { ...variables(), XDG_CACHE_HOME: join(folder, "login/cache") }),
      join(folder, "login/cache/firedrill"),
    );
  });

  it("is in the temporary folder if there is neither, as in a container", () => {
    assert.deepEqual(
      [ownFolder("runtime", inContainer()), ownFolder("cache", inContainer())],
      [inTemporary, join(inTemporary, ".cache")],
    );
    // The image's home folder is the world-writable temporary folder.
    chmodSync(join(folder, "tmp"), 0o777);
    assert.equal(ownFolder("cache", { ...inContainer(), HOME: join(folder, "tmp") }), join(inTemporary, ".cache"));
  });

  it("is not created in another user's folder, which sudo may point to", () => {
    process.getuid = () => getuid!() + 1;
    assert.equal(ownFolder("runtime", variables()), undefined, "nothing here is that user's");
    assert.deepEqual(
      [existsSync(join(folder, "login/firedrill")), existsSync(join(folder, "home/.cache"))],
      [false, false],
    );
  });

  it("is never a link, and never readable by others", () => {
    const elsewhere = join(folder, "elsewhere");
    mkdirSync(elsewhere, { mode: 0o700 });
    symlinkSync(elsewhere, join(folder, "login/firedrill"));
    assert.equal(ownFolder("runtime", variables()), inTemporary);
    chmodSync(inTemporary, 0o755);
    assert.equal(ownFolder("runtime", variables()), join(folder, "home/.local/state/firedrill"));
    renameSync(inTemporary, elsewhere);
    symlinkSync(elsewhere, inTemporary);
    assert.equal(ownFolder("runtime", inContainer()), undefined);
  });
});
