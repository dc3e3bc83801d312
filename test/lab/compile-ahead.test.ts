import assert from "node:assert/strict";
import { command } from "../../lab/commands.ts";
import { compileAhead, ownCause } from "../../lab/world/compile-ahead.ts";
import type { WorldConfig } from "../../lab/config.ts";

describe("machine programs that fail to load", () => {
  it("are reported at once, by name", async () => {
    // Outside a lab, the machines' Node isn't mounted.
    const config = { kubernetes: false, kubeAssets: null, specimen: false } as WorldConfig;
    await assert.rejects(compileAhead(config), {
      name: "LabError",
      message: /\/lab\/roles\/etcd-member-boot\.ts does not start: .*No such file/,
    });
  });

  it("have their cause picked out of Node's output", async () => {
    const program = ["--input-type=module", "--eval", "await import('a-package-that-nobody-has')"];
    const error: unknown = await command(process.execPath, program).catch((reason: unknown) => reason);
    assert.match(
      ownCause(String(error)),
      /^Error \[ERR_MODULE_NOT_FOUND\]: Cannot find package 'a-package-that-nobody-has' imported from \S+$/,
    );
  });
});
