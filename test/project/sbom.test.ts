import assert from "node:assert/strict";
import { cpSync, mkdirSync } from "node:fs";
import { hostname, userInfo } from "node:os";
import { join } from "node:path";
import { softwareBill } from "../../scripts/build/sbom.ts";
import { root, tempFolder, textAt } from "../scratch.ts";

const installed = "node_modules/.package-lock.json";
const { packages } = JSON.parse(textAt(root, installed)) as {
  packages: Record<string, { version: string; integrity: string }>;
};

interface Bom {
  readonly bomFormat: string;
  readonly metadata: { readonly component: { readonly name: string; readonly purl: string } };
  readonly components: readonly {
    readonly purl: string;
    readonly hashes: readonly { readonly alg: string; readonly content: string }[];
  }[];
  readonly dependencies: readonly { readonly ref: string; readonly dependsOn: readonly string[] }[];
}

describe("the software bill of materials", () => {
  const parts = ["node_modules/@aws-sdk/client-sts", "node_modules/@smithy/core", "node_modules/zod"];
  const text = softwareBill(root, parts);
  const named = (path: string): string => `${path.slice("node_modules/".length)}@${packages[path]!.version}`;

  it("names every bundled package, with version and checksum", () => {
    const bom = JSON.parse(text) as Bom;
    assert.equal(bom.bomFormat, "CycloneDX");
    assert.equal(bom.metadata.component.name, "firedrill");
    assert.deepEqual(
      bom.components.map(({ purl }) => purl),
      parts.map((path) => `pkg:npm/${named(path).replace("@aws", "%40aws").replace("@smithy", "%40smithy")}`),
    );
    for (const [index, { hashes }] of bom.components.entries()) {
      assert.equal(
        `sha512-${Buffer.from(hashes[0]!.content, "hex").toString("base64")}`,
        packages[parts[index]!]!.integrity,
      );
    }
  });

  it("lists what depends on what", () => {
    const { dependencies } = JSON.parse(text) as Bom;
    const [sts, core, zod] = parts.map(named);
    assert.deepEqual(dependencies.map(({ ref, dependsOn }) => [ref, dependsOn]).slice(1), [
      [sts, [core]],
      [core, []],
      [zod, []],
    ]);
    assert.deepEqual(dependencies[0]!.dependsOn, [sts, core, zod]);
  });

  it("is reproducible, and reveals nothing about the machine", () => {
    const folder = tempFolder();
    mkdirSync(join(folder, "node_modules"));
    for (const file of ["package.json", "bundled/package.json", installed])
      cpSync(join(root, file), join(folder, file));
    assert.equal(softwareBill(folder, parts), text);
    for (const own of [root, hostname(), `/${userInfo().username}/`, "registry", "timestamp"])
      assert.ok(!text.includes(own), own);
    assert.deepEqual([...new Set(text.match(/https?:\/\/[^/"]+/g))], ["http://cyclonedx.org"]);
  });
});
