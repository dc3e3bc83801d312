import assert from "node:assert/strict";
import { main } from "./firedrill.ts";
import { loadedFiles } from "./loaded-files.ts";

const loadedBy = (...args: readonly string[]): string[] => loadedFiles(main, args);

const loaded = (files: readonly string[], pattern: RegExp): string[] =>
  files.flatMap((url) => pattern.exec(url)?.[1] ?? []);

describe("a command that reaches no platform loads neither its libraries nor the lab:", () => {
  for (const words of ["explain pod-kill", "explain etcd-write", "list drills", "list probes", "validate pod-kill"])
    it(words, () => {
      const heavy = /(\/lab\/.+\.ts$|undici|@kubernetes|aws-sdk|node_modules\/etcd3)/;
      assert.deepEqual(loaded(loadedBy(...words.split(" ")), heavy), []);
    });
});

describe("the help", () => {
  for (const words of ["--help", "run --help"])
    it(`loads neither the engine nor its libraries: ${words}`, () => {
      const engine = /\/((?:runner|reports|lab)\/.+\.ts$|node_modules\/(?:zod|yaml)\/)/;
      assert.deepEqual(loaded(loadedBy(...words.split(" ")), engine), []);
    });
});
