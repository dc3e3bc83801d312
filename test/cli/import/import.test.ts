import assert from "node:assert/strict";
import { convert } from "../../../cli/import/import.ts";
import { drillText } from "../../../cli/import/drill-text.ts";
import { lengthMs } from "../../../cli/import/experiment.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import type { Scenario } from "../../../scenarios/schema.ts";

const vocabulary = await loadKinds();

interface Imported {
  readonly drills: readonly Scenario[];
  readonly left: readonly string[];
  readonly reasons: readonly string[];
  readonly remarks: readonly string[];
}

/** Imports a file: its drills, loaded as by `firedrill validate`, and what was left out, with and without reasons. */
function imported(file: string | object): Imported {
  const { experiments, left } = convert(typeof file === "string" ? file : JSON.stringify(file), "given.yaml");
  const drills = experiments
    .filter(({ faults }) => faults.length > 0)
    .map((one) => loadScenario(drillText(one), { file: "drill.yaml", vocabulary }));
  return {
    drills,
    left: left.map(({ line, path }) => `${line} ${path}`),
    reasons: left.map(({ why }) => why),
    remarks: experiments.flatMap(({ remarks }) => remarks),
  };
}

/** Each fault's kind, selection and time. */
const faultsOf = ({ faults }: Scenario): unknown[] =>
  faults.map(({ kind, select, at = 0, for: lasts }) => [kind, select, at, ...(lasts === undefined ? [] : [lasts])]);

/** The fault that a single step becomes, without its name, or why it was left out. */
function only({ drills, reasons }: Imported): unknown {
  if (drills.length === 0) return reasons[0];
  const { id: _id, ...fault } = drills[0]!.faults[0]!;
  return fault;
}

const assertLeftOut = (why: unknown, says: RegExp): void => assert.match(why as string, says);

const python = (module: string, func: string, given: object): object => ({
  type: "action",
  name: func,
  provider: { type: "python", module, func, arguments: given },
});
const toolkit = (module: string, func: string, given: object): Imported =>
  imported({ title: "x", method: [python(module, func, given)], rollbacks: [{}] });

