import assert from "node:assert/strict";
import { parse } from "yaml";
import { convert } from "../../cli/import/import.ts";
import { drillText } from "../../cli/import/drill-text.ts";
import type { JudgedRun } from "../../runner/judging/judged-run.ts";
import { verdictText } from "../verdict-text.ts";
import { judged } from "./catalogue-runs.ts";
import { quickCluster, type DrawnDrill } from "./life.ts";
import { vocabulary } from "../cli/import/imported.ts";

async function ran(experiment: object, more: object = {}): Promise<JudgedRun> {
  const drill = {
    ...(parse(drillText(convert(JSON.stringify(experiment), "given.json").experiments[0]!, vocabulary)) as DrawnDrill),
    ...more,
  };
  return judged(drill, { cluster: quickCluster }, 7);
}

const hits = ({ faults }: JudgedRun): unknown[] =>
  faults.map(({ id, targets }) => [id, targets.map(({ name }) => name)]);

describe("an imported experiment", () => {
  it("cuts a zone's power: its network, its launches and its machines, each hit by two faults", async () => {
    const zoneB = ["peer-4", "peer-5", "peer-6"];
    const zone = { filters: [{ path: "Placement.AvailabilityZone", values: ["eu-west-1b"] }], selectionMode: "ALL" };
    const run = await ran({
      targets: {
        subnets: { resourceType: "aws:ec2:subnet", ...zone },
        groups: {
          resourceType: "aws:ec2:autoscaling-group",
          resourceArns: zoneB.map(
            (name) => `arn:aws:autoscaling:eu-west-1:1:autoScalingGroup:x:autoScalingGroupName/${name}`,
          ),
        },
        machines: { resourceType: "aws:ec2:instance", ...zone },
      },
      actions: {
        cut: {
          actionId: "aws:network:disrupt-connectivity",
          parameters: { duration: "PT2M", scope: "all" },
          targets: { Subnets: "subnets" },
        },
        full: {
          actionId: "aws:ec2:asg-insufficient-instance-capacity-error",
          parameters: { duration: "PT5M", availabilityZoneIdentifiers: "eu-west-1b" },
          targets: { AutoScalingGroups: "groups" },
        },
        stop: {
          actionId: "aws:ec2:stop-instances",
          parameters: { startInstancesAfterDuration: "PT5M" },
          targets: { Instances: "machines" },
        },
      },
    });
    const all = [...zoneB, "worker-3", "worker-4"];
    assert.deepEqual(hits(run), [
      ["cut", all],
      ["full", []],
      ["stop", all],
    ]);
    assert.match(
      verdictText(run.verdict),
      /^Held: No requests .*Fault: 5 machines [^\n]* cut off.*Fault: 5 machines [^\n]* stopped/s,
    );
  });

  it("draws a new victim for each round of pod-delete", async () => {
    const engine = {
      apiVersion: "litmuschaos.io/v1alpha1",
      kind: "ChaosEngine",
      metadata: { name: "web" },
      spec: {
        appinfo: { appkind: "deployment", appns: "shop", applabel: "app=web" },
        experiments: [
          { name: "pod-delete", spec: { components: { env: [{ name: "TOTAL_CHAOS_DURATION", value: "30" }] } } },
        ],
      },
    };
    const { faults, verdict } = await ran(engine);
    assert.deepEqual(
      faults.map(({ id }) => id),
      [1, 2, 3, 4, 5, 6].map((round) => `pod-delete/${round}`),
    );
    assert.ok(new Set(faults.map(({ targets }) => targets[0]!.zone)).size > 1, "the victims are in several zones");
    assert.equal(verdict.value, "held", verdictText(verdict));
  });

  it("kills all pods of an application three times, as its engine did", async () => {
    const env = Object.entries({ TOTAL_CHAOS_DURATION: "30", CHAOS_INTERVAL: "10", PODS_AFFECTED_PERC: "100" }).map(
      ([name, value]) => ({ name, value }),
    );
    const engine = {
      apiVersion: "litmuschaos.io/v1alpha1",
      kind: "ChaosEngine",
      metadata: { name: "web" },
      spec: {
        selectors: { workloads: [{ kind: "deployment", namespace: "shop", labels: "app=web" }] },
        experiments: [{ name: "pod-delete", spec: { components: { env } } }],
      },
    };
    const run = await ran(engine, { limits: { podsOfWorkload: "all" } });
    assert.deepEqual(
      run.faults.map(({ targets }) => targets.length),
      [6, 6, 6],
    );
    assert.equal(run.verdict.value, "held", verdictText(run.verdict));
  });
});
