import assert from "node:assert/strict";
import { z } from "zod";
import { loadScenario, ScenarioError, type Vocabulary } from "../../scenarios/load.ts";
import { goodDrill, vocabulary as known } from "./vocabulary.ts";

const vocabulary: Vocabulary = {
  ...known,
  faults: { ...known.faults, shift: { responds: true, schema: z.strictObject({}), selects: ["names", "zone"] } },
};
const options = { file: "d.yaml", vocabulary };

function withResponse(line: string, drill = goodDrill): string {
  return drill.replace("slos:", `respond:\n  - ${line}\nslos:`);
}

function problemsOf(text: string): string[] {
  try {
    loadScenario(text, options);
    return [];
  } catch (error) {
    assert.ok(error instanceof ScenarioError);
    return error.problems.map((problem) => problem.text);
  }
}

describe("a drill's response", () => {
  const good = withResponse("{ id: away, kind: shift, after: zone, at: 5s, select: { names: [edge], zone: $zone } }");

  it("is in the zone that the fault draws", () => {
    const drill = loadScenario(good, options);
    assert.deepEqual(drill.respond, [
      { id: "away", kind: "shift", after: "zone", at: 5_000, select: { names: ["edge"], zone: { any: "zone" } } },
    ]);
    assert.equal(loadScenario(goodDrill, options).respond, undefined, "a drill without any stays as it was");
  });

  const wrong: readonly (readonly [what: string, text: string, problem: string])[] = [
    [
      "responds to no fault",
      withResponse("{ id: away, kind: shift, after: zon, select: { zone: a } }"),
      'respond[0].after is "zon"; did you mean zone?',
    ],
    [
      "responds to nothing",
      withResponse("{ id: away, kind: shift, select: { zone: a } }"),
      "respond[0].after is missing; give a name of lower-case letters, digits and dashes that starts with a letter",
    ],
    [
      "draws a zone of its own",
      withResponse("{ id: away, kind: shift, after: zone, select: { zone: any } }"),
      "respond[0].select.zone is any, and no fault draws that zone; use the same parameter as the fault, such as $zone",
    ],
    [
      "has the name of a fault",
      withResponse("{ id: zone, kind: shift, after: zone, select: { zone: a } }"),
      'respond[0].id is "zone", the same as faults[0].id; give another',
    ],
    [
      "breaks something",
      withResponse("{ id: away, kind: instance-terminate, after: zone }"),
      'respond[0].kind is "instance-terminate"; it breaks something: put it under faults',
    ],
    [
      "responds under faults",
      goodDrill.replace("id: extra, kind: instance-terminate", "id: extra, kind: shift"),
      'faults[1].kind is "shift"; it breaks nothing: put it under respond',
    ],
    [
      "is of no kind",
      withResponse("{ id: away, kind: shif, after: zone }"),
      'respond[0].kind is "shif"; did you mean shift?',
    ],
    [
      "comes when all is over",
      withResponse(
        "{ id: away, kind: shift, after: zone, at: 30s, select: { zone: a } }",
        goodDrill.replace("id: zone,", "id: zone, for: 30s,"),
      ),
      "respond[0].at is 30s, and fault zone is undone after 30s; respond earlier, or let the fault last longer",
    ],
  ];
  for (const [what, text, problem] of wrong) {
    it(`is refused when it ${what}`, () => assert.deepEqual(problemsOf(text), [problem]));
  }
});
