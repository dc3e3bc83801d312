import assert from "node:assert/strict";
import { absenceInWords } from "../../../reports/words/endings.ts";
import type { Group, Inventory } from "../../../runner/core/inventory.ts";
import type { Target } from "../../../runner/core/shapes.ts";
import { stillMissing } from "../../../runner/execution/return-watch.ts";
import { samplePlatform } from "../sample-platform.ts";

const machine: Target = {
  kind: "instance",
  name: "peer-1",
  id: "i-1",
  zone: "a",
  roles: [],
  group: "peers",
  etcdMember: "111",
};
const pod: Target = {
  ...machine,
  kind: "pod",
  name: "web-1",
  id: "web-1",
  group: undefined,
  etcdMember: undefined,
  namespace: "shop",
  workload: "deployment/web",
};

/** Machines in service, and pods of a workload that are ready, of as many as are wanted. */
function platform({
  machines = 3,
  of = 3,
  suspended = [],
  pods = 3,
  wants = 3,
  silent,
}: {
  machines?: number;
  of?: number;
  suspended?: string[];
  pods?: number;
  wants?: number;
  silent?: boolean;
}): Inventory {
  const members = Array.from({ length: machines }, (_, index) => ({
    instanceId: `i-${index}`,
    zone: "a",
    lifecycle: "InService",
    healthy: true,
  }));
  const peers: Group = {
    name: "peers",
    min: 0,
    max: 9,
    desired: of,
    zones: [],
    tags: {},
    roles: [],
    members,
    suspended,
  };
  const web = {
    kind: "deployment" as const,
    namespace: "shop",
    name: "web",
    uid: "w",
    ref: "deployment/web",
    desired: wants,
    ready: pods,
    labels: {},
    annotations: {},
  };
  const all = samplePlatform({
    instance: (n) => (n === 1 && (silent || machines < 3) ? { state: "terminated" } : {}),
    member: (n) => (n === 1 && silent ? { status: undefined, silence: "connection refused" } : {}),
  });
  return { ...all, groups: [peers], kubernetes: { uid: "k", nodes: [], pods: [], workloads: [web], namespaces: [] } };
}

describe("what was hit", () => {
  for (const [what, hit, now, missing, before] of [
    ["is back where all is as before", [machine, pod], {}, []],
    [
      "is missing where its member of etcd is silent",
      [machine],
      { silent: true },
      ["etcd member peer-1 does not answer (connection refused)"],
    ],
    [
      "is missing where its group is short of a machine",
      [machine],
      { machines: 2 },
      ["group peers has 2 of 3 machines in service"],
    ],
    ["is not missed by a group that somebody has made smaller", [machine], { machines: 2, of: 2 }, []],
    ["is not missed where its group may launch nothing", [machine], { machines: 2, suspended: ["Launch"] }, []],
    ["is not missed where no group replaces it", [{ ...machine, group: undefined }], { silent: true }, []],
    [
      "is missing where its workload is short of a pod",
      [pod],
      { pods: 2 },
      ["deployment/web in shop has 2 of 3 pods ready"],
    ],
    ["is not missed by a workload that wants fewer by now", [pod], { pods: 2, wants: 2 }, []],
    ["is not missed where as many were down before", [pod], { pods: 2 }, [], { pods: 2 }],
    ["is not missed where no workload makes it anew", [{ ...pod, workload: undefined }], { pods: 2 }, []],
  ] as [string, Target[], object, string[], object?][]) {
    it(what, () =>
      assert.deepEqual(stillMissing(hit, platform(before ?? {}), platform(now)).map(absenceInWords), missing),
    );
  }
});
