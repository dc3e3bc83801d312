import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Coverage, SurveyResult } from "../../runner/campaigns/index.ts";
import { put, tempFolder, textAt } from "../scratch.ts";
import { createNamespace, newUser, useCluster } from "./cluster/index.ts";

/** A sound service, one with a single replica, and a user who has run `init` and opted both in. */
async function setUp() {
  const shop = await createNamespace("survey-command");
  await Promise.all([shop.deploy("cart"), shop.deploy("reviews", { replicas: 1 })]);
  const user = newUser({ kubeconfig: await shop.admin() });
  const { stdout } = await user.expectExit(0, "init", "--namespace", shop.name);
  assert.match(stdout, /^then +firedrill run pod-kill .*\nsurvey +firedrill survey --plan/m);
  await shop.kubectl("label", "deployments", "--all", "drills=allowed");
  const survey = async (code: number, ...args: string[]) =>
    JSON.parse((await user.expectExit(code, "survey", "--yes", "--json", ...args)).stdout) as SurveyResult;
  return { shop, user, survey };
}

const statesOf = ({ cells }: SurveyResult) => cells.map(({ id, state }) => `${id} ${state}`);

describe("firedrill survey, with the admin role in one namespace", () => {
  useCluster();

  it("touches nothing until it is confirmed, and then spares the service that would go down", async () => {
    const { shop, user, survey } = await setUp();
    const pods = (...args: string[]) => shop.kubectl("get", "pods", "--output=name", ...args);
    const [before, onlyPod] = [await pods(), await pods("--selector=app=reviews")];
    await user.expectExit(0, "survey", "--save", "gates/shop.yaml");
    assert.match(textAt(user.folder, "gates/shop.yaml"), /^# +reviews\/evicted: /m);
    await user.expectExit(0, "validate", "gates/shop.yaml");
    assert.match((await user.expectExit(2, "survey")).stderr, /needs a confirmation/);
    assert.equal(await pods(), before);

    const result = await survey(1, "--only", "evicted", "--junit", "junit.xml");
    assert.deepEqual(statesOf(result), ["cart/evicted held", "reviews/evicted forecast-down"]);
    const [cart, reviews] = result.cells;
    assert.ok(cart!.requests!.sent > 0);
    assert.ok(existsSync(join(user.folder, "runs", result.survey, cart!.run!, "report.html")));
    assert.equal(reviews!.causes[0]?.code, "one-replica");
    assert.equal(await pods("--selector=app=reviews"), onlyPod);
    assert.match(textAt(user.folder, "junit.xml"), /<failure/);
    assert.match((await user.expectExit(0, "history")).stdout, /survey .*A weakness was found/);
    assert.match((await user.expectExit(1, "report", result.survey)).stdout, /^reviews /m);
    assert.match((await user.expectExit(0, "history", "--coverage")).stdout, /^cart +✓ (now|\d+ min)( +– never){4}$/m);
  });

  it("shows a colleague what is proven, and that a deployment outdates it but a rolling restart doesn't", async () => {
    const { shop, user, survey } = await setUp();
    const colleague = newUser({ kubeconfig: await shop.admin() });
    const file = "environments/default.yaml";
    const shared = `${textAt(user.folder, file)}\nstore: ${tempFolder()}\n`;
    for (const { folder } of [user, colleague]) put(folder, file, shared);
    const proven = async (): Promise<string[]> => {
      const { services } = JSON.parse(
        (await colleague.expectExit(0, "history", "--coverage", "--json")).stdout,
      ) as Coverage;
      assert.deepEqual(
        services.map(({ id }) => id),
        ["cart", "reviews"],
      );
      return services.flatMap(({ cells }) =>
        cells.flatMap(({ failure, last }) => (last ? `${failure} ${last.verdict} ${last.since.state}` : [])),
      );
    };
    const result = await survey(0, "--only", "cart/evicted", "--only", "cart/rollout");
    assert.deepEqual(await proven(), ["evicted held unchanged", "rollout held unchanged"]);
    await colleague.expectExit(0, "report", result.survey);
    await shop.kubectl("set", "env", "deployment/cart", "VERSION=2");
    assert.deepEqual(await proven(), ["evicted held changed", "rollout held changed"]);
  });

  it("continues after SIGKILL, and keeps only the results of the service that hasn't changed", async () => {
    const { shop, user, survey } = await setUp();
    const killed = user.start("survey", "--only", "rollout", "--only", "cart/pod-killed", "--yes");
    await killed.says(/^2\/3 /m);
    killed.child.kill("SIGKILL");
    await killed.ended;
    await shop.kubectl("set", "env", "deployment/reviews", "VERSION=2");
    await shop.rolledOut("reviews");

    const result = await survey(0, "--resume", "--lock-timeout", "2m");
    const first = JSON.parse(textAt(user.folder, "runs", result.resumedFrom!, "survey.json")) as SurveyResult;
    assert.deepEqual([first.unfinished, first.exitCode], [true, 4]);
    const kept = result.cells.filter(({ run }) => run && first.cells.some((one) => one.run === run));
    assert.deepEqual(statesOf({ ...result, cells: kept }), ["cart/rollout held"]);
  });

  it("saves a suite of which the printed gate runs only what a change concerns", async () => {
    const { shop, user } = await setUp();
    const saved = await user.expectExit(0, "survey", "--only", "rollout", "--save", "shop.yaml");
    const manifest = await shop.kubectl("get", "deployment/cart", "--output=yaml");
    const withReplicas = (count: number) =>
      put(user.folder, "cart.yaml", manifest.replace(/^  replicas: \d+/m, `  replicas: ${count}`));
    await user.expectExit(1, "forecast", "--change", withReplicas(1), "--fail-on", "worse");
    await shop.kubectl("apply", "--filename", withReplicas(3));
    await shop.rolledOut("cart");
    const gate = [.../firedrill (gate .*)/.exec(saved.stdout)![1]!.split(" "), "--yes"];
    const { stdout, stderr } = await user.expectExit(0, ...gate, "--change", "cart.yaml");
    assert.match(stdout + stderr, /--change selects 1 of 2 drills/);
    const generation = (name: string) =>
      shop.kubectl("get", "deployment", name, "--output=jsonpath={.metadata.generation}");
    assert.equal(await generation("reviews"), "1");
    assert.match(await shop.kubectl("get", "deployment/cart", "--output=yaml"), /restartedAt/);
  });
});
