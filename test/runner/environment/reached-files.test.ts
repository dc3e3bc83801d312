import assert from "node:assert/strict";
import { programsOf } from "../../../cli/trust/programs.ts";
import { createMask } from "../../../runner/core/index.ts";
import { compareStamps, readEnvironment, stampSharedInputs } from "../../../runner/environment/index.ts";
import { put, tempFolder } from "../../scratch.ts";

describe("the files that a command reaches", () => {
  for (const [how, runOf] of Object.entries({
    "by its absolute path": (script: string) => [script],
    "behind sh -c": (script: string) => ["sh", "-c", `${script} now`],
    "by another script": () => ["./stop.sh"],
  }))
    it(`needs new consent after an edit to a script that is called ${how}`, async () => {
      const [folder, elsewhere] = [tempFolder(), tempFolder()];
      const script = put(elsewhere, "power.sh", "echo off");
      put(folder, "stop.sh", `sh ${script}`);
      const file = put(folder, "env.json", JSON.stringify({ name: "a", commands: { one: { run: runOf(script) } } }));
      const agreed = async () => programsOf(await readEnvironment(file, { variables: {}, mask: createMask() }));
      const before = await agreed();
      assert.deepEqual(await agreed(), before);
      put(elsewhere, "power.sh", "echo destroy");
      assert.notDeepEqual(await agreed(), before);
    });

  for (const [name, written, padding] of [
    ["target.env", "target.env", 0],
    ["staging.env", "$STAGE.env", 0],
    ["hosts.json", "hosts.json", 2 * 1024 * 1024],
  ] as const)
    it(`notices an edit by hand to ${written}, but not to a file that the fault itself writes`, () => {
      const folder = tempFolder();
      put(folder, "power.sh", `host=$(cat ${written}); echo $1 > state`);
      const path = put(folder, name, "db-1".padEnd(padding));
      put(folder, "state", "on");
      const calling = (word: string) => ({ words: ["sh", "power.sh", word], folder });
      const stamps = stampSharedInputs(calling("off"), [calling("on")], undefined);
      put(folder, "state", "off");
      const { same } = compareStamps(stamps);
      assert.deepEqual(compareStamps(same).edited, []);
      put(folder, name, "db-22".padEnd(padding + 1));
      assert.deepEqual(compareStamps(same).edited, [path]);
    });
});
