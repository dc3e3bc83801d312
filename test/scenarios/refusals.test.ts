import assert from "node:assert/strict";
import { kindOf } from "../../cli/drills/file-kind.ts";
import { convert } from "../../cli/import/import.ts";
import { createMask } from "../../runner/core/index.ts";
import { parseEnvironment } from "../../runner/environment/index.ts";
import { parseDocument } from "../../runner/forecast/change/manifests/parse.ts";
import { planIn } from "../../runner/forecast/change/recognize.ts";
import { parseBaseline } from "../../runner/history/index.ts";
import { loadGameday } from "../../scenarios/gameday.ts";
import { loadScenario, ScenarioError } from "../../scenarios/load.ts";
import { loadSuite } from "../../scenarios/suite.ts";
import { vocabulary } from "../cli/import/imported.ts";

type Reader = (text: string) => unknown;

const readEnvironment = (text: string): ReturnType<typeof parseEnvironment> =>
  parseEnvironment(text, "f", { variables: {}, mask: createMask() });

const yamlReaders = {
  "the drill": (text) => loadScenario(text, { file: "f", vocabulary }),
  "the environment": readEnvironment,
  "the suite": (text) => loadSuite(text, "f"),
  "the game day": (text) => loadGameday(text, "f"),
  "the manifest": (text) => parseDocument("f", { text, linesBefore: 0 }),
  "the experiment": (text) => convert(text, "f"),
} satisfies Record<string, Reader>;

const jsonReaders = {
  "the baseline": (text) => parseBaseline(text, "f"),
  "the Terraform plan": (text) => planIn("f", Buffer.from(text)),
} satisfies Record<string, Reader>;

/** What the command line prints about a file. */
async function refusal(read: Reader, text: string): Promise<string> {
  try {
    await read(text);
  } catch (error) {
    assert.equal((error as ScenarioError).exitCode, 2);
    return error instanceof ScenarioError ? error.explanation : (error as Error).message;
  }
  return assert.fail("the file was accepted");
}

describe("a refused file", () => {
  for (const [what, read] of Object.entries<Reader>(yamlReaders))
    it(`is called ${what}, with the line and the cause of its YAML mistake`, async () => {
      for (const [text, line, cause] of [
        ["```yaml\nname: a\n```\n", 1, "``` is a Markdown fence"],
        ["name:\u00a0a\nkind: b\n", 1, "there is a no-break space"],
        ["name: a\nspec:\n\tb: 1\n", 3, "there is a tab"],
        ["name: a\n<<<<<<< HEAD\nb: 1\n=======\nb: 2\n>>>>>>> main\n", 2, "this line marks a merge conflict"],
        ["name: a\nnote: one: two\n", 2, 'a value has ": " in it'],
      ] as const)
        assert.match(await refusal(read, text), new RegExp(`^f:${line}:\\d* ${what} is not valid YAML: ${cause}`));
      assert.match(await refusal(read, `a: ${"[".repeat(5_000)}${"]".repeat(5_000)}`), /nested too deeply/);
    });

  for (const [what, read] of Object.entries<Reader>(jsonReaders))
    it(`is called ${what}, with the line and the cause of its JSON mistake`, async () => {
      for (const [rest, cause] of [
        ['"a": [1', "it is cut off"],
        ['"a": "sec', "it is cut off"],
        ['"a": 1,\n}', "there is a comma after the last item"],
        ['"a": 1 "b": 2}', "a comma or colon is missing"],
        ["“a”: 1}", "“ is not a JSON quote"],
        ['"a":\u00a01}', "there is a no-break space"],
        ['// a\n"a": 1}', "it has a comment"],
        ["<<<<<<< HEAD\n}", "it has an unresolved merge conflict"],
        ['"a": 1} done', "more follows after its end"],
      ])
        assert.match(
          await refusal(read, `{"format_version": "1.2",\n${rest}`),
          new RegExp(`^f:2:\\d* ${what} is not valid JSON: ${cause}`),
        );
    });

  it("is named with its kind if only its settings are wrong", async () => {
    assert.match(await refusal(readEnvironment, "name: a\nlimit: 1\n"), /\nthe environment f was not loaded$/);
  });

  it("is called by its name if it is another kind of file", async () => {
    for (const [read, text, says] of [
      [yamlReaders["the drill"], "apiVersion: litmuschaos.io/v1alpha1\nkind: ChaosEngine\n", /with firedrill import$/],
      [yamlReaders["the drill"], "name: a\naws: { region: b }\n", /this is an environment file; give it with --env$/],
      [yamlReaders["the drill"], "apiVersion: v1\nkind: Service\n---\nkind: Pod\n", /this is a Kubernetes manifest/],
      [readEnvironment, "apiVersion: v1\nkind: Config\n", /this is a kubeconfig/],
      [yamlReaders["the manifest"], "why: a\nfaults: []\n", /this is a drill/],
      [jsonReaders["the baseline"], "name: a\ndrills: [b]\n", /this is a suite or a game day/],
    ] as const)
      assert.match(await refusal(read, text), says);
  });

  it("keeps its kind if it can't be parsed", async () => {
    assert.equal(await kindOf("```\nname: a\ndrills:\n\t- b\n"), "suite");
    assert.equal(await kindOf("name: a\nschedule:\n\t- b\n"), "game day");
  });
});

describe("a label in typographic quotes", () => {
  const withPolicy = (policy: string): string => `name: a\nkubernetes: { kubeconfig: k, context: c }\n${policy}\n`;

  it("is read without them if they stand for YAML's quotes", async () => {
    const { optIn } = await readEnvironment(withPolicy("optIn: { labels: { “chaos”: “true” } }"));
    assert.deepEqual(optIn, { labels: { chaos: "true" } });
  });

  it("is refused if they would be part of it", async () => {
    const policy = 'optIn: { labels: { chaos: "“true”" } }';
    assert.match(await refusal(readEnvironment, withPolicy(policy)), /no label can have “ in it/);
  });
});
