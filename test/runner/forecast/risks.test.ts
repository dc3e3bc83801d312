import assert from "node:assert/strict";
import { forecast, type Snapshot } from "../../../runner/forecast/index.ts";
import { catalogue } from "../../../scenarios/find.ts";
import { forecastWith, soundPlatform, zones } from "./sound-platform.ts";

/** A change to a sound platform, the expected risks, and part of the first one's evidence. */
const weaknesses: Readonly<
  Record<string, readonly [change: (snapshot: Snapshot) => void, ids: readonly string[], seen: string]>
> = {
  "three of five members in a zone": [
    ({ machines }) => (machines[3]!.zone = machines[4]!.zone = zones[0]),
    [`etcd-one-zone ${zones[0]}`],
    "3 of 5",
  ],
  "a member that is silent": [
    ({ etcd }) => Object.assign(etcd!.members[0]!, { healthy: false, silence: "no answer" }),
    [`etcd-one-zone ${zones[1]}`, "etcd-member-down"],
    "no answer",
  ],
  "a majority that is silent": [
    ({ etcd }) => etcd!.members.slice(0, 3).forEach((member) => (member.healthy = false)),
    ["etcd-down"],
    "does not follow",
  ],
  "an alarm of etcd": [({ etcd }) => etcd!.members[0]!.alarms.push("NOSPACE"), ["etcd-alarm"], "NOSPACE"],
  "a database near its quota": [
    ({ etcd }) => (etcd!.members[2]!.dbSizeBytes = 1.8 * 1024 ** 3),
    ["etcd-space"],
    "1.80 GiB",
  ],
  "a database near a small quota that its member reports": [
    ({ etcd }) => Object.assign(etcd!.members[2]!, { dbSizeBytes: 0.9 * 1024 ** 3, quotaBytes: 1024 ** 3 }),
    ["etcd-space"],
    "0.90 GiB of 1.00 GiB",
  ],
  "members of two versions": [({ etcd }) => (etcd!.members[2]!.version = "3.4.23"), ["etcd-versions"], "3.5.9"],
  "an even number of members": [
    ({ etcd }) => void etcd!.members.splice(3, 1),
    [`etcd-one-zone ${zones[1]}`, "etcd-even"],
    "2 of 4",
  ],
  "a group that cannot launch": [
    ({ groups }) => groups[0]!.suspended.push("Launch"),
    ["group-no-launch peer-0"],
    "Launch",
  ],
  "a launch template that is gone": [
    ({ groups }) => (groups[5]!.lostTemplate = "lt-1"),
    ["group-no-launch worker"],
    "lt-1",
  ],
  "a group at its maximum": [({ groups }) => (groups[5]!.max = 6), ["group-at-maximum worker"], "6"],
  "a disk that dies with its machine": [
    ({ machines }) => machines[0]!.diesWithIt.push("/dev/xvdf"),
    ["etcd-disk-dies peer-0"],
    "true",
  ],
  "a single replica": [
    ({ pods, workloads }) => void (pods.splice(1), (workloads[0]!.wants = 1)),
    ["one-machine bank/deployment/payments"],
    "1",
  ],
  "all replicas on one node": [
    ({ pods }) => pods.forEach((pod) => (pod.node = "node-4")),
    ["one-machine bank/deployment/payments"],
    "3",
  ],
  "all replicas in one zone": [
    ({ pods }) => pods.forEach((pod, index) => (pod.node = ["node-0", "node-3"][index % 2]!)),
    ["one-zone bank/deployment/payments"],
    "3",
  ],
  "no replica that is ready": [
    ({ pods }) => pods.forEach((pod) => (pod.ready = false)),
    ["down bank/deployment/payments"],
    "0",
  ],
  "a budget that allows nothing": [
    ({ budgets }) => (budgets[0]!.allowed = 0),
    ["budget-blocks bank/payments"],
    "minAvailable: 2",
  ],
  "a budget for nobody": [({ budgets }) => (budgets[0]!.pods = 0), ["budget-empty bank/payments"], "0"],
  "an autoscaler without its metric": [stuck("no-metric"), ["autoscaler-inactive bank/payments"], "False"],
  "an autoscaler without its target": [stuck("no-target"), ["autoscaler-inactive bank/payments"], "False"],
  "an autoscaler that may not scale up": [
    stuck("scale-up-disabled"),
    ["autoscaler-inactive bank/payments"],
    "Disabled",
  ],
  "an autoscaler at its maximum": [stuck("at-maximum"), ["autoscaler-at-maximum bank/payments"], "3"],
  "no readiness check": [
    ({ workloads }) => (workloads[0]!.checked = false),
    ["no-readiness bank/deployment/payments"],
    "none",
  ],
  "a Service without addresses": [
    ({ services }) => services.push({ namespace: "bank", name: "old", ready: 0, workloads: [] }),
    ["no-addresses bank/old"],
    "0",
  ],
  "a daemon that is replaced everywhere at once": [
    ({ workloads }) => workloads.push({ ...workloads[0]!, ref: "daemonset/proxy", wants: 6, maxUnavailable: "100%" }),
    ["daemon-at-once bank/proxy"],
    "100%",
  ],
  "a daemon that others talk to": [
    ({ workloads }) =>
      workloads.push({ ...workloads[0]!, ref: "daemonset/proxy", wants: 6, hostPort: true }) &&
      (workloads[0]!.asksItsNode = true),
    ["node-daemon bank/proxy"],
    "set",
  ],
  "a certificate of the API server that expires soon": [
    (snapshot) => (snapshot.certificates = [certificate("api-server", 12)]),
    ["certificate-expires api-server"],
    "2027-01-01",
  ],
  "certificates of etcd, and one that has expired": [
    (snapshot) => (snapshot.certificates = [certificate("etcd", 90), certificate("etcd", -1), certificate("etcd", 29)]),
    ["certificate-expires etcd"],
    "2026-12-19",
  ],
  "a client certificate that is made for a few weeks": [
    (snapshot) => (snapshot.certificates = [{ ...certificate("kubeconfig", 20), from: "2026-12-19T10:00:00.000Z" }]),
    ["certificate-expires kubeconfig"],
    "2027-01-09",
  ],
  "a subnet without a free address": [(snapshot) => launchInto(snapshot, [0, 90, 90]), ["subnet-full worker"], "0"],
  "subnets that cannot take the machines of another zone": [
    (snapshot) => launchInto(snapshot, [90, 1, 0]),
    ["subnet-full worker"],
    "0",
  ],
  "nodes that are nearly full": [
    ({ nodes }) => nodes.forEach((node, index) => Object.assign(node, { cpuMilli: 700, cordoned: index > 2 })),
    zones.map((zone) => `no-room ${zone}`),
    "0.4 cores",
  ],
};

