import assert from "node:assert/strict";
import type { Forecast } from "../../runner/forecast/index.ts";
import { members, newUser, password, useKafka } from "./platform/index.ts";

describe("the forecast of Kafka", () => {
  const kafka = useKafka();
  async function forecast(environment = {}) {
    const { stdout } = await newUser(kafka, environment, { KAFKA_PASSWORD: password }).start(
      "forecast",
      "--json",
      "--env",
      "environments/default.yaml",
    ).ended;
    const { services, risks } = JSON.parse(stdout) as Forecast;
    return { risks, row: (id: string) => services.find((one) => one.id === id)! };
  }

  it("says that two machines stop a topic that needs one replica, as they take the quorum along", async () => {
    await kafka.createTopic("drills.events", "1:2:3", { "min.insync.replicas": 1 });
    const { row } = await forecast();
    assert.deepEqual([row("quorum/controllers").at, row("quorum/controllers").needs], [members, 2]);
    assert.deepEqual(new Set(row("topic/drills.events").smallest.map(({ things }) => things.length)), new Set([2]));
    await Promise.all([
      kafka.sh("m2", "systemctl kill --signal STOP kafka"),
      kafka.sh("m3", "systemctl kill --signal STOP kafka"),
    ]);
    const write = "echo one | kcat -b 10.89.0.11 -P -t drills.events -X acks=all -X message.timeout.ms=20000";
    await assert.rejects(kafka.sh("laptop", write), /timed out/i);
  });

  it("shows a topic with an offline partition as down, and forecasts the others", async () => {
    await kafka.createTopic("drills.single", "1,2,3", { "min.insync.replicas": 1 });
    await kafka.createTopic("drills.events");
    await kafka.sh("m3", "systemctl stop kafka");
    const { row, risks } = await forecast();
    assert.equal(
      risks.find(({ id }) => id === "down topic/drills.single")?.says,
      "topic drills.single is down: a partition has no leader",
    );
    assert.deepEqual(row("topic/drills.events").at, ["m1", "m2"]);
  });

  it("says which ACL hides the controllers, and a topic's minimum", async () => {
    await kafka.createTopic("drills.events");
    const login = await kafka.createLogin("viewer", "--operation Describe --topic drills.events");
    const { row } = await forecast({ events: { kafka: login } });
    assert.match(row("quorum/controllers").unknown!, /Describe on the cluster/);
    assert.match(row("topic/drills.events").unknown!, /DescribeConfigs/);
  });
});
