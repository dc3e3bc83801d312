import assert from "node:assert/strict";
import { checkKindNames } from "../../scripts/kind-names.ts";

describe("the check for names of kinds", () => {
  const kinds = ["runner/faults/kubernetes/pod-kill/pod-kill.ts", "runner/probes/services/http/http.ts"].map(
    (path) => ({
      path,
      source: "",
    }),
  );
  const generic = "runner/judging/effect.ts";

  for (const [what, path, source, isReported] of [
    ["a list of kinds", generic, 'const kills = ["pod-kill"];', true],
    ["a table by kind", "reports/words/faults.ts", '  "pod-kill": "killed",', true],
    ["a comparison", generic, 'if (probe.kind === "http") return;', true],
    ["a search in a list", generic, '["http"].includes(probe.kind)', true],
    ["a prefix", generic, 'kind.startsWith("pod-")', true],
    ["a comparison beside a default drill", "cli/during/scenario.ts", 'kind === "http"', true],
    ["a default drill", "cli/during/scenario.ts", '{ kind: "http" }', false],
    ["an importer", "cli/import/litmus.ts", '{ kind: "pod-kill" }', false],
    ["the same word for something else", generic, 'scheme === "http"', false],
    ["a comment", generic, '// Such as "pod-kill".', false],
    ["an explained exception", generic, '// Not a kind: an action of Chaos Mesh.\nact("pod-kill");', false],
  ] as const)
    it(`${isReported ? "reports" : "allows"} ${what}`, () => {
      const found = checkKindNames([...kinds, { path, source }]).map(({ file, line }) => `${file}:${line}`);
      assert.deepEqual(found, isReported ? [`${path}:1`] : []);
    });
});