/** A one-year certificate with this many days left. */
function certificate(
  of: NonNullable<Snapshot["certificates"]>[number]["of"],
  days: number,
): NonNullable<Snapshot["certificates"]>[number] {
  const at = (day: number): string => new Date(Date.UTC(2026, 11, 20 + day, 10)).toISOString();
  return { of, at: "server:443", from: at(days - 365), until: at(days) };
}

/** Gives the worker group two machines and a subnet with this many free addresses in each zone. */
function launchInto(snapshot: Snapshot, free: readonly number[]): void {
  snapshot.subnets = zones.map((zone, index) => ({ id: `subnet-${index}`, zone, freeAddresses: free[index]! }));
  snapshot.groups[5]!.subnets = snapshot.subnets.map(({ id }) => id);
}

function stuck(code: "no-metric" | "no-target" | "scale-up-disabled" | "at-maximum") {
  const one = { namespace: "bank", name: "payments", workload: "deployment/payments", min: 2, max: 3 };
  const stuckAutoscalers = [{ ...one, ref: "hpa/payments", obstacle: { code } }];
  return (snapshot: object) => Object.assign(snapshot, { autoscalers: [one], stuckAutoscalers });
}

describe("the risks of a forecast", () => {
  it("are none on a sound platform", () => assert.deepEqual(forecast(soundPlatform()).risks, []));

  for (const [weakness, [change, ids, seen]] of Object.entries(weaknesses)) {
    it(`name ${weakness}, with what was seen`, async () => {
      const { risks } = forecastWith(change);
      assert.deepEqual(
        risks.map(({ id }) => id),
        ids,
      );
      assert.ok(
        risks[0]!.evidence.some(({ value }) => value.includes(seen)),
        JSON.stringify(risks[0]!.evidence),
      );
      for (const { proof } of risks) assert.ok(!proof || (await catalogue()).includes(proof.drill), proof?.drill);
    });
  }

  it("rate a certificate by the share of its lifetime that is left", () => {
    const severityOf = (days: number, change: object = {}): string | undefined =>
      forecastWith((snapshot) => void (snapshot.certificates = [{ ...certificate("api-server", days), ...change }]))
        .risks[0]?.severity;
    assert.deepEqual(
      [
        severityOf(31),
        severityOf(29),
        severityOf(3),
        severityOf(-1),
        severityOf(20, { from: "2026-12-19T10:00:00.000Z" }),
      ],
      [undefined, "medium", "high", "high", "low"],
    );
  });
});