describe("firedrill import", () => {
  describe("from the Chaos Toolkit", () => {
    it("keeps the order of the actions, and the hypothesis", () => {
      const { drills, left } = imported(`{
  "version": "1.0.0", "title": "A basket survives", "description": "Pods die.", "configuration": { "shop": "shop", "wait": 20, "secret": { "type": "vault", "path": "x" } },
  "steady-state-hypothesis": { "title": "ok", "probes": [
    { "type": "probe", "name": "basket answers", "tolerance": 204, "provider": { "type": "http", "url": "http://basket.\${shop}/health" } },
    { "type": "probe", "name": "orders are taken", "tolerance": 200, "provider": { "type": "http", "method": "POST", "url": "http://basket/orders" } } ] },
  "method": [
    { "type": "action", "name": "one dies", "provider": { "type": "python", "module": "chaosk8s.pod.actions", "func": "terminate_pods", "arguments": { "label_selector": "app=basket", "ns": "\${shop}" } }, "pauses": { "after": "\${wait}" } },
    { "type": "action", "name": "none left", "provider": { "type": "python", "module": "chaosk8s.deployment.actions", "func": "scale_deployment", "arguments": { "name": "basket", "ns": "shop", "replicas": 0 } }, "pauses": { "after": 30 } },
    { "type": "action", "name": "script", "provider": { "type": "process", "path": "./break.sh" } } ],
  "rollbacks": [ { "type": "action", "name": "back", "provider": { "type": "process", "path": "./fix.sh" } } ]
}`);
      assert.deepEqual(drills.map(faultsOf), [
        [
          ["pod-kill", { namespace: "shop", labels: { app: "basket" }, pick: 1 }, 0],
          ["deployment-scale", { namespace: "shop", names: ["basket"] }, 20_000, 30_000],
        ],
      ]);
      assert.deepEqual(
        drills[0]!.slos.map(({ name, recoversWithin }) => [name, recoversWithin]),
        [["basket answers", 330_000]],
      );
      assert.equal(drills[0]!.probes["basket-answers"]!["url"], "http://basket.shop/health");
      assert.deepEqual(left, [
        "2 configuration.secret",
        "5 steady-state-hypothesis.probes[1]",
        "9 method[2]",
        "10 rollbacks",
      ]);
    });

    it("hits as many instances as each of its functions does", () => {
      const ec2 = (func: string, given: object): unknown => only(toolkit("chaosaws.ec2.actions", func, given));
      const zone = "eu-west-1b";
      assert.deepEqual(ec2("stop_instances", { az: zone }), { kind: "instance-stop", select: { zone } });
      assert.deepEqual(ec2("stop_instance", { az: zone }), { kind: "instance-stop", select: { zone, pick: 1 } });
      assert.deepEqual(ec2("terminate_instances", { az: zone, filters: [{ Name: "tag:role", Values: ["web"] }] }), {
        kind: "instance-terminate",
        how: "shutdown",
        select: { zone, tags: { role: "web" } },
      });
      assert.deepEqual(ec2("restart_instances", { instance_ids: ["i-1", "i-2"], az: zone }), {
        kind: "instance-reboot",
        select: { names: ["i-1", "i-2"] },
      });
      assert.match(
        String(ec2("stop_instances", { filters: [{ Name: "vpc-id", Values: ["vpc-1"] }] })),
        /can't be selected by vpc-id/,
      );
      assert.match(
        String(ec2("stop_instances", { az: "${zone}" })),
        /uses \$\{zone\}, which has no value in this file/,
      );
      assertLeftOut(only(toolkit("chaosgce.actions", "stop_instances", { az: zone })), /no fault like stop_instances/);
    });

    it("turns environment variables into parameters", () => {
      const configuration = {
        zone: { type: "env", key: "ZONE" },
        shop: { type: "env", key: "NS" },
        app: { type: "env", key: "APP" },
        tier: { type: "env", key: "TIER", default: "web" },
      };

      const kill = (selector: string): object =>
        python("chaosk8s.pod.actions", "terminate_pods", { ns: "${shop}", label_selector: selector, rand: true });
      const { experiments, left } = convert(
        JSON.stringify({
          title: "x",
          configuration,
          method: [
            python("chaosaws.ec2.actions", "restart_instances", { az: "${zone}" }),
            kill("tier=${tier}"),
            kill("${app}"),
          ],
        }),
        "x",
      );
      const set = { zone: "eu-west-1b", shop: "shop" };
      const drill = loadScenario(drillText(experiments[0]!), { file: "drill.yaml", vocabulary, set });
      assert.deepEqual(faultsOf(drill), [
        ["instance-reboot", { zone: "eu-west-1b" }, 0],
        ["pod-kill", { namespace: "shop", labels: { tier: "web" }, pick: 1 }, 0],
      ]);
      assert.deepEqual(
        left.map(({ path }) => path),
        ["configuration.tier", "method[2]"],
      );
    });

    it("ends a fault when an action reverts it, or else after 5 minutes, with a note", () => {
      const step = (func: string, after: number): object => ({
        ...python("chaosaws.ec2.actions", func, { instance_ids: ["i-1"] }),
        pauses: { after },
      });
      const ended = imported({ title: "x", method: [step("stop_instances", 60), step("start_instances", 60)] });
      assert.deepEqual(
        [ended.drills.map(faultsOf), ended.remarks],
        [[[["instance-stop", { names: ["i-1"] }, 0, 60_000]]], []],
      );
      const endless = imported({ title: "x", method: [step("stop_instances", 60)] });
      assert.deepEqual(
        [endless.drills.map(faultsOf), endless.remarks.length],
        [[[["instance-stop", { names: ["i-1"] }, 0, 300_000]]], 1],
      );
    });
  });

  describe("from LitmusChaos", () => {
    const engine = (spec: object): Imported =>
      imported({
        apiVersion: "litmuschaos.io/v1alpha1",
        kind: "ChaosEngine",
        metadata: { name: "x", namespace: "own" },
        spec,
      });
    const appinfo = { appns: "shop", applabel: "app=basket", appkind: "deployment" };
    const select = { namespace: "shop", labels: { app: "basket" }, owner: "deployment/*", pick: 1 };
    const experiment = (name: string, given: Readonly<Record<string, string>> = {}): object => ({
      name,
      spec: { components: { env: Object.entries(given).map(([key, value]) => ({ name: key, value })) } },
    });

    it("repeats what an engine repeats, with its probes", () => {
      const { drills, left } = imported(`apiVersion: litmuschaos.io/v1alpha1
kind: ChaosEngine
metadata: { name: basket-chaos }
spec:
  appinfo: { appns: shop, applabel: 'app=basket', appkind: deployment }
  experiments:
    - name: pod-delete
      spec:
        components:
          env:
            - { name: TOTAL_CHAOS_DURATION, value: '30' }
            - { name: CHAOS_INTERVAL, value: '10' }
            - { name: PODS_AFFECTED_PERC, value: '50' }
            - { name: RAMP_TIME, value: '5' }
            - { name: SOMETHING_NEW, value: '5' }
        probe:
          - name: answers
            type: httpProbe
            mode: Continuous
            httpProbe/inputs: { url: 'http://basket/health', method: { get: { criteria: ==, responseCode: '200' } } }
    - name: pod-io-stress
      spec: { components: { env: [{ name: NUMBER_OF_WORKERS, value: '4' }] } }
`);
      assert.deepEqual(drills.map(faultsOf), [
        [5_000, 15_000, 25_000].map((at) => ["pod-kill", { ...select, pick: "50%" }, at]),
      ]);
      assert.equal(drills[0]!.slos[0]!.always, true);
      assert.deepEqual(left, ["15 spec.experiments[0].spec.components.env[4]", "21 spec.experiments[1]"]);
    });

    it("runs experiments one after another, for their charts' default durations", () => {
      const { drills } = engine({
        appinfo,
        experiments: [
          experiment("pod-cpu-hog"),
          experiment("pod-io-stress", { TOTAL_CHAOS_DURATION: "40" }),
          experiment("pod-delete"),
          experiment("pod-network-partition"),
        ],
      });
      const kills = [100_000, 105_000, 110_000].map((at) => ["pod-kill", select, at]);
      assert.deepEqual(drills.map(faultsOf), [
        [
          ["cpu-throttle", select, 0, 60_000],
          ...kills,
          ["network-deny", { namespace: "shop", labels: { app: "basket" }, pick: "all" }, 115_000, 60_000],
        ],
      ]);
    });

    it("selects the application as Litmus 2 and 3 name it, and no other workload's pods", () => {
      const hits = (spec: object): unknown => {
        const found = only(engine({ ...spec, experiments: [experiment("pod-delete", { PODS_AFFECTED_PERC: "100" })] }));
        return typeof found === "string" ? found : (found as { select: unknown }).select;
      };
      const of = (...workloads: object[]): object => ({ selectors: { workloads } });
      assert.deepEqual(hits({ appinfo }), { ...select, pick: "all" });
      assert.deepEqual(hits(of({ kind: "statefulset", namespace: "data", names: "db" })), {
        namespace: "data",
        owner: "statefulset/db",
        pick: "all",
      });
      assert.deepEqual(hits(of({ kind: "deployment", namespace: "shop", labels: "app=basket" })), {
        ...select,
        pick: "all",
      });
      assert.deepEqual(hits({ selectors: { pods: [{ namespace: "data", names: "db-0, db-1" }] } }), {
        namespace: "data",
        names: ["db-0", "db-1"],
      });
      assertLeftOut(hits(of({ kind: "rollout", namespace: "shop", names: "web" })), /of the kind rollout/);
      assertLeftOut(hits(of({ kind: "deployment", namespace: "shop", names: "a,b" })), /one workload/);
      assertLeftOut(hits({}), /names no application/);
    });

    it("hands packet faults to Chaos Mesh, and says that it is needed", () => {
      const { drills, remarks } = engine({
        appinfo,
        experiments: [
          experiment("pod-network-latency", { NETWORK_LATENCY: "300", DESTINATION_HOSTS: "db.example.com" }),
        ],
      });
      const { kind, chaos, spec, for: lasts } = drills[0]!.faults[0]!;
      assert.deepEqual(
        [kind, chaos, lasts, spec],
        [
          "chaos-mesh",
          "NetworkChaos",
          60_000,
          {
            action: "delay",
            delay: { latency: "300ms", jitter: "0ms" },
            direction: "to",
            externalTargets: ["db.example.com"],
          },
        ],
      );
      assert.match(remarks.join(), /must be installed in the cluster/);
    });

    it("says why for each experiment that it can't import", () => {
      const why = (name: string, given?: Readonly<Record<string, string>>): unknown =>
        only(engine({ appinfo, experiments: [experiment(name, given)] }));
      assertLeftOut(why("pod-http-latency"), /through Chaos Mesh/);
      assertLeftOut(why("node-cpu-hog"), /not to nodes by name/);
      assertLeftOut(why("rds-instance-stop"), /no fault like rds-instance-stop/);
      assertLeftOut(why("node-drain"), /a node that one of its pods is on/);
      assertLeftOut(why("pod-delete", { SEQUENCE: "serial", PODS_AFFECTED_PERC: "100" }), /one after another/);
      assertLeftOut(why("pod-delete", { TOTAL_CHAOS_DURATION: "{{duration}}" }), /numbers of seconds/);
    });
  });

  describe("from Chaos Mesh", () => {
    const chaos = (kind: string, spec: object): Imported =>
      imported({
        apiVersion: "chaos-mesh.org/v1alpha1",
        kind,
        metadata: { name: "x", namespace: "shop" },
        spec,
      });

    it("follows a workflow step by step, and leaves out unreachable steps", () => {
      const { drills, left } = imported(`apiVersion: chaos-mesh.org/v1alpha1
kind: Workflow
metadata: { name: day, namespace: shop }
spec:
  entry: all
  templates:
    - { name: all, templateType: Serial, deadline: 90s, children: [cut, pause, both, again, late] }
    - { name: cut, templateType: NetworkChaos, deadline: 20s, networkChaos: { action: partition, mode: all, direction: both, selector: { labelSelectors: { app: basket } } } }
    - { name: pause, templateType: Suspend, deadline: 10s }
    - { name: both, templateType: Parallel, children: [kill, slow] }
    - { name: kill, templateType: PodChaos, deadline: 5s, podChaos: { action: pod-kill, mode: fixed, value: '2', selector: { namespaces: [bank] } } }
    - { name: slow, templateType: NetworkChaos, deadline: 30s, networkChaos: { action: delay, mode: one, selector: {}, delay: { latency: 90ms } } }
    - { name: again, templateType: Schedule, deadline: 40s, schedule: { schedule: '@every 15s', type: PodChaos, podChaos: { action: pod-kill, mode: one, selector: {} } } }
    - { name: late, templateType: NetworkChaos, deadline: 5s, networkChaos: { action: delay, mode: one, selector: {}, delay: { latency: 90ms } } }
    - { name: nobody, templateType: Suspend, deadline: 10s }
`);
      assert.deepEqual(drills.map(faultsOf), [
        [
          ["chaos-mesh", { namespace: "shop", labels: { app: "basket" } }, 0, 20_000],
          ["pod-kill", { namespace: "bank", pick: 2 }, 30_000],
          ["chaos-mesh", { namespace: "shop", pick: 1 }, 30_000, 30_000],
          ["pod-kill", { namespace: "shop", pick: 1 }, 75_000],
        ],
      ]);
      assert.deepEqual(left, ["14 spec.templates[7]", "15 spec.templates[8]"]);
    });

    it("hands the same fault on the same pods to Chaos Mesh", () => {
      const delay = { action: "delay", delay: { latency: "200ms" }, externalTargets: ["10.0.0.0/8"] };
      const target = { mode: "one", selector: { labelSelectors: { app: "db" } } };
      assert.deepEqual(
        only(
          chaos("NetworkChaos", {
            ...delay,
            mode: "fixed",
            value: "2",
            duration: "2m",
            selector: { labelSelectors: { app: "web" } },
            target,
          }),
        ),
        {
          kind: "chaos-mesh",
          chaos: "NetworkChaos",
          for: 120_000,
          spec: delay,
          peers: { namespace: "shop", labels: { app: "db" }, pick: 1 },
          select: { namespace: "shop", labels: { app: "web" }, pick: 2 },
        },
      );
      const http = { target: "Response", port: 80, abort: true };
      assert.deepEqual(
        only(
          chaos("HTTPChaos", {
            ...http,
            mode: "all",
            duration: "10s",
            selector: { pods: { bank: ["a", "b"] }, namespaces: ["x"] },
          }),
        ),
        {
          kind: "chaos-mesh",
          chaos: "HTTPChaos",
          for: 10_000,
          spec: http,
          select: { namespace: "bank", names: ["a", "b"] },
        },
      );
      assertLeftOut(
        only(chaos("PhysicalMachineChaos", { action: "network-delay", mode: "all" })),
        /its own faults for machines/,
      );
    });

    it("leaves out a fault whose selection it can't fully express", () => {
      const kill = (selector: object, mode = "one"): Imported =>
        chaos("PodChaos", { action: "pod-kill", mode, value: "50", selector });
      for (const selector of [
        { labelSelectors: { app: "web" }, expressionSelectors: [{ key: "tier", operator: "NotIn", values: ["db"] }] },
        { namespaces: ["a", "b"] },
        { fieldSelectors: { "metadata.name": "web-1" } },
      ]) {
        assertLeftOut(only(kill(selector)), /would hit other targets|in one namespace/);
      }
      assertLeftOut(only(kill({}, "random-max-percent")), /a random number of pods/);
      assert.equal(kill({ labelSelectors: { app: "web" } }).drills.length, 1);
    });
  });

  describe("from AWS FIS", () => {
    it("reads templates, including CloudFormation's", () => {
      const api =
        imported(`{ "description": "A zone", "roleArn": "arn:aws:iam::1:role/fis", "stopConditions": [{ "source": "aws:cloudwatch:alarm", "value": "arn" }],
  "targets": { "some": { "resourceType": "aws:ec2:instance", "resourceTags": { "role": "web" }, "selectionMode": "COUNT(2)", "filters": [{ "path": "Placement.AvailabilityZone", "values": ["eu-west-1a"] }] } },
  "actions": {
    "slow": { "actionId": "aws:ssm:send-command", "targets": { "Instances": "some" }, "parameters": { "duration": "PT2M", "documentArn": "arn:aws:ssm:eu-west-1::document/AWSFIS-Run-Network-Latency", "documentParameters": "{\\"DelayMilliseconds\\": \\"300\\"}" } },
    "stop": { "actionId": "aws:ec2:stop-instances", "targets": { "Instances": "some" }, "parameters": { "startInstancesAfterDuration": "PT5M" }, "startAfter": ["slow"] },
    "reboot": { "actionId": "aws:ec2:reboot-instances", "targets": { "Instances": "some" }, "startAfter": ["stop"] } } }`);
      const select = { tags: { role: "web" }, zone: "eu-west-1a", pick: 2 };
      assert.deepEqual(api.drills.map(faultsOf), [
        [
          ["network-slow", select, 0, 120_000],
          ["instance-stop", select, 120_000, 300_000],
          ["instance-reboot", select, 420_000],
        ],
      ]);
      assert.ok(
        api.drills[0]!.faults.every(({ overlaps }) => overlaps),
        "one target: the same two machines each time",
      );
      assert.deepEqual(api.left, ["1 roleArn", "1 stopConditions[0]"]);
      const formation = imported(`Resources:
  Bucket: { Type: AWS::S3::Bucket }
  Stop:
    Type: AWS::FIS::ExperimentTemplate
    Properties:
      Description: Stop one
      RoleArn: !GetAtt Role.Arn
      Targets: { one: { ResourceType: 'aws:ec2:instance', ResourceTags: { role: web }, SelectionMode: COUNT(1) } }
      Actions: { stop: { ActionId: 'aws:ec2:reboot-instances', Targets: { Instances: one } } }
`);
      assert.deepEqual(formation.drills.map(faultsOf), [[["instance-reboot", { tags: { role: "web" }, pick: 1 }, 0]]]);
    });

    it("merges two actions on the same machines, keeps dependencies, and asks for a stack's parameters", () => {
      const stop = {
        actionId: "aws:ec2:stop-instances",
        parameters: { startInstancesAfterDuration: "PT5M" },
        targets: { Instances: "b" },
      };
      const cut = {
        actionId: "aws:network:disrupt-connectivity",
        parameters: { duration: "PT2M", scope: "all" },
        targets: { Subnets: "b" },
      };
      const { drills, reasons } = imported({
        targets: { b: { filters: [{ path: "AvailabilityZone", values: ["b"] }] } },
        actions: { all: stop, again: stop, cut },
      });
      assert.deepEqual(
        [drills[0]!.faults.map(({ id }) => id), reasons],
        [["cut", "all"], ["all does the same at the same time"]],
      );
      const stack = `Resources: { Stop: { Type: AWS::FIS::ExperimentTemplate, Properties: { Targets: { one: { ResourceTags: { role: !Ref Role } } }, Actions: { stop: { ActionId: 'aws:ec2:reboot-instances', Targets: { Instances: one } } } } } }`;
      assertLeftOut(only(imported(stack)), /CloudFormation fills in/);
    });

    it("cuts subnets off, fails launches, and says why it can't do the rest", () => {
      const action = (actionId: string, parameters: object, target: object): unknown =>
        only(
          imported({
            targets: { some: { selectionMode: "ALL", ...target } },
            actions: { a: { actionId, parameters: { duration: "PT5M", ...parameters }, targets: { Some: "some" } } },
          }),
        );
      const subnets = {
        resourceTags: { tier: "data" },
        filters: [{ path: "AvailabilityZone", values: ["eu-west-1b"] }],
      };
      assert.deepEqual(action("aws:network:disrupt-connectivity", { scope: "availability-zone" }, subnets), {
        kind: "zone-partition",
        for: 300_000,
        scope: "zone",
        subnets: { tier: "data" },
        select: { zone: "eu-west-1b" },
      });
      assertLeftOut(action("aws:network:disrupt-connectivity", { scope: "s3" }, subnets), /from something else/);
      const launches = "aws:ec2:asg-insufficient-instance-capacity-error";
      assert.deepEqual(
        action(
          launches,
          { availabilityZoneIdentifiers: "eu-west-1b", percentage: "100" },
          { resourceTags: { tier: "web" } },
        ),
        { kind: "asg-launch-failure", for: 300_000, select: { tags: { tier: "web" }, zone: "eu-west-1b" } },
      );
      assertLeftOut(action(launches, { percentage: "50" }, { resourceTags: { tier: "web" } }), /fails only some/);
      assertLeftOut(
        action(
          "aws:ec2:stop-instances",
          {},
          { resourceTags: { a: "b" }, filters: [{ path: "VpcId", values: ["vpc-1"] }] },
        ),
        /by VpcId/,
      );
      assertLeftOut(action("aws:rds:failover-db-cluster", {}, {}), /no fault like aws:rds/);
      assertLeftOut(action("aws:eks:pod-network-latency", {}, {}), /through Chaos Mesh/);
    });
  });

  it("finds no experiment in other files, and says where a file is malformed", () => {
    const none = [
      "kind: Deployment\napiVersion: apps/v1\n",
      "kind: RemoteCluster\napiVersion: chaos-mesh.org/v1alpha1\nspec: { namespace: x }\n",
      "just a text",
      "",
      "[1, 2]",
      '{ "actions": { "a": 1 } }',
    ];
    for (const text of none) assert.deepEqual(convert(text, "x").experiments, []);
    assert.throws(() => convert("a: 1\nb: [", "x.yaml"), /^ExpectedError: x\.yaml:\d: /);
  });

  it("reads each tool's duration format", () => {
    const known = { "30": 30_000, "1m30s": 90_000, PT5M: 300_000, PT1H30S: 3_630_000, "250ms": 250 };
    for (const [text, ms] of Object.entries(known)) assert.equal(lengthMs(text), ms, text);
    for (const text of ["soon", "", "P", "5 moons"]) assert.equal(lengthMs(text), undefined, text);
  });
});
