import assert from "node:assert/strict";
import { labStatusText } from "../../../cli/lab/lab.ts";
import type { LabStatus } from "../../../lab/index.ts";

const lab = (apiServer: NonNullable<LabStatus["kubernetes"]>["apiServer"]): LabStatus => ({
  name: "lab",
  timing: "fast",
  ready: true,
  whole: true,
  clusterId: "c1",
  etcd: { version: "3.5.16", program: "/opt/etcd/etcd", auth: false },
  members: [],
  sabotage: [],
  sshConfig: null,
  kubernetes: {
    clusterUid: "u1",
    whole: true,
    nodes: [],
    pods: [],
    trouble: null,
    apiServer,
    kubeconfig: "/k",
    context: "lab-lab",
    auditLog: "/audit",
    specimen: false,
    events: false,
  },
});

describe("the status of a lab, for people", () => {
  const lines: [what: string, apiServer: Parameters<typeof lab>[0], line: string][] = [
    [
      "one that was given",
      { version: "v1.33.1", assets: "/opt/kube" },
      "API server: kube-apiserver from /opt/kube, v1.33.1",
    ],
    [
      "one that is silent",
      { version: null, assets: "/opt/kube" },
      "API server: kube-apiserver from /opt/kube, not responding",
    ],
  ];
  it("says which etcd runs", () => {
    const status = lab({ version: null, assets: "/opt/kube" });
    const lineOf = (etcd: LabStatus["etcd"]) => labStatusText({ ...status, etcd }).split("\n")[1];
    assert.equal(lineOf(status.etcd), "etcd: /opt/etcd/etcd, 3.5.16");
    assert.equal(lineOf({ version: "3.4.23", program: null, auth: false }), "etcd: the installed one, 3.4.23");
  });

  for (const [what, apiServer, line] of lines) {
    it(`says which API server runs: ${what}`, () =>
      assert.ok(labStatusText(lab(apiServer)).split("\n").includes(line)));
  }
});
