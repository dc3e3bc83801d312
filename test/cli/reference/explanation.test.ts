import assert from "node:assert/strict";
import { explanationsOf } from "../../../cli/reference/explanation.ts";
import { environmentSchema } from "../../../runner/environment/index.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import { explainFile, explainKey } from "../../../cli/reference/schema.ts";

const kinds = await loadKinds();
const explained = (name: string, columns = 80): string => explanationsOf(kinds, name, columns).join("\n");

describe("the explanation of a kind", () => {
  it("says what undoes a fault and how long that may take", () => {
    assert.match(explained("instance-stop"), /Undone by starting them again\. The undo is tried for up to 6m,/);
    assert.match(explained("cpu-throttle"), /Undone by restoring the original limit\. The undo is tried for up to 1m,/);
    for (const kind of ["pod-kill", "instance-reboot", "event-poison"])
      assert.match(explained(kind), /Not undone: the platform has to recover by itself\./);
  });

  it("has the kind's needs and limits, if it has any", () => {
    assert.match(explained("disk-slow"), /^Notes\n {2}- {2}The machine needs `strace`/m);
    assert.doesNotMatch(explained("instance-reboot"), /^Notes/m);
  });

  it("lists each key with type and default, the kind's own before the common ones", () => {
    const text = explained("node-drain");
    assert.match(text, /^ {2}within \(duration; default 30s\)\n {6}How long to retry an eviction/m);
    assert.match(text, /^ {2}deleteEmptyDirData \(boolean; default true\)$/m);
    assert.match(explained("http"), /^ {2}url \(URL\)$/m);
  });

  it("shows a probe's interval and timeout as defaults", () => {
    assert.match(explained("etcd-members"), /^ {2}every \(duration; default 200ms\)$/m);
    assert.match(explained("etcd-members"), /^ {2}timeout \(duration; default 500ms\)$/m);
  });

  it("only names the common keys that apply: kills have no duration, and only kills are rolling", () => {
    const commonKeys = (name: string): string[] =>
      /^Common keys \(described by: firedrill explain drill\)\n(.*?)\n\n/ms.exec(explained(name))![1]!.match(/\w+/g)!;
    const [ofKill, ofDenial] = [commonKeys("pod-kill"), commonKeys("network-deny")];
    assert.deepEqual([ofKill.includes("rolling"), ofKill.includes("for")], [true, false]);
    assert.deepEqual([ofDenial.includes("rolling"), ofDenial.includes("for")], [false, true]);
    assert.doesNotMatch(explained("pod-kill"), /^ {2}after \(/m);
  });

  it("lists only the select keys that the kind accepts", () => {
    const [, selects = ""] = /^Keys of select .*?\n(.*?)\n\n/ms.exec(explained("node-loss")) ?? [];
    assert.equal(selects.trim(), "node, labels, zone, notZone, names, pick");
    assert.doesNotMatch(explained("etcd-write"), /^Keys of select/m);
  });

  it("lists AWS and Kubernetes permissions, with optional ones apart", () => {
    assert.match(explained("instance-terminate"), /^ {2}AWS {2}ec2:DescribeInstances,/m);
    assert.match(explained("etcd-member-kill"), /^ {2}or Kubernetes {2}get, list: namespaces$/m);
    assert.match(
      explained("cpu-throttle"),
      /^ {14}get, list, patch: pods\n {14}patch: pods\/resize\n {2}optional {4}create, get: pods\/exec$/m,
    );
    assert.match(explained("etcd-write"), /^Permissions .*\n {2}none$/m);
  });

  it("shows a probe with a fault on a process if the environment has no Kubernetes", () => {
    const hosts = environmentSchema.parse({ name: "hosts", reach: { local: {} } });
    assert.match(explanationsOf(kinds, "http", 80, hosts)[0]!, /kind: process-kill/);
  });

  it("covers both a fault and a probe of the same name, and nothing for an unknown name", () => {
    const both = { ...kinds, faults: { ...kinds.faults, http: kinds.faults["pod-kill"]! } };
    assert.deepEqual(
      explanationsOf(both, "http", 80).map((page) => page.split("\n")[0]),
      ["http (fault)", "http (probe)"],
    );
    assert.deepEqual(
      ["htp", "constructor", ""].flatMap((name) => explanationsOf(both, name, 80)),
      [],
    );
  });

  for (const columns of [60, 80, 100]) {
    it(`fits a terminal of ${columns} columns`, () => {
      const texts = [...Object.keys(kinds.faults), ...Object.keys(kinds.probes)].map((name) =>
        explained(name, columns),
      );
      // The example is for pasting, so it is never wrapped.
      const lines = texts.flatMap((text) => text.split(/^Permissions/m)[0]!.split("\n"));
      assert.deepEqual(
        lines.filter((line) => line.length > columns),
        [],
      );
    });
  }
});

describe("the explanation of a file", () => {
  for (const [kind, key] of [
    ["drill", /^ {2}recovery\.timeout \(duration/m],
    ["environment", /^ {2}etcd\.endpoints \(/m],
    ["suite", /^ {2}drills\[\]\.drill \(string; required\)/m],
    ["gameday", /^ {2}schedule\[\]\.cron \(/m],
    ["report", /^ {2}verdict$[^]*^Codes: /m],
  ] as const) {
    it(`describes the keys of a ${kind} in 80 columns`, async () => {
      const text = await explainFile(kind, 80);
      assert.match(text, key);
      assert.doesNotMatch(text, /^.{81}|\(undefined|\[object/m);
    });
  }

  it("describes one key and those below it, and suggests a key for a mistyped one", async () => {
    const text = await explainKey("environment", "kubernetes", 80);
    assert.match(text, /^ {2}kubernetes\.context /m);
    assert.doesNotMatch(text, /^ {2}(?!kubernetes)\w/m);
    assert.match(
      await explainKey("drill", "faults.select", 80),
      /^ {2}faults\[\]\.select\.notZone .*\n +All zones but/m,
    );
    await assert.rejects(explainKey("environment", "limit", 80), /did you mean environment\.limits\?/);
  });
});
