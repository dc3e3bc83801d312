import assert from "node:assert/strict";
import { drillText } from "../../../cli/import/drill-text.ts";
import { convert } from "../../../cli/import/import.ts";
import { pathText } from "../../../scenarios/yaml-tree.ts";
import { imported, only, vocabulary } from "./imported.ts";

type Path = (string | number)[];

const env = (values: Readonly<Record<string, string>>): object =>
  Object.entries(values).map(([name, value]) => ({ name, value }));
const python = (module: string, func: string, given: object): object => ({
  type: "action",
  name: func,
  provider: { type: "python", module, func, arguments: given },
});
const mesh = { apiVersion: "chaos-mesh.org/v1alpha1", metadata: { name: "x", namespace: "shop" } };
const killOne = { action: "pod-kill", mode: "one", selector: { labelSelectors: { app: "web" } } };
const web = { resourceType: "aws:ec2:instance", resourceTags: { role: "web" }, selectionMode: "COUNT(1)" };
const document = (name: string, given: object): object => ({
  targets: { web },
  actions: {
    run: {
      actionId: "aws:ssm:send-command",
      targets: { Instances: "web" },
      parameters: { duration: "PT3M", documentArn: `AWSFIS-Run-${name}`, documentParameters: JSON.stringify(given) },
    },
  },
});

const experiments: Readonly<Record<string, object>> = {
  LitmusChaos: {
    apiVersion: "litmuschaos.io/v1alpha1",
    kind: "ChaosEngine",
    metadata: { name: "x", namespace: "litmus", labels: { team: "shop" } },
    spec: {
      engineState: "active",
      annotationCheck: "false",
      auxiliaryAppInfo: "shop:app=db",
      appinfo: { appns: "shop", applabel: "app=web", appkind: "deployment" },
      experiments: [
        {
          name: "pod-cpu-hog",
          spec: {
            components: { env: env({ CPU_CORES: "2", CPU_LOAD: "50", CHAOS_INTERVAL: "9", SEQUENCE: "serial" }) },
          },
        },
        {
          name: "pod-delete",
          spec: {
            components: { env: env({ TOTAL_CHAOS_DURATION: "30", FORCE: "false", PODS_AFFECTED_PERC: "30" }) },
            probe: [
              {
                name: "page",
                type: "httpProbe",
                mode: "OnChaos",
                "httpProbe/inputs": { url: "http://web/", method: { get: { criteria: "==", responseCode: "200" } } },
              },
            ],
          },
        },
      ],
    },
  },
  "Chaos Mesh": {
    ...mesh,
    kind: "Workflow",
    spec: {
      entry: "all",
      templates: [
        { name: "all", templateType: "Serial", children: ["kill", "fail"] },
        {
          name: "kill",
          templateType: "PodChaos",
          deadline: "9s",
          podChaos: { ...killOne, value: "3", duration: "5s" },
        },
        { name: "fail", templateType: "PodChaos", deadline: "1m", podChaos: { ...killOne, action: "pod-failure" } },
      ],
    },
  },
  "the Chaos Toolkit": {
    title: "x",
    configuration: { aws_region: "eu-west-1" },
    method: [
      python("chaosk8s", "terminate_pods", { label_selector: "app=web", order: "oldest", qty: 2, grace_period: 3 }),
      python("chaosk8s", "terminate_pods", { all: true, rand: true, qty: 2 }),
      python("chaosaws", "terminate_random_instances", { asg_names: ["web"], az: "a", instance_count: 1 }),
      { ...python("chaosaws", "restart_instances", { instance_ids: ["i-1"], az: "a" }), pauses: { after: 5 } },
    ],
  },
  "AWS FIS": {
    targets: {
      web,
      pods: {
        resourceType: "aws:eks:pod",
        parameters: { namespace: "shop", selectorType: "podName", selectorValue: "a", targetContainerName: "app" },
      },
    },
    actions: {
      hog: { actionId: "aws:eks:pod-cpu-stress", parameters: { duration: "PT1M" }, targets: { Pods: "pods" } },
      reboot: { actionId: "aws:ec2:reboot-instances", targets: { Instances: "web" }, startAfter: ["hog"] },
    },
  },
};

function pathsIn(value: unknown, path: Path = []): Path[] {
  if (typeof value !== "object" || value === null) return [path];
  const entries = Array.isArray(value) ? [...value.entries()] : Object.entries(value);
  return [path, ...entries.flatMap(([key, child]) => pathsIn(child, [...path, key]))];
}

