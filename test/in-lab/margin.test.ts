import assert from "node:assert/strict";
import type { Margin } from "../../reports/words/margin.ts";
import { expectExit, type RunsFolder } from "../e2e/firedrill.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";

describe("firedrill margin, in the lab", function () {
  this.timeout("20m");
  let lab: string;
  let runs: RunsFolder;
  eachInLab((test) => ({ lab, runs } = test));

  it("finds that nine members of etcd hold with four lost and break with five", async () => {
    const where = ["--lab", lab, "--out", runs.path, "--runs", "20", "--json"];
    const vary = ["--vary", "faults.majority.select.pick=1..7"];
    const { stdout } = await expectExit(0, "margin", "etcd-quorum-loss", ...vary, ...where);
    const { holdsUpTo, breaksFrom, forecast } = JSON.parse(stdout) as Margin;
    assert.deepEqual([holdsUpTo, breaksFrom], [4, 5]);
    assert.match(forecast, /exactly right/);
  });
});
