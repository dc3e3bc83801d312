import assert from "node:assert/strict";
import type { RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";
import { typeWhatInitTells } from "../e2e/told-by-init.ts";

describe("firedrill init, on AWS", function () {
  this.timeout("5m");
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));

  it("says how to let drills hit a group, and suggests a drill that holds", async () => {
    assert.match(await typeWhatInitTells(lab, runs, "--aws"), /run instance-loss /);
  });

  it("recognizes etcd there", async () => {
    assert.match(
      await typeWhatInitTells(lab, runs, "--aws", "--etcd", "http://peer-4.etcd3.eu-west-1.i.lab.example.com:2379"),
      /run etcd-/,
    );
  });
});
