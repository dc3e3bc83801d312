import assert from "node:assert/strict";
import { parse } from "yaml";
import { root, textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { quickCluster, type DrawnDrill } from "./life.ts";

const cluster = { ...quickCluster, hasMesh: true, hasEvents: true };
const topic = "orders.placed";
const among = { namespace: "events", owner: "statefulset/nats" };
const roleLookups = { "topic-leader": { among, broker: "leader", topic } };

describe("NATS in simulated pods", () => {
  for (const name of ["broker-pod-kill", "broker-pod-frozen"])
    it(`${name} hits a stream's leader, and waits until it is in sync`, async () => {
      const text = textAt(root, `scenarios/catalogue/${name}.yaml`).replace("drills.events", topic);
      const { verdict, targets } = await judged(parse(text) as DrawnDrill, { cluster }, undefined, { roleLookups });
      assert.equal(verdict.value, "held", verdictText(verdict));
      assert.deepEqual(
        targets.map(({ before }) => before.find(({ code }) => code === "in-sync")),
        [{ code: "in-sync", name: "NATS", brokers: ["nats-0"], unchecked: "controllers" }],
      );
    });
});
