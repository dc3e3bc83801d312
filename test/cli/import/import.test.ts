import assert from "node:assert/strict";
import { convert } from "../../../cli/import/import.ts";
import { drillText } from "../../../cli/import/drill-text.ts";
import { lengthMs } from "../../../cli/import/fields.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { assertLeftOut, faultsOf, imported, only, vocabulary, type Imported } from "./imported.ts";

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
      const { experiments } = convert(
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
      const drill = loadScenario(drillText(experiments[0]!, vocabulary), { file: "drill.yaml", vocabulary, set });
      assert.deepEqual(faultsOf(drill), [
        ["instance-reboot", { zone: "eu-west-1b" }, 0],
        ["pod-kill", { namespace: "shop", labels: { tier: "web" }, pick: 1 }, 0],
      ]);
      assert.deepEqual(
        experiments[0]!.source
          .notes()
          .filter(({ fate }) => fate === "left")
          .map(({ path }) => path),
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
        [ended.drills.map(faultsOf), ended.differences.filter((one) => /no end/.test(one))],
        [[[["instance-stop", { names: ["i-1"] }, 0, 60_000]]], []],
      );
      const endless = imported({ title: "x", method: [step("stop_instances", 60)] });
      assert.deepEqual(
        [endless.drills.map(faultsOf), endless.differences.filter((one) => /no end/.test(one)).length],
        [[[["instance-stop", { names: ["i-1"] }, 0, 300_000]]], 1],
      );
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
        otherSubnets: { tier: "data" },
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
      assertLeftOut(action("aws:rds:failover-db-cluster", {}, {}), /write it as rds-failover/);
      assertLeftOut(action("aws:ebs:pause-volume-io", {}, {}), /fis-experiment and allow: \[volumes\]/);
      assertLeftOut(action("aws:lambda:invocation-error", {}, {}), /no fault like aws:lambda/);
      const pods = { namespace: "shop", selectorType: "deploymentName", selectorValue: "web" };
      const parameters = { ...pods, availabilityZoneIdentifier: "eu-west-1b" };
      assert.partialDeepStrictEqual(action("aws:eks:pod-delete", {}, { resourceType: "aws:eks:pod", parameters }), {
        select: { owner: "deployment/web", zone: "eu-west-1b" },
      });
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
    assert.throws(() => convert("a: 1\nb: [", "x.yaml"), /x\.yaml:2:\d the experiment is not valid YAML: /);
  });

  it("reads each tool's duration format", () => {
    const known = { "30": 30_000, "1m30s": 90_000, PT5M: 300_000, PT1H30S: 3_630_000, "250ms": 250 };
    for (const [text, ms] of Object.entries(known)) assert.equal(lengthMs(text), ms, text);
    for (const text of ["soon", "", "P", "5 moons"]) assert.equal(lengthMs(text), undefined, text);
  });
});
