import assert from "node:assert/strict";
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { installRoot, librariesOf } from "../../lab/mounts.ts";
import { tempFolder, put } from "../scratch.ts";

describe("the Node that machines run", () => {
  it("brings its own libraries if it has any, and otherwise uses the system's", () => {
    const home = tempFolder();
    const node = join(home, "bin/node");
    assert.equal(librariesOf(node), "");
    mkdirSync(join(home, "lib/node_modules"), { recursive: true });
    assert.equal(librariesOf(node), "");
    put(home, "lib/libnode.so.137", "");
    assert.equal(librariesOf(node), join(home, "lib"));
  });
});

describe("the folder that machines see of an install", () => {
  const layouts: [name: string, program: string, there: string[], root: string][] = [
    ["a checkout", "/src/firedrill", ["/src/firedrill/package.json", "/src/firedrill/node_modules"], "/src/firedrill"],
    [
      "a package beside its own",
      "/app/node_modules/firedrill/dist",
      ["/app/node_modules/firedrill/package.json", "/app/node_modules", "/app/package.json"],
      "/app",
    ],
    [
      "a global package",
      "/usr/lib/node_modules/firedrill/dist",
      ["/usr/lib/node_modules/firedrill/node_modules", "/usr/lib/node_modules"],
      "/usr/lib",
    ],
    [
      "a workspace whose packages are hoisted",
      "/src/all/tools/firedrill",
      ["/src/all/tools/firedrill/package.json", "/src/all/node_modules"],
      "/src/all",
    ],
    [
      "a store of links",
      "/app/node_modules/.pnpm/firedrill@1/node_modules/firedrill/dist",
      ["/app/node_modules/.pnpm/firedrill@1/node_modules", "/app/node_modules"],
      "/app",
    ],
    [
      "packages at the very top, which is in view",
      "/node_modules/firedrill/dist",
      ["/node_modules", "/node_modules/firedrill/package.json"],
      "/node_modules/firedrill",
    ],
  ];
  for (const [name, program, there, root] of layouts) {
    it(`has the packages of ${name}`, () => {
      assert.equal(
        installRoot(program, (path) => there.includes(path)),
        root,
      );
    });
  }
});
