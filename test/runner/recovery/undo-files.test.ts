import assert from "node:assert/strict";
import { globSync, rmSync } from "node:fs";
import { join } from "node:path";
import { createMask } from "../../../runner/core/index.ts";
import { readEnvironment, type Environment } from "../../../runner/environment/index.ts";
import { isRecordedUndo } from "../../../runner/faults/custom/running/recorded-undo.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { copyUndoFiles, withCopiedFiles } from "../../../runner/recovery/undo-files.ts";
import { pathInSnapshot } from "../../../scenarios/config-snapshot.ts";
import { put, tempFolder } from "../../scratch.ts";

describe("the copies of the files that an undo needs", () => {
  let checkout: string;
  let copy: string;
  let environment: Environment;
  const copyOf = (name: string): string => pathInSnapshot(copy, join(checkout, name));

  beforeEach(async () => {
    [checkout, copy] = [tempFolder(), tempFolder()];
    for (const name of ["mend.sh", "lib.sh", "flag", "kubeconfig", "key", ".env"]) put(checkout, name, "");
    const keys = {
      name: "staging",
      signingKey: "key",
      kubernetes: { kubeconfig: "kubeconfig", context: "staging" },
      commands: { cut: { run: ["rm", "flag"], undo: ["sh", "mend.sh", "flag"] } },
    };
    const file = put(checkout, "env.json", JSON.stringify(keys));
    environment = await readEnvironment(file, { variables: {}, mask: createMask() });
    await copyUndoFiles(environment, file, copy);
  });

  it("leave out the signing key, and files that nothing names", () => {
    const copied = globSync("{*,.*}", { cwd: copyOf("") }).sort();
    assert.deepEqual(copied, ["env.json", "flag", "kubeconfig", "lib.sh", "mend.sh"]);
  });

  it("aren't used while the originals exist, and never for what the fault itself has removed", () => {
    rmSync(join(checkout, "flag"));
    assert.equal(withCopiedFiles(environment, copy).commands!["cut"], environment.commands!["cut"]);
  });

  it("stand in for a checkout that is gone", () => {
    rmSync(checkout, { recursive: true });
    const { kubernetes, commands } = withCopiedFiles(environment, copy);
    assert.deepEqual([kubernetes!.kubeconfig, commands!["cut"]!.folder], [copyOf("kubeconfig"), copyOf("")]);
  });

  it("stand in for a checkout that is emptied, but not while one of the originals is left", () => {
    const folder = (): string | undefined => withCopiedFiles(environment, copy).commands!["cut"]!.folder;
    for (const name of ["env.json", "flag", "mend.sh", "kubeconfig"]) rmSync(join(checkout, name));
    assert.equal(folder(), checkout);
    rmSync(join(checkout, "lib.sh"));
    assert.equal(folder(), copyOf(""));
  });

  it("leave an undo that names no data file in its emptied folder, where what it removes may be left", async () => {
    const keys = { name: "staging", commands: { cut: { run: ["touch", ".down"], undo: ["sh", "mend.sh", ".down"] } } };
    const file = put(checkout, "env.json", JSON.stringify(keys));
    const withoutData = await readEnvironment(file, { variables: {}, mask: createMask() });
    for (const name of globSync(join(checkout, "*"))) rmSync(name);
    assert.equal(withCopiedFiles(withoutData, copy).commands!["cut"]!.folder, checkout);
  });

  it("don't count as a changed undo command, unlike other arguments", () => {
    const isSameCommand = (now: string, undo: string): boolean =>
      isRecordedUndo({ undo }, { run: ["true"], undo: now.split(" "), timeout: 1 }, [], sampleEnvironment());
    assert.ok(isSameCommand("/a/mend.sh m1", "'/my builds/mend.sh' m1"));
    assert.ok(isSameCommand("sh bin/mend.sh", "sh /copy/bin/mend.sh"));
    assert.ok(!isSameCommand("/a/mend.sh", "/a/other.sh"));
    assert.ok(!isSameCommand("curl http://a/on", "curl http://b/on"));
  });
});
