import assert from "node:assert/strict";
import { parseEnvironment } from "../../../runner/environment/environment-file.ts";
import { createMask, type Inventory, type PlannedFault } from "../../../runner/core/index.ts";
import { asksForPods, targetPolicyRefusals } from "../../../runner/planning/target-policy.ts";
import { workloadTarget } from "../../../runner/kinds/pod-selection.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleAws, sampleEnvironment } from "../sample-platform.ts";
import { commandsIn } from "../../printed-commands.ts";
import { faultOn, kubernetes, machinesOf, nodesOf, podsOf } from "./sample-plan.ts";

/**
 * Machine n has group peer-n, node-n, pod agent-n and, up to 6, web-n; machine 7 also has db-0. All pods are in
 * namespace shop.
 */
describe("an environment's target policy", () => {
  let aws: FakeAws;
  beforeEach(() => {
    aws = new FakeAws();
  });

  const sample = new FakeAws().inventory();
  const machines = (...numbers: number[]) => faultOn(machinesOf(sample, ...numbers));
  const processOn = (n: number) =>
    faultOn(machinesOf(sample, n).map((one) => ({ ...one, kind: "process", id: `${one.id}/etcd`, machine: one.id })));
  const member = (n: number) =>
    faultOn(machinesOf(sample, n).map((one) => ({ ...one, kind: "member", id: one.etcdMember!, group: undefined })));
  const pods = (...names: string[]) => faultOn(podsOf(sample, ...names));
  const node = (n: number) => faultOn(nodesOf(sample, n));
  const deployment = faultOn([workloadTarget(sample.kubernetes.workloads[0]!, 6)]);
  const groups = (...names: string[]) => faultOn([], { groups: names });

  function refusals(fault: PlannedFault, rules: object, see = (inventory: Inventory) => inventory): string[] {
    return targetPolicyRefusals(fault, sampleEnvironment({ kubernetes, ...rules }), see(aws.inventory()));
  }

  it("opts many groups in with commands of at most 25 tags, which is all that Auto Scaling takes", () => {
    const [said = ""] = refusals(groups(...aws.groups.keys()), { optIn: { tags: { a: "1", b: "2", c: "3" } } });
    assert.deepEqual(
      commandsIn(said).map((command) => command.match(/ResourceId=/g)?.length),
      [25, 2],
    );
  });

  const allowed: [what: string, fault: PlannedFault, rules: object, set?: (fake: FakeAws) => void][] = [
    ["anything where nothing is said", machines(1, 2), {}],
    ["the command of firedrill during", { ...groups(), kind: "during" }, { deny: { names: ["x"] } }],
    [
      "what no rule names",
      machines(1),
      {
        deny: {
          names: ["peer-2", "db"],
          tags: { role: "peer-9.*" },
          labels: { app: "db" },
          namespaces: ["kube-system"],
        },
      },
    ],
    ["a machine beside the one with the pod that is denied", machines(1), { deny: { names: ["web-2"] } }],
    ["an etcd member beside a denied pod", member(1), { deny: { namespaces: ["shop"] } }],
    ["an etcd member by its machine's opt-in", member(1), { optIn: { tags: { role: "peer-*" } } }],
    ["a node by its own opt-in", node(1), { optIn: { labels: { "topology.kubernetes.io/zone": "*" } } }],
    ["a process by its machine's opt-in", processOn(1), { optIn: { tags: { role: "peer-*" } } }],
    ["a pod on the node of a pod that is denied", pods("web-7", "agent-7"), { deny: { names: ["db"] } }],
    ["a machine that carries the opt-in, for all that is on it", machines(1), { optIn: { tags: { role: "peer-*" } } }],
    ["a pod that carries the opt-in", pods("web-1"), { optIn: { labels: { app: "web" } } }],
    [
      "a pod whose namespace carries the opt-in",
      pods("web-1", "db-0"),
      { optIn: { labels: { drills: "yes" } } },
      ({ kubernetes: cluster }) => void (cluster.objects.get("namespaces /shop").metadata.labels = { drills: "yes" }),
    ],
    [
      "a node of a cluster elsewhere, which is no machine of AWS",
      node(1),
      { aws: undefined, deny: { names: ["x"], tags: { a: "b" } } },
    ],
    ["a workload that carries the opt-in, for its pods", deployment, { optIn: { labels: { app: "web" } } }],
    ["a group that carries the opt-in", groups("peer-1"), { optIn: { tags: { role: "peer-1.etcd3" } } }],
    [
      "pods that come down with a machine that carries the opt-in of machines",
      faultOn([...machines(1).targets, ...pods("web-1", "agent-1").targets]),
      { optIn: { tags: { role: "peer-*" } } },
    ],
  ];
  for (const [what, fault, rules, set] of allowed) {
    it(`allows ${what}`, () => {
      set?.(aws);
      assert.deepEqual(refusals(fault, rules), []);
    });
  }

  const refused: [what: string, fault: PlannedFault, rules: object, says: RegExp][] = [
    [
      "a machine by its name",
      machines(1, 2),
      { deny: { names: ["peer-2"] } },
      /^fault f would hit peer-2 \(i-2\), group peer-2, which environment staging denies \(deny\.names: peer-2\); select others$/,
    ],
    [
      "a machine by its whole name",
      machines(3),
      { deny: { names: ["*.staging.example.com"] } },
      /would hit peer-3 \(i-3\), which .*deny\.names: \*\.staging/,
    ],
    ["a process by its machine's group", processOn(3), { deny: { tags: { team: "payments" } } }, /hit group peer-3,/],
    [
      "a process that a denied pod may depend on",
      processOn(1),
      { deny: { names: ["web-1"] } },
      /hit pod web-1 in shop,/,
    ],
    ["a process by its machine's node", processOn(1), { deny: { names: ["node-1"] } }, /hit node node-1,/],
    ["an etcd member by its machine's group", member(3), { deny: { tags: { team: "payments" } } }, /hit group peer-3,/],
    ["an etcd member by its machine's node", member(1), { deny: { names: ["node-1"] } }, /hit node node-1,/],
    ["a node by its machine's group", node(3), { deny: { tags: { team: "payments" } } }, /hit group peer-3,/],
    ["a machine by its id", machines(3), { deny: { names: ["i-3"] } }, /would hit peer-3 \(i-3\), which/],
    [
      "a machine by its group",
      machines(3),
      { deny: { tags: { team: "payments" } } },
      /would hit group peer-3, which .*deny\.tags team: payments/,
    ],
    [
      "a machine by one of several tags",
      machines(1),
      { deny: { tags: { nothing: "x", role: ["peer-7.*", "peer-1.*"] } } },
      /deny\.tags role: peer-1\.\*/,
    ],
    [
      "a machine by the pod on it",
      machines(7),
      { deny: { names: ["db"] } },
      /would hit pod db-0 in shop, which .*deny\.names: db\)/,
    ],
    [
      "a machine by the namespace of a pod on it",
      machines(1),
      { deny: { namespaces: ["sho*"] } },
      /would hit pod agent-1 in shop, pod web-1 in shop, which .*deny\.namespaces: sho\*/,
    ],
    [
      "a machine by the node that it is",
      machines(1),
      { deny: { labels: { "topology.kubernetes.io/zone": "eu-west-1a" } } },
      /would hit node node-1, which .*deny\.labels topology/,
    ],
    ["a pod by its name", pods("web-1"), { deny: { names: ["web-1"] } }, /would hit pod web-1 in shop/],
    [
      "a pod by its workload",
      pods("web-1", "web-2"),
      { deny: { names: ["deployment/web"] } },
      /would hit pod web-1 in shop, pod web-2 in shop, which/,
    ],
    ["a pod by its label", pods("web-1"), { deny: { labels: { app: "w*" } } }, /deny\.labels app: w\*/],
    [
      "a pod by the label of its namespace",
      pods("db-0"),
      { deny: { labels: { kept: "yes" } } },
      /would hit pod db-0 in shop, which .*deny\.labels kept: yes/,
    ],
    [
      "a node by its machine",
      node(1),
      { deny: { tags: { role: "peer-1.*" } } },
      /would hit the machine of node node-1, group peer-1, which/,
    ],
    [
      "a workload by the labels of its pods",
      deployment,
      { deny: { labels: { "pod-template-hash": "*" } } },
      /would hit pod web-1 in shop, pod web-2 in shop, pod web-3 in shop and 3 more, which/,
    ],
    [
      "a workload by its namespace",
      deployment,
      { deny: { namespaces: ["shop"] } },
      /would hit deployment\/web in shop, pod web-1 in shop, pod web-2 in shop and 4 more, which/,
    ],
    [
      "a group that a fault changes",
      groups("peer-4"),
      { deny: { names: ["peer-4"] } },
      /would hit group peer-4, which/,
    ],
    [
      "a machine without the opt-in",
      machines(1, 2),
      { optIn: { tags: { chaos: "yes" } } },
      /^fault f would hit peer-1 \(i-1\), peer-2 \(i-2\), without the opt-in that environment staging asks for \(optIn\.tags chaos: yes\); select those that have it, or opt these in:\n\taws/,
    ],
    [
      "a machine with half of the opt-in",
      machines(1),
      { optIn: { tags: { role: "peer-*", chaos: "yes" } } },
      /without the opt-in .*optIn\.tags role: peer-\*, chaos: yes/,
    ],
    [
      "a pod without the opt-in",
      pods("web-1", "db-0"),
      { optIn: { labels: { app: "db" } } },
      /would hit pod web-1 in shop, without the opt-in/,
    ],
    [
      "pods without the opt-in that come down with their machine",
      machines(1),
      { optIn: { tags: { role: "*" }, labels: { app: "web" } } },
      /^fault f would hit pod agent-1 in shop, without the opt-in .*optIn\.labels app: web/,
    ],
    [
      "a machine where only labels are an opt-in",
      machines(8),
      { optIn: { labels: { app: "agent" } } },
      /would hit peer-8 \(i-8\), and environment staging asks for an opt-in that only Kubernetes labels can give; add optIn\.tags/,
    ],
    [
      "a pod where only tags are an opt-in",
      pods("web-1"),
      { optIn: { tags: { role: "*" } } },
      /that only AWS tags can give; add optIn\.labels/,
    ],
    [
      "a group without the opt-in",
      groups("peer-1"),
      { optIn: { tags: { chaos: "yes" } } },
      /would hit group peer-1, without the opt-in/,
    ],
    [
      "a fault that tells no target",
      groups(),
      { deny: { names: ["x"] } },
      /^fault f does not report what it would hit, but environment staging restricts what may be hit/,
    ],
  ];
  for (const [what, fault, rules, says] of refused) {
    it(`refuses ${what}`, () => {
      aws.groups.get("peer-3")!.tags = { team: "payments" };
      aws.kubernetes.objects.get("namespaces /shop").metadata.labels = { kept: "yes" };
      const told = refusals(fault, rules);
      assert.equal(told.length, 1, told.join("\n"));
      assert.match(told[0]!, says);
    });
  }

  const missing: [what: string, fault: PlannedFault, rules: object, commands: string][] = [
    [
      "a machine, and what replaces it",
      machines(3),
      {
        aws: { ...sampleAws, profile: "x's" },
        optIn: { tags: { chaos: "yes, please" } },
      },
      String.raw`aws autoscaling create-or-update-tags --tags 'ResourceId=peer-3,ResourceType=auto-scaling-group,Key=chaos,Value="yes, please",PropagateAtLaunch=true' --region eu-west-1 --profile 'x'\''s' && aws ec2 create-tags --resources i-3 --tags 'Key=chaos,Value="yes, please"' --region eu-west-1 --profile 'x'\''s'`,
    ],
    [
      "pods, by their namespace",
      pods("web-1", "db-0"),
      { optIn: { labels: { chaos: "yes" } } },
      "kubectl --kubeconfig /k --context staging label namespace shop chaos=yes",
    ],
    [
      "a node",
      node(2),
      { aws: undefined, optIn: { labels: { chaos: "yes" } } },
      "kubectl --kubeconfig /k --context staging label node node-2 chaos=yes",
    ],
  ];
  for (const [what, fault, rules, commands] of missing) {
    it(`gives the command that opts in ${what}`, () => {
      const alone = refusals(fault, rules, (seen) => ({
        ...seen,
        instances: seen.instances.map((one) => ({ ...one, roles: [] })),
      }));
      assert.equal(commandsIn(alone.join()).join(" && ") || undefined, commands);
    });
  }

  it("gives the same opt-in commands for every machine of a role, as the next plan may pick another", () => {
    const [third, fifth] = [3, 5].map((n) =>
      commandsIn(refusals(machines(n), { optIn: { tags: { chaos: "yes" } } }).join()),
    );
    assert.match(third!.join(), /create-tags --resources i-1 i-2 i-3 i-4 i-5 i-6 i-7 i-8 i-9 --tags/);
    assert.deepEqual(fifth, third);
  });

  it("gives no command if the value is a pattern", () =>
    assert.match(refusals(pods("web-1"), { optIn: { labels: { app: "x*" } } }).join(), /or opt these in$/));

  it("also applies to what is hit indirectly", () => {
    const bystanders = { ...machines(1), bystanders: machines(2).targets };
    assert.match(refusals(bystanders, { deny: { names: ["peer-2"] } }).join(), /would hit peer-2 \(i-2\)/);
  });

  const everything = {
    deny: { namespaces: ["x"], tags: { x: "y" }, labels: { x: "y" }, names: ["x"] },
    optIn: { tags: { role: "*" }, labels: { app: "*" } },
  };
  const unlisted = (what: string) => (seen: Inventory) => ({
    ...seen,
    kubernetes: { ...seen.kubernetes!, [what]: [] },
  });
  const withoutMachines = (seen: Inventory): Inventory => ({
    ...seen,
    kubernetes: {
      ...seen.kubernetes!,
      nodes: seen.kubernetes!.nodes.map((one) => ({ ...one, instanceId: undefined })),
    },
  });
  const blind: [what: string, fault: PlannedFault, see: (inventory: Inventory) => Inventory, says: RegExp][] = [
    [
      "machines that EC2 does not tell of",
      machines(1),
      (seen) => ({ ...seen, instances: [], machines: [] }),
      /peer-1 \(i-1\), whose tags are not known, and the environment file depends on it \(deny\.tags\); look again/,
    ],
    [
      "groups that Auto Scaling does not tell of",
      groups("peer-1"),
      (seen) => ({ ...seen, groups: [] }),
      /group peer-1, whose tags are not known/,
    ],
    [
      "pods that Kubernetes does not list",
      pods("web-1"),
      unlisted("pods"),
      /pod web-1 in shop, whose labels are not known/,
    ],
    [
      "namespaces that Kubernetes does not list",
      pods("web-1"),
      unlisted("namespaces"),
      /pod web-1 in shop, whose labels are not known/,
    ],
    [
      "workloads that Kubernetes does not list",
      deployment,
      unlisted("workloads"),
      /deployment\/web in shop, whose labels are not known/,
    ],
    ["nodes that Kubernetes does not list", node(1), unlisted("nodes"), /node node-1, whose labels are not known/],
    [
      "the machine of a node that EC2 does not tell of",
      node(1),
      (seen) => ({ ...seen, instances: seen.instances.slice(1) }),
      /the machine of node node-1, whose name is not known/,
    ],
    [
      "a node while neither its machine nor any other is told",
      node(1),
      (seen) => ({ ...withoutMachines(seen), instances: [] }),
      /the machine of node node-1, whose name is not known/,
    ],
    [
      "machines while Kubernetes was not looked at",
      machines(1),
      ({ kubernetes: _unseen, ...seen }) => seen,
      /would hit peer-1, and the pods running there are unknown; try again/,
    ],
    [
      "machines while a node does not tell its own",
      machines(1),
      withoutMachines,
      /would hit peer-1, and the pods running there are unknown, as no node has that name or address/,
    ],
    [
      "pods while Kubernetes was not looked at",
      pods("web-1"),
      ({ kubernetes: _unseen, ...seen }) => seen,
      /pod web-1 in shop, whose labels are not known/,
    ],
  ];
  for (const [what, fault, see, says] of blind) {
    it(`refuses ${what}`, () => assert.match(refusals(fault, everything, see).join("\n"), says));
  }

  it("knows the pods of a machine that goes by its node's name", () => {
    const fault = faultOn([{ kind: "instance", id: "node-1", name: "node-1", zone: "", roles: [] }]);
    const said = refusals(fault, { deny: { namespaces: ["shop"] } }, withoutMachines).join("\n");
    assert.match(said, /web-1/);
    assert.doesNotMatch(said, /pods running there are unknown/);
  });

  it("knows the group of an etcd member whose machine can't be reached", () => {
    const said = refusals(member(3), { deny: { names: ["i-3", "peer-3"] } }, (all) => ({ ...all, machines: [] }));
    assert.match(said.join("\n"), /group peer-3, which .* denies/);
  });

  it("reads Kubernetes only if pods matter", () => {
    const asks = (rules: object): boolean => asksForPods(sampleEnvironment({ kubernetes, ...rules }));
    assert.deepEqual(
      [{}, { optIn: { tags: { a: "b" } } }, { optIn: { labels: { a: "b" } } }, { deny: { names: ["x"] } }].map(asks),
      [false, false, true, true],
    );
    assert.equal(asksForPods(sampleEnvironment({ deny: { names: ["x"] } })), false);
  });

  const wrong: [text: string, says: RegExp][] = [
    ["optIn: {}", /optIn is an empty mapping; give tags, labels or both/],
    ["optIn: { tags: {} }", /optIn\.tags is an empty mapping; give at least one/],
    ["deny: {}", /deny is an empty mapping; give at least one of namespaces, tags, labels, names/],
    ["deny: { names: [] }", /deny\.names is an empty list; give at least 1/],
    ["deny: { tags: { team: 7 } }", /deny\.tags\.team is 7; give a string or a list of strings/],
    [
      "deny: { namespaces: [shop] }",
      /kubernetes is missing; labels and namespaces in optIn and deny refer to Kubernetes/,
    ],
    ["optIn: { labels: { a: b } }", /kubernetes is missing/],
  ];
  for (const [text, says] of wrong) {
    it(`rejects ${text}`, async () => {
      await assert.rejects(parseEnvironment(`name: x\n${text}\n`, "x.yaml", { variables: {}, mask: createMask() }), {
        message: says,
      });
    });
  }
});
