import assert from "node:assert/strict";
import fault from "../../../../runner/faults/services/dependency-failure/dependency-failure.ts";
import { egressWithout } from "../../../../runner/faults/services/dependency-failure/egress-rules.ts";
import { liveThrough } from "../../../contracts/whole-life.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { underTest } from "../fault-under-test.ts";
import { verdictText } from "../../../verdict-text.ts";

const select = { namespace: "shop", owner: "deployment/web", pick: 1 };
const spec = { select, to: { host: "10.1.0.5", port: 5432 }, mode: "hang", via: "network-policy", requireUse: false };

/** A pod's sockets to the dependency: the state of each, and how often it has retransmitted. */
function withSockets({ kubernetes }: Pick<FakeAws, "kubernetes">, ...sockets: [state: string, retransmits: number][]) {
  const exec = kubernetes.exec.bind(kubernetes);
  const rows = sockets.map(
    ([state, retransmits], at) =>
      ` ${at}: 0100000A:900${at} 0500010A:1538 ${state} 0:0 0:0 0000000${retransmits} 1000 0`,
  );
  kubernetes.exec = async (pod, command, change) =>
    command[0] === "cat"
      ? { exitCode: 0, output: ["sl local_address", ...rows].join("\n") }
      : exec(pod, command, change);
}

describe("dependency-failure by a NetworkPolicy", () => {
  const verdictWith = async (before: (aws: FakeAws) => void, keys: object = {}) => {
    const { run, aws } = await liveThrough({ fault, spec: { ...spec, ...keys }, before });
    assert.deepEqual(aws.kubernetes.all("networkpolicies"), []);
    return `${run.verdict.value}: ${verdictText(run.verdict)}`;
  };

  it("holds once no connection is left that works", async () => {
    assert.match(await verdictWith((aws) => withSockets(aws, ["06", 0], ["01", 3])), /^held/);
    assert.match(await verdictWith((aws) => withSockets(aws, ["02", 1]), { requireUse: true }), /^held/);
    assert.match(await verdictWith((aws) => withSockets(aws), { requireUse: true }), /^inconclusive/);
  });

  it("is inconclusive if an open connection outlasts the policy", async () =>
    assert.match(await verdictWith((aws) => withSockets(aws, ["01", 0])), /^inconclusive.*keeps 1 open connection/s));

  it("is inconclusive if nothing enforces the policy", async () => {
    const before = (aws: FakeAws): void => {
      withSockets(aws);
      aws.kubernetes.isCutOff = () => false;
    };
    assert.match(await verdictWith(before), /^inconclusive.*doesn't enforce the policy/s);
  });

  it("is inconclusive if the policy only takes effect once the fault's time has begun", async () => {
    const { run } = await liveThrough({
      fault,
      spec,
      before({ kubernetes }, clock) {
        withSockets({ kubernetes });
        const isCutOff = kubernetes.isCutOff.bind(kubernetes);
        const fromMs = clock.now() + 30_000;
        kubernetes.isCutOff = (pod) => clock.now() > fromMs && isCutOff(pod);
      },
    });
    assert.match(verdictText(run.verdict), /^Inconclusive.*when it began, .* still reaches/s);
  });

  it("is found by a sweep", async () => {
    const one = underTest(fault);
    withSockets(one);
    await one.inject(await one.plan(spec));
    assert.equal(one.kubernetes.all("networkpolicies").length, 1);
    assert.equal((await one.sweep()).undone.length, 1);
    assert.deepEqual(one.aws.state(), new FakeAws().state());
  });

  it("is refused where it would add to what another policy allows, even one that allows nothing", async () => {
    const one = underTest(fault);
    withSockets(one);
    const metadata = { name: "closed", namespace: "shop" };
    one.kubernetes.put("networkpolicies", { metadata, spec: { podSelector: {}, policyTypes: ["Egress"] } });
    assert.match((await one.plan(spec)).objections.join(), /network policy closed, and policies are additive/);
  });

  it("allows all but the dependency's addresses, pods and ports", () => {
    const peers = [
      { host: "10.96.0.5", port: 80 },
      { host: "fd00::5", port: 81 },
    ];
    const [others, ports] = egressWithout({ peers, names: [], backends: { namespace: "bank", labels: { app: "db" } } });
    const not = (key: string, value: string) => ({ matchExpressions: [{ key, operator: "NotIn", values: [value] }] });
    assert.deepEqual(others!.to, [
      { ipBlock: { cidr: "0.0.0.0/0", except: ["10.96.0.5/32"] } },
      { ipBlock: { cidr: "::/0", except: ["fd00::5/128"] } },
      { namespaceSelector: not("kubernetes.io/metadata.name", "bank") },
      { namespaceSelector: {}, podSelector: not("app", "db") },
    ]);
    assert.deepEqual(
      ports!.ports!.map(({ protocol, port, endPort }) => `${protocol} ${port}-${endPort}`),
      ["TCP 1-79", "TCP 82-65535", "UDP 1-79", "UDP 82-65535"],
    );
  });
});
