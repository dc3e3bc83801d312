import assert from "node:assert/strict";
import { forecast, readPlatform, snapshotSchema, type Forecast } from "../../../runner/forecast/index.ts";
import { refused } from "../fake-kubernetes-api.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { RawCluster } from "./raw-cluster.ts";

const zones = ["a", "a", "b", "b"];
const clock = simulatedClock();

async function forecastOf(cluster: RawCluster): Promise<Forecast> {
  return forecast(await clock.until(readPlatform(cluster.world(), clock)));
}

const serviceIn = ({ services }: Forecast, name: string): Forecast["services"][number] =>
  services.find((one) => one.name === `shop/${name}`)!;

describe("a forecast from the Kubernetes API", () => {
  it("names what one machine or zone takes down, where it moves, and the drill that shows it", async () => {
    const cluster = new RawCluster(clock, zones);
    cluster.run({ name: "web", on: ["node-1", "node-3", "node-4"] });
    cluster.run({ name: "reports", on: ["node-2"] });
    cluster.run({ name: "search", on: ["node-1", "node-2"] });
    cluster.run({ name: "ledger", on: ["node-3"], diskIn: "b" });
    const made = await forecastOf(cluster);
    assert.deepEqual(made.zones, ["a", "b"]);
    assert.deepEqual(
      serviceIn(made, "web").zones.map(({ state, left }) => [state, left]),
      [
        ["weaker", 2],
        ["weaker", 1],
      ],
    );
    assert.deepEqual(serviceIn(made, "reports").worst, {
      things: [{ kind: "node", name: "node-2" }],
      state: "down",
      left: 0,
      back: "elsewhere",
      afterMs: 345_000,
    });
    assert.deepEqual(
      serviceIn(made, "search").zones.map(({ state }) => state),
      ["down", "fine"],
    );
    // Its disk is in zone b: node-4 can take over, unless the zone is lost.
    assert.equal(serviceIn(made, "ledger").worst!.back, "elsewhere");
    assert.equal(serviceIn(made, "ledger").zones[1]!.back, "unknown");
    assert.deepEqual(
      made.risks.filter(({ takesDown }) => takesDown).map(({ id }) => id),
      ["one-machine shop/deployment/ledger", "one-machine shop/deployment/reports", "one-zone shop/deployment/search"],
    );
    assert.deepEqual(made.risks.at(2)!.proof, {
      drill: "pod-kill-zone",
      set: { namespace: "shop", workload: "deployment/search", service: "search", zone: "a" },
      slo: "the service always has an address",
    });
  });

  it("reports the rest if a permission is missing, and never calls unread data fine", async () => {
    for (const resource of [
      "pods",
      "nodes",
      "deployments",
      "services",
      "endpointslices",
      "poddisruptionbudgets",
      "persistentvolumes",
    ]) {
      const cluster = new RawCluster(clock, zones);
      cluster.run({ name: "web", on: ["node-1", "node-3"] });
      cluster.denied.add(resource);
      const made = await forecastOf(cluster);
      assert.match(Object.values(made.unread).join(), new RegExp(`list ${resource} is not allowed`));
      const web = serviceIn(made, "web");
      const cells = [...web.zones, ...(web.worst ? [web.worst] : [])];
      if (resource === "pods") assert.ok(web.unknown !== undefined && cells.every(({ state }) => state === "unknown"));
      else
        assert.ok(
          cells.every(({ state }) => state === "weaker" || (resource === "nodes" && state === "unknown")),
          `${resource}: ${JSON.stringify(cells)}`,
        );
    }
  });

  it("fails if nothing could be read", async () => {
    const cluster = new RawCluster(clock, []);
    cluster.api.down = new (await import("../../../runner/core/errors.ts")).ExpectedError(
      "https://api cannot be reached",
      4,
    );
    await assert.rejects(forecastOf(cluster), /nothing in staging could be read: https:\/\/api cannot be reached/);
  });

  it("retries when the API server doesn't answer", async () => {
    const cluster = new RawCluster(clock, zones);
    cluster.run({ name: "web", on: ["node-1", "node-3"] });
    cluster.api.down = refused();
    clock.schedule(clock.now() + 500, () => (cluster.api.down = undefined));
    assert.deepEqual((await forecastOf(cluster)).unread, {});
  });

  it("rereads a cluster that changed meanwhile", async () => {
    const cluster = new RawCluster(clock, zones);
    cluster.run({ name: "web", on: ["node-1", "node-9"] });
    clock.schedule(clock.now() + 500, () => cluster.node("node-9", "c"));
    const made = await forecastOf(cluster);
    assert.deepEqual([made.unread, made.zones], [{}, ["a", "b", "c"]]);
  });

  it("is the same from a saved file", async () => {
    const cluster = new RawCluster(clock, zones);
    cluster.run({ name: "web", on: ["node-1", "node-3"], spec: { nodeSelector: { "kubernetes.io/os": "linux" } } });
    const snapshot = await clock.until(readPlatform(cluster.world(), clock));
    assert.deepEqual(forecast(snapshotSchema.parse(JSON.parse(JSON.stringify(snapshot)))), forecast(snapshot));
  });
});
