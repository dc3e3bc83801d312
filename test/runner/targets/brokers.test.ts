import assert from "node:assert/strict";
import { absenceInWords } from "../../../reports/words/endings.ts";
import { runsOn } from "../../../runner/platform/index.ts";
import { replicationAbsences, type Replication } from "../../../runner/targets/replication.ts";

/** Each letter is a broker. */
function cluster({ replicas = "abc", inSync = "abc", up = "abcd", voting = "abc" } = {}): Replication {
  return {
    brokers: "abcd".split("").map((name) => ({ name, id: name, hosts: [], isUp: up.includes(name) })),
    partitions: new Map([["orders 0", { topic: "orders", replicas: replicas.split(""), inSync: inSync.split("") }]]),
    ...(voting
      ? { voters: "abc".split("").map((name) => ({ name, hosts: [], inSync: voting.includes(name) })) }
      : { whyNoVoters: "timed out" }),
  };
}

describe("after a fault on a broker", () => {
  for (const [when, before, now, expected, excused] of [
    ["a replica is behind", {}, { inSync: "ab" }, "c is not in sync on orders"],
    ["a broker hangs, and is still listed as in sync", {}, { up: "ab" }, "c has not rejoined its cluster"],
    [
      "a stream no longer answers",
      { replicas: "a", inSync: "a" },
      { replicas: "", inSync: "" },
      "a is not in sync on orders",
    ],
    ["a stream has dropped a replica", {}, { replicas: "ab", inSync: "ab" }, "c is not in sync on orders"],
    ["a voter is behind", {}, { voting: "ab" }, "c has not caught up with the other controllers"],
    ["the quorum is silent", {}, { voting: "" }, "the brokers report no active controller (timed out)"],
    ["the quorum could never be read", { voting: "" }, { voting: "" }, ""],
    ["a replica was behind before", { inSync: "ab" }, { inSync: "ab" }, ""],
    ["a replica has moved to another broker", {}, { replicas: "abd", inSync: "abd" }, ""],
    ["another fault still holds a broker down", {}, { inSync: "ab", voting: "ab" }, "", ["c"]],
  ] as const)
    it(`the run ${expected ? "waits" : "goes on"} if ${when}`, () =>
      assert.equal(replicationAbsences(cluster(now), cluster(before), excused).map(absenceInWords).join(), expected));
});

describe("a broker's host", () => {
  const pod = { name: "kafka-0", namespace: "events", address: "10.0.0.5" };
  for (const [host, place, isIt] of [
    ["kafka-0.brokers.events.svc", pod, true],
    ["10.0.0.5", pod, true],
    ["kafka-0.brokers.other.svc", pod, false],
    ["kafka-0.example.com", { name: "kafka-0" }, true],
    ["kafka-0.a.example.com", { name: "kafka-0.b.example.com" }, false],
    ["10.0.0.5", { name: "10" }, false],
  ] as const)
    it(`${host} is ${isIt ? "" : "not "}${place.name}`, () =>
      assert.equal(runsOn({ name: "", hosts: [host] }, place), isIt));
});
