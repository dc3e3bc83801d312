import assert from "node:assert/strict";
import fault from "../../../../runner/faults/services/dependency-failure/dependency-failure.ts";
import { findDestination } from "../../../../runner/faults/services/dependency-failure/destination.ts";
import { restartOutcome } from "../../../../runner/faults/services/dependency-failure/restart.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import type { Raw } from "../../../raw.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { injected, underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const select = { namespace: "shop", owner: "deployment/web", pick: 1 };
const spec = { select, to: { host: "db.example.com" } };

function putService({ kubernetes }: FakeAws, address = "10.1.0.5"): void {
  const metadata = { namespace: "shop", name: "db", uid: "db", labels: { "kubernetes.io/service-name": "db" } };
  const ports = (sql: number) => [
    { name: "sql", port: sql },
    { name: "metrics", port: 9187 },
  ];
  kubernetes.put("services", { metadata, spec: { clusterIPs: ["10.96.0.5", "fd00::5"], ports: ports(5432) } });
  kubernetes.put("endpointslices", {
    metadata,
    ports: ports(6432),
    endpoints: [{ addresses: [address], hostname: "db-0" }],
  });
}

describe("dependency-failure", () => {
  it("holds if the application tried the dependency, and records how often", async () => {
    const { run, done } = await liveThrough({ fault, spec });
    assert.equal(run.verdict.value, "held", verdictText(run.verdict));
    assert.equal(done!.undone!.dependencyUse![0]!.attempts, 3);
  });

  it("is inconclusive if nothing tried it, unless the drill allows that", async () => {
    const before = (aws: FakeAws) => (aws.kubernetes.helpers.attempts = 0);
    assert.match(
      verdictText((await liveThrough({ fault, spec, before })).run.verdict),
      /^Inconclusive.*nothing has tried/s,
    );
    assert.equal(
      (await liveThrough({ fault, spec: { ...spec, requireUse: false }, before })).run.verdict.value,
      "held",
    );
  });

  it("is inconclusive if somebody removes the rules, or the Service gets a new endpoint", async () => {
    for (const meanwhile of [
      (aws: FakeAws) => aws.kubernetes.helpers.withRules.clear(),
      (aws: FakeAws) => putService(aws, "10.1.0.6"),
    ]) {
      const { run } = await liveThrough({
        fault,
        spec: { select, to: { service: "db" } },
        before: (aws) => putService(aws),
        meanwhile,
      });
      assert.match(verdictText(run.verdict), /^Inconclusive.*(rules are gone|a new address, 10.1.0.6)/s);
    }
  });

  it("is found in pods by a sweep", async () => {
    const [one] = await injected(fault, spec);
    assert.equal((await one.sweep()).undone.length, 1);
    assert.deepEqual(one.aws.state(), new FakeAws().state());
  });

  it("covers a Service's port at all its addresses, and the names of its pods", async () => {
    const aws = new FakeAws();
    putService(aws);
    const find = (service: string, port: number) => findDestination({ service, port }, "bank", { world: aws.world() });
    const { peers, names } = await find("shop/db", 5432);
    assert.deepEqual(
      peers.map(({ host, port }) => `${host} ${port}`),
      ["10.96.0.5 5432", "fd00::5 5432", "10.1.0.5 6432"],
    );
    assert.deepEqual(names, ["db.shop.svc", "db.shop", "db-0.db.shop.svc", "_sql._TCP.db.shop.svc"]);
    await assert.rejects(find("shop/db", 80), /has no port 80; it has 5432, 9187/);
    await assert.rejects(find("db", 5432), /no Service db in bank/);
  });

  it("refuses a pod in its node's network", async () => {
    const one = underTest(fault);
    for (const pod of one.kubernetes.all("pods")) pod.spec.hostNetwork = true;
    assert.match((await one.plan(spec)).objections.join(), /would hit the whole node/);
  });

  it("says what is wrong with its settings", async () => {
    const mistakes: [object, RegExp][] = [
      [{ to: {} }, /give one of service, host and cidr/],
      [{ to: { host: "https://db:5432" } }, /without a scheme or port/],
      [{ to: { cidr: "10.0.0.0/33" } }, /give an address range/],
      [{ to: { host: "10.0.0.1" }, mode: "unresolved" }, /needs a name/],
      [{ delay: "1s" }, /need mode: slow/],
      [{ select: { role: "etcd" }, to: { service: "db" } }, /to.service is for pods/],
      [{ select: { ...select, leader: true } }, /don't go with pods/],
    ];
    for (const [keys, says] of mistakes)
      await assert.rejects(async () => underTest(fault).plan({ ...spec, ...keys }), says);
  });

  it("takes only a new container for a start, and notes what a new pod would have had to redo", () => {
    const outcome = (restartCount: number, ...init: string[]) => {
      const pod: Raw = {
        spec: { containers: [{ name: "app" }], initContainers: init.map((name) => ({ name })) },
        status: { containerStatuses: [{ name: "app", restartCount, ready: true, state: { running: {} } }] },
      };
      return restartOutcome(pod, { container: "app", restartCount: 2 });
    };
    assert.deepEqual(
      [outcome(2), outcome(3, "linkerd-init"), outcome(3, "migrate"), outcome(4)],
      [
        { start: "not-restarted" },
        { start: "ready" },
        { start: "ready", keptState: true, kept: "containers" },
        { start: "crashed" },
      ],
    );
  });
});
