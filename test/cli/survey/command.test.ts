import assert from "node:assert/strict";
import { checkpointFile, findCheckpoint, type Checkpoint } from "../../../cli/survey/checkpoint.ts";
import { shownSet } from "../../../cli/survey/scope.ts";
import { environmentSchema, platformKey } from "../../../runner/environment/index.ts";
import { startFiredrill } from "../../e2e/firedrill.ts";
import { put, tempFolder } from "../../scratch.ts";

describe("firedrill survey --namespace, without an environment file", () => {
  it("starts no lab, and says what to type", async () => {
    const { code, stderr } = await startFiredrill(["survey", "-n", "shop"], { cwd: tempFolder() }).ended;
    assert.equal(code, 2);
    assert.match(stderr, /\n {2}firedrill init --namespace shop\n {2}firedrill survey --namespace shop --plan\n$/);
  });
});

const scope = (...namespace: string[]) => ({ namespace, only: [], set: [] });

describe("firedrill survey --resume", () => {
  const environment = environmentSchema.parse({ name: "staging", kubernetes: { kubeconfig: "none", context: "c" } });

  /** Oldest first. */
  function folderWith(...surveys: Partial<Checkpoint>[]): string {
    const out = tempFolder();
    const base = {
      platform: platformKey(environment),
      scope: scope("shop"),
      isComplete: false,
      cells: [],
      lastRunMs: {},
    };
    for (const [index, one] of surveys.entries())
      put(out, `${index}/${checkpointFile}`, JSON.stringify({ ...base, survey: String(index), ...one }));
    return out;
  }

  it("continues the last survey of this platform, or the last with the given options", async () => {
    const out = folderWith({}, { scope: scope("bank") }, { platform: "another" });
    assert.equal((await findCheckpoint(out, environment, scope())).survey, "1");
    assert.equal((await findCheckpoint(out, environment, scope("shop"))).survey, "0");
    await assert.rejects(findCheckpoint(out, environment, scope("web")), /no survey of staging with these options/);
  });

  it("needs the values of headers again, as its checkpoint doesn't have them", async () => {
    const set = ["web.path=/cart", "web.headers=host: shop.test, x-tenant: acme"];
    const out = folderWith({ scope: { ...scope("shop"), set: shownSet(set) } });
    await assert.rejects(
      findCheckpoint(out, environment, scope()),
      /repeat its options.* --set web.path=\/cart --set 'web.headers=host: shop.test, x-tenant: \*\*\*'$/,
    );
    assert.deepEqual((await findCheckpoint(out, environment, { ...scope("shop"), set })).scope.set, set);
  });

  it("never passes on the results of a complete survey, or of one before it", async () => {
    await assert.rejects(findCheckpoint(folderWith({}, { isComplete: true }), environment, scope()), /is complete/);
  });

  it("names a damaged checkpoint", async () => {
    const out = folderWith({ cells: [{ id: "a", run: "not a run", tookMs: 1 }] });
    await assert.rejects(findCheckpoint(out, environment, scope()), /checkpoint\.json is damaged/);
  });
});
