import assert from "node:assert/strict";
import type { JetStreamManager } from "@nats-io/jetstream";
import { Cluster } from "../../../../runner/platform/events/kafka/cluster.ts";
import type { Connections } from "../../../../runner/platform/events/kafka/connections.ts";
import { keptTopics } from "../../../../runner/platform/events/kafka/state.ts";
import { keptStreams } from "../../../../runner/platform/events/nats-state.ts";
import { simulatedClock } from "../../simulated-clock.ts";

describe("the brokers of a topic", () => {
  const peer = (name: string, change: object = {}): object => ({ name, current: true, offline: false, ...change });
  const streams: Readonly<Record<string, object>> = {
    payments: {
      config: { subjects: ["payments.>"], num_replicas: 3 },
      cluster: { leader: "n1", replicas: [peer("n0"), peer("n2", { offline: true })] },
    },
    orders: { config: { subjects: ["orders.placed"], num_replicas: 1 }, cluster: { leader: "n2" } },
    alone: { config: { subjects: ["alone.*"], num_replicas: 1 } },
  };
  const manager = {
    streams: {
      async *names() {
        yield* [...Object.keys(streams), "silent", "gone"];
      },
      async info(name: string) {
        if (name === "gone") throw new Error("stream not found");
        return streams[name] ?? Promise.reject(new Error("timeout"));
      },
    },
  } as unknown as JetStreamManager;
  const keptBy = (patterns?: readonly string[]) =>
    keptStreams({ manager, addresses: ["n1.events.svc:4222", "other:4222"], connectedTo: "n9", patterns });

  it("come from each NATS stream: its leader and its current followers", async () => {
    const { topics, brokers } = await keptBy();
    assert.deepEqual(
      topics.map(({ name, copies, needs, inSync, subject, silence }) => [
        name,
        copies,
        needs,
        inSync,
        subject ?? silence,
      ]),
      [
        ["alone", 1, 1, [["n9"]], undefined],
        ["orders", 1, 1, [["n2"]], "orders.placed"],
        ["payments", 3, 2, [["n0", "n1"]], undefined],
        ["silent", 0, 0, [], "timeout"],
      ],
    );
    assert.deepEqual(brokers.find(({ name }) => name === "n1")!.hosts, ["n1.events.svc", "n1"]);
  });

  it("are read for the streams that drills may use", async () => {
    const named = async (...patterns: string[]) =>
      (await keptBy(patterns)).topics
        .filter(({ silence }) => silence === undefined)
        .map(({ name, subject }) => [name, subject]);
    assert.deepEqual(await named("payments.made"), [["payments", "payments.made"]]);
    assert.deepEqual(await named("orders.*", "pay*"), [
      ["orders", "orders.placed"],
      ["payments", undefined],
    ]);
    assert.deepEqual(await named("elsewhere"), []);
  });

  const listed = [
    { nodeId: 1, host: "b-1.example.com", port: 9092, rack: "eu-west-1a" },
    { nodeId: 2, host: "b-2.example.com", port: 9092, rack: null },
  ];
  const partitionsOf = (leaderEpoch: number, ...sets: number[][]) =>
    sets.map((isrNodes, partitionIndex) => ({
      partitionIndex,
      leaderId: isrNodes[0],
      leaderEpoch,
      replicaNodes: [1, 2, 3],
      isrNodes,
      offlineReplicas: [],
    }));
  const metadataKey = 3;

  /** @param configs or the error code for them */
  function kafka(
    configs: readonly object[] | number,
    viewOf = (_broker: number) => partitionsOf(0, [1, 2, 3], [3, 1, 2], [2]),
  ) {
    const result = typeof configs === "number" ? { errorCode: configs } : { errorCode: 0, configs };
    const send = async ({ nodeId }: { nodeId: number }, [{ key }]: [{ key: number }]) =>
      key === metadataKey
        ? {
            brokers: listed,
            topics: ["orders", "other"].map((name) => ({ name, topicId: name, partitions: viewOf(nodeId) })),
          }
        : { results: [{ resourceName: "orders", ...result }] };
    return new Cluster({ send } as unknown as Connections, listed, simulatedClock());
  }

  it("are not taken from a Kafka broker that is out of date", async () => {
    for (const stale of [1, 2])
      for (const epoch of [0, 1]) {
        const cluster = kafka([], (id) => (id === stale ? partitionsOf(0, [1, 2, 3]) : partitionsOf(epoch, [3])));
        assert.deepEqual((await keptTopics(cluster, ["orders"])).topics[0]!.inSync, [["broker 3"]]);
      }
  });

  it("come from Kafka's distinct partitions and min.insync.replicas", async () => {
    const { topics, brokers } = await keptTopics(kafka([{ name: "min.insync.replicas", value: "1" }]), ["ord*"]);
    assert.deepEqual(topics, [
      {
        kind: "topic",
        name: "orders",
        copies: 3,
        needs: 1,
        inSync: [["broker 1", "broker 2", "broker 3"], ["broker 2"]],
        subject: "orders",
      },
    ]);
    assert.deepEqual(brokers, [
      { name: "broker 1", hosts: ["b-1.example.com"], rack: "eu-west-1a" },
      { name: "broker 2", hosts: ["b-2.example.com"] },
    ]);
    assert.equal(
      (await keptTopics(kafka([]), ["orders"])).topics[0]!.needs,
      2,
      "a majority, where there is no such setting",
    );
  });

  it("need no more replicas than they have", async () => {
    const { topics } = await keptTopics(kafka([{ name: "min.insync.replicas", value: "4" }]), ["orders"]);
    assert.equal(topics[0]!.needs, 3);
  });

  it("leave the required replicas open if that can't be read", async () => {
    assert.deepEqual((await keptTopics(kafka(29), ["orders"])).topics, [
      {
        kind: "topic",
        name: "orders",
        copies: 3,
        needs: 0,
        inSync: [],
        silence: "min.insync.replicas: Kafka's ACLs deny DescribeConfigs",
      },
    ]);
  });

  it("are an expected error if they don't answer", async () => {
    const refusing = kafka([], () => assert.fail("not authorized"));
    await assert.rejects(keptTopics(refusing, undefined), {
      name: "ExpectedError",
      message: /Kafka did not report the replicas of its topics: not authorized/,
    });
  });
});
