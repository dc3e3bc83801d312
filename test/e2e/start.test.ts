import assert from "node:assert/strict";
import { main } from "./firedrill.ts";
import { loadedFiles } from "./loaded-files.ts";

const loadedBy = (...args: readonly string[]): string[] => loadedFiles(main, args);

const loaded = (files: readonly string[], pattern: RegExp): string[] =>
  files.flatMap((url) => pattern.exec(url)?.[1] ?? []);
const kinds = /\/runner\/((?:faults|probes)\/[\w-]+)\.ts$/;
const heavy = /(\/lab\/.+\.ts$|node:https?$|undici|client-node|aws-sdk)/;

describe("a listing command loads no more than it needs:", () => {
  const needed: [args: readonly string[], kinds: readonly string[]][] = [
    [["explain", "pod-kill"], ["faults/pod-kill"]],
    [
      ["explain", "etcd-write"],
      ["faults/etcd-member-kill", "probes/etcd-write"],
    ],
    [["list", "drills"], []],
  ];
  for (const [args, expected] of needed) {
    it(args.join(" "), () => {
      const files = loadedBy(...args);
      assert.deepEqual(loaded(files, kinds).toSorted(), expected);
      assert.deepEqual(loaded(files, heavy), []);
    });
  }

  it("list probes", () => {
    const files = loadedBy("list", "probes");
    assert.deepEqual(
      loaded(files, kinds).filter((kind) => !kind.startsWith("probes/")),
      [],
    );
    assert.deepEqual(loaded(files, heavy), []);
  });
});

describe("the help", () => {
  for (const [args, declared] of [
    [["--help"], []],
    [["run", "--help"], ["run"]],
  ] as const) {
    it(`loads none of the engine, and no other command: ${args.join(" ")}`, () => {
      const files = loadedBy(...args);
      assert.deepEqual(loaded(files, /\/((?:runner|reports|lab)\/.+\.ts$|node_modules\/(?:zod|yaml)\/)/), []);
      assert.deepEqual(loaded(files, /\/cli\/(\w+)\/command\.ts$/), declared);
    });
  }
});

describe("a command that reads one drill loads no more than it needs:", () => {
  let files: string[];
  before(() => {
    files = loadedBy("validate", "pod-kill");
  });
  const loaded = (pattern: RegExp): string[] =>
    files.filter((url) => pattern.test(url)).map((url) => pattern.exec(url)![1]!);

  it("the kinds that the drill names, and no others", () => {
    assert.deepEqual(loaded(/\/runner\/(faults\/[\w-]+)\.ts$/), ["faults/pod-kill"]);
    assert.deepEqual(loaded(/\/runner\/(probes\/[\w-]+)\.ts$/).toSorted(), [
      "probes/endpoints",
      "probes/http",
      "probes/pods-gone",
      "probes/pods-ready",
      "probes/workload-available",
    ]);
  });

  it("no client, no lab, and none of Node's HTTP modules", () => {
    assert.deepEqual(loaded(/\/(lab\/.+)\.ts$/), []);
    assert.deepEqual(loaded(/(node:https?|undici|@kubernetes|aws-sdk|etcd3)/), []);
  });
});
