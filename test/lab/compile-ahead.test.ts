import assert from "node:assert/strict";
import { command } from "../../lab/world/commands.ts";
import { compileAhead, ownCause } from "../../lab/world/compile-ahead.ts";
import type { WorldConfig } from "../../lab/world/config.ts";

describe("programs of machines that do not load", () => {
  it("are told at once, and by name", async () => {
    // Outside of a lab machines' Node isn't at its place.
    const config = { kubernetes: false, kubeAssets: null, specimen: false } as WorldConfig;
    await assert.rejects(compileAhead(config), {
      name: "LabError",
      message: /\/lab\/roles\/etcd-member-boot\.ts does not start: .*No such file/,
    });
  });

  it("say their own cause, out of all that Node prints", async () => {
    const program = ["--input-type=module", "--eval", "await import('a-package-that-nobody-has')"];
    const error: unknown = await command(process.execPath, program).catch((reason: unknown) => reason);
    assert.match(
      ownCause(String(error)),
      /^Error \[ERR_MODULE_NOT_FOUND\]: Cannot find package 'a-package-that-nobody-has' imported from \S+$/,
    );
  });
});
