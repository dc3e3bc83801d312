import assert from "node:assert/strict";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { rightsOf, undoRightsOf, type Rights } from "../../../runner/planning/permissions.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { drillOf, everyKind } from "./every-kind.ts";

const kinds = await loadKinds();
const environment = sampleEnvironment({
  kubernetes: { kubeconfig: "config", context: "c" },
  lock: { lease: { namespace: "ops" } },
  watchdog: { job: { namespace: "ops", image: "i", serviceAccount: "s" } },
});
const linesOf = ({ iam, rbac }: Rights): string[] => [
  ...iam,
  ...rbac.flatMap(({ resource, verbs, namespace }) =>
    verbs.map((verb) => `${verb} ${resource} in ${namespace ?? "*"}`),
  ),
];

describe("the watchdog's permissions", () => {
  it("allow no kills and no Jobs", () => {
    const drill = drillOf(
      { kind: "pod-kill", select: { namespace: "shop" } },
      { kind: "instance-terminate", select: { role: "etcd" } },
    );
    assert.deepEqual(
      linesOf(undoRightsOf([drill], kinds, environment)).filter((line) => !/ (leases|namespaces|nodes) /.test(line)),
      ["delete secrets in ops", "get secrets in ops", "patch secrets in ops"],
    );
  });

  it("cover every fault with an undo, and never exceed the run's", () => {
    for (const scenario of everyKind(kinds)) {
      const own = linesOf(undoRightsOf([scenario], kinds, environment));
      const ofRun = linesOf(rightsOf([scenario], kinds, { looks: true, harness: true, environment }));
      const lacking = (needed: readonly string[], had: readonly string[]): string[] =>
        needed.filter((line) => !had.includes(line) && !had.includes(line.replace(/ in \S+$/, " in *")));
      const faults = scenario.faults.filter(({ kind }) => kinds.faults[kind]!.undo);
      assert.deepEqual(
        lacking(linesOf(rightsOf([{ ...scenario, faults, respond: [], probes: {} }], kinds, { environment })), own),
        [],
      );
      assert.deepEqual(lacking(own, ofRun), []);
    }
  });
});

describe("the permission to see whether a Job has given up", () => {
  const jobs = (fault: object, looks = true): string[] =>
    linesOf(rightsOf([drillOf(fault)], kinds, { looks, environment })).filter((line) => line.includes(" jobs "));

  it("is printed for the targets' namespaces, and is optional", () => {
    assert.deepEqual(jobs({ kind: "pod-kill", select: { namespace: "shop" } }), ["get jobs in shop"]);
    assert.deepEqual(jobs({ kind: "node-drain", select: {} }), ["get jobs in *"]);
    assert.deepEqual(jobs({ kind: "node-drain", select: {} }, false), []);
  });
});