function valueAt(value: unknown, path: Path): unknown {
  return path.reduce((parent, key) => Reflect.get(parent as object, key), value);
}

function withValue(experiment: object, path: Path, value: unknown): object {
  const copy = JSON.parse(JSON.stringify(experiment)) as object;
  Reflect.set(valueAt(copy, path.slice(0, -1)) as object, path.at(-1)!, value);
  return copy;
}

function otherThan(value: unknown): unknown {
  if (typeof value !== "string") return typeof value === "number" ? value * 3 : !value;
  return /\d/.test(value) ? value.replace(/\d+/, (digits) => String(Number(digits) * 3)) : `x${value}`;
}

/** The text of a drill has the notes too, so this is all that an import says. */
const outcomeOf = (experiment: object): string =>
  convert(JSON.stringify(experiment), "x.json")
    .experiments.map((one) => drillText(one, vocabulary))
    .join();

/** Whether a note stands for the whole field at this path. */
function isNoted(experiment: object, path: Path): boolean {
  const notes = convert(JSON.stringify(experiment), "x.json").experiments.flatMap(({ source }) => source.notes());
  const ancestors = path.map((_, length) => pathText(path.slice(0, length)));
  return notes.some(
    (note) => note.path === pathText(path) || (ancestors.includes(note.path) && !/differs|assumed/.test(note.fate)),
  );
}

describe("the account of an imported experiment", () => {
  for (const [tool, experiment] of Object.entries(experiments)) {
    const paths = pathsIn(experiment);

    it(`names every value of ${tool} that has no effect on the drill`, () => {
      const original = outcomeOf(experiment);
      const silent = paths.filter((path) => {
        const value = valueAt(experiment, path);
        if (typeof value === "object" || ["apiVersion", "name"].includes(String(path.at(-1)))) return false;
        return outcomeOf(withValue(experiment, path, otherThan(value))) === original && !isNoted(experiment, path);
      });
      assert.deepEqual(silent.map(pathText), []);
    });

    it(`drops no key of ${tool} that it doesn't know`, () => {
      const original = outcomeOf(experiment);
      const silent = paths.filter((path) => {
        const value = valueAt(experiment, path);
        if (typeof value !== "object" || Array.isArray(value)) return false;
        const extended = withValue(experiment, [...path, "novelty"], "7");
        return outcomeOf(extended) === original && !isNoted(extended, [...path, "novelty"]);
      });
      assert.deepEqual(silent.map(pathText), []);
    });
  }

  it("says that two steps which draw separately hit the same pod in the drill", () => {
    assert.match(imported(experiments["Chaos Mesh"]!).differences.join(), /same targets as kill/);
  });

  it("says that a paused experiment is not paused in the drill", () => {
    const metadata = { name: "x", annotations: { "experiment.chaos-mesh.org/pause": "true" } };
    assert.match(imported({ ...mesh, metadata, kind: "PodChaos", spec: killOne }).differences.join(), /is paused/);
  });

  it("doesn't take a misspelt selection for all targets, or a misspelt duration for none", () => {
    const misspelt = withValue(experiments["AWS FIS"]!, ["targets", "web", "selectionMode"], "count(1)");
    assert.match(String(only(imported(misspelt))), /give ALL, COUNT\(n\) or PERCENT\(n\)/);
    const spec = { ...killOne, action: "pod-failure", duration: "a minute" };
    assert.match(String(only(imported({ ...mesh, kind: "PodChaos", spec }))), /give a duration/);
  });

  it("keeps the duration of an SSM document, and says where its defaults differ", () => {
    const stress = imported(document("CPU-Stress", { DurationSeconds: "120", Novelty: "1" }));
    assert.partialDeepStrictEqual(only(stress), { kind: "cpu-pressure", for: 120_000 });
    assert.match(stress.differences.join(), /takes 100%, and the drill 95%.*Novelty/);
    assert.match(imported(document("Kill-Process", { ProcessName: "a" })).differences.join(), /sends SIGTERM/);
  });

  it("reads the List that kubectl prints, and keeps track of its other objects", () => {
    const items = [
      { ...mesh, kind: "PodChaos", spec: killOne },
      { ...mesh, kind: "StatusCheck" },
    ];
    const converted = convert(JSON.stringify({ apiVersion: "v1", kind: "List", items }), "x.json");
    assert.deepEqual([converted.experiments.length, converted.others.length], [1, 1]);
  });
});
