import assert from "node:assert/strict";
import { chooseListedDrill } from "../../cli/drills/drill.ts";
import { withAskedValues } from "../../cli/gate/asked-values.ts";
import { environmentSchema, recordedDrill } from "../../runner/environment/index.ts";
import { isRecordedUndo, recordUndo } from "../../runner/faults/custom/running/recorded-undo.ts";
import { measureOf } from "../../runner/history/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { drillFingerprint } from "../../runner/planning/index.ts";
import { suiteOf } from "../../scenarios/suite.ts";
import { put, tempFolder } from "../scratch.ts";

const kinds = await loadKinds();
const text = `name: pay
title: Pay
why: To send a login.
parameters: { body: { description: the login }, url: { description: the address } }
probes: { pay: { kind: http, method: POST, url: $url, body: $body } }
baseline: { for: 1s }
faults: [{ id: f, kind: command, run: flip, for: 1s }]
slos: [{ name: back, probe: pay, longestOutage: 8s }]
recovery: { timeout: 20s, stableFor: 1s }
`;

function environmentWith(folder: string, password: string) {
  const undo = [`${folder}/start.sh`, "--password", password];
  return environmentSchema.parse({ name: "staging", commands: { flip: { run: ["true"], undo, inForce: ["true"] } } });
}

describe("a private value that has changed", () => {
  it("needs another approval and another baseline", async () => {
    const hashesOf = async (body: string, key: string): Promise<string[]> => {
      const set = [`body=${body}`, `url=http://shop/?key=${key}`];
      const { scenario } = await chooseListedDrill(put(tempFolder(), "pay.yaml", text), kinds, { set });
      return [measureOf(recordedDrill(scenario, kinds)), drillFingerprint(scenario, environmentWith("/a", "one"))];
    };
    const first = await hashesOf("one", "one");
    assert.deepEqual(await hashesOf("one", "one"), first);
    assert.equal(new Set([...first, ...(await hashesOf("two", "one")), ...(await hashesOf("one", "two"))]).size, 6);
  });

  it("is another undo, unlike the same value in another checkout", () => {
    const here = environmentWith("/here", "one");
    const today = recordUndo(here.commands!["flip"]!, [], here);
    assert.equal(today.undo, "/here/start.sh --password '***'");
    // Earlier versions recorded the real arguments.
    for (const record of [today, { undo: "/here/start.sh --password one" }])
      assert.deepEqual(
        ["one", "two"].map((password) => {
          const there = environmentWith("/there", password);
          return isRecordedUndo(record, there.commands!["flip"]!, [], there);
        }),
        [true, false],
      );
  });
});

describe("a suite", () => {
  it("can't read the other variables of a job", () => {
    const listed = { ...suiteOf(["pod-kill"]).drills[0]!, set: { path: "${env:DEPLOY_KEY}" } };
    assert.throws(
      () => withAskedValues(listed, { DEPLOY_KEY: "made-up" }),
      /may only read variables whose names start/,
    );
  });
});
