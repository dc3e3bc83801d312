import assert from "node:assert/strict";
import { join } from "node:path";
import { followPage } from "../e2e/follow-page.ts";
import { pagesOnRigs } from "../e2e/reference-examples.ts";
import { textAt } from "../scratch.ts";
import { addresses, caFile, newUser, password, runWitnessed, secureBrokers, useKafka } from "./platform/index.ts";

const topics = ["drills.events"];
const env = ["--env", "environments/default.yaml"];

describe("a new user of Kafka", () => {
  const kafka = useKafka();
  beforeEach(() => kafka.createTopic("drills.events"));
  const userWith = (login: object, KAFKA_PASSWORD = password) =>
    newUser(kafka, { events: { kafka: login, topics } }, { KAFKA_USERNAME: "drills", KAFKA_PASSWORD });

  for (const page of ["examples/kafka/README.md", pagesOnRigs.kafka, "docs/how-to/events.md"]) {
    it(`gets from init to a drill that holds, as in ${page}`, async () => {
      await followPage(page, {
        onlyWithOutput: page === pagesOnRigs.kafka,
        shell: [join(kafka.folder, "on"), "laptop", "bash"],
        programs: { ssh: `/usr/bin/ssh -F '${kafka.sshConfig}'` },
        replace: {
          "kafka-1.example.com": addresses.m1,
          "drills@": "root@",
          "run broker-kill\n": "run broker-kill --yes\n",
        },
      });
      assert.deepEqual(await kafka.unsettled(), []);
    });
  }

  it("is told by doctor and init of a wrong password or certificate", async () => {
    const login = await kafka.createLogin("drills", "--operation Describe --topic drills.events");
    const doctor = ["doctor", "broker-kill", ...env];
    assert.match((await userWith(login, "outdated").expectExit(3, ...doctor)).stdout, /missing .*password/);
    assert.match((await userWith({ ...login, tls: {} }).expectExit(3, ...doctor)).stdout, /missing .*certificate/);
    const init = ["init", "new.yaml", "--kafka", secureBrokers[0]!, "--sasl", "scram-sha-512", "--cacert", caFile];
    assert.match((await userWith(login, "outdated").expectExit(2, ...init)).stderr, /password/);
    const user = userWith(login);
    assert.match((await user.expectExit(0, ...init)).stdout, /Kafka with 3 brokers and 1 topic/);
    assert.ok(!textAt(user.home, "new.yaml").includes(password));
  });

  it("can run a drill with the ACLs that permissions prints, and is told what the optional ones add", async () => {
    const user = userWith(await kafka.createLogin("drills", "--operation Describe --topic drills.events"));
    const drill = user.drill({
      probes: { events: { kind: "events", topic: topics[0], rate: "20/s", timeout: "5s", overdueAfter: "5s" } },
      baseline: { for: "3s" },
      faults: [{ id: "freeze", kind: "process-pause", for: "3s", process: { port: 9094 }, select: { names: ["m1"] } }],
      slos: [{ name: "no event is lost", probe: "events", lossless: true }],
      recovery: { timeout: "2m", stableFor: "3s" },
    });
    const { stdout: missing } = await user.expectExit(3, "doctor", drill, ...env);
    assert.match(missing, /may not Read topic drills.events\n.*may not Write topic drills.events/);
    assert.match((await user.start("plan", drill, ...env).ended).stderr, /Write/);

    const { stdout } = await user.expectExit(0, "permissions", drill, ...env);
    const [needed, ...optional] = stdout.match(/--add .*/g)!.map((line) => `AclCommand ${line.replaceAll("'", "")}`);
    await kafka.tool(needed!);
    assert.match((await user.expectExit(0, "doctor", drill, ...env)).stdout, /warning .*Describe on the cluster/);
    const { verdict } = await runWitnessed(kafka, user, 0, drill);
    assert.deepEqual(verdict.unchecked, [{ code: "controllers", names: ["java on m1"] }]);
    for (const command of optional) await kafka.tool(command);
    assert.doesNotMatch((await user.expectExit(0, "doctor", drill, ...env)).stdout, /Describe/);
  });
});
