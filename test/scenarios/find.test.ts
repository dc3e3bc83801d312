import assert from "node:assert/strict";
import { tmpdir } from "node:os";
import { findDrill } from "../../scenarios/find.ts";
import { tempFolder, put } from "../scratch.ts";

describe("finding a drill", () => {
  it("finds a built-in drill by name", async () => {
    const { text, file, catalogueName } = await findDrill("etcd-zone-plus-one");
    assert.match(text, /^name: etcd-zone-plus-one$/m);
    assert.match(file, /scenarios\/catalogue\/etcd-zone-plus-one\.yaml$/);
    assert.equal(catalogueName, "etcd-zone-plus-one");
  });

  it("recognizes a built-in drill by its path, too", async () => {
    const { file } = await findDrill("etcd-member-loss");
    assert.equal((await findDrill(file)).catalogueName, "etcd-member-loss");
  });

  it("finds the user's own file, whatever its name", async () => {
    const folder = tempFolder();
    const path = put(folder, "etcd-member-loss.yaml", "name: mine\n");
    assert.deepEqual(await findDrill(path), {
      file: path,
      text: "name: mine\n",
      bytes: Buffer.from("name: mine\n"),
      catalogueName: undefined,
    });
  });

  it("lists the available drills for an unknown name", async () => {
    await assert.rejects(findDrill("etcd-zone-plus-two"), {
      name: "ScenarioError",
      message: `there is no drill or file "etcd-zone-plus-two"; did you mean etcd-zone-plus-one?`,
    });
    await assert.rejects(findDrill("./drills/nothing.yaml"), {
      name: "ScenarioError",
      message: `there is no drill or file "./drills/nothing.yaml"; give a path, or a name that firedrill list drills shows`,
    });
  });

  it("says why a file can't be read", async () => {
    await assert.rejects(findDrill(tmpdir()), {
      name: "ScenarioError",
      message: /^the drill \/.* is a folder; give a file$/,
    });
    await assert.rejects(findDrill("a\0b"), { name: "ScenarioError", message: /can't be read: .*null bytes/ });
  });
});
