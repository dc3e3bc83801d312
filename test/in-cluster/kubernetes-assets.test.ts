import assert from "node:assert/strict";
import { copyFileSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { findKubeAssets } from "../../lab/host/kube-assets.ts";
import { labList } from "../../lab/index.ts";
import { kubePrograms } from "../../lab/kubernetes/assets/programs.ts";
import { expectExit, firedrill, RunsFolder, startFiredrill } from "../e2e/firedrill.ts";
import { assertNothingLeft, outside, ticks, tracesOf } from "../e2e/traces.ts";
import { noSharedLab } from "../e2e/shared-lab.ts";
import { tempFolder, put } from "../scratch.ts";

const real = await findKubeAssets({ say: console.log });
const lab = `assets-${process.pid}`;

describe("a lab with a given Kubernetes release", function () {
  beforeEach(noSharedLab);
  this.timeout("15m");
  let before: string[];
  let folder: string;
  let runs: RunsFolder;
  beforeEach(() => {
    before = outside();
    runs = new RunsFolder();
    folder = tempFolder();
    for (const program of kubePrograms) copyFileSync(join(real.folder, program), join(folder, program));
  });
  afterEach(async () => {
    if (labList().some(({ name }) => name === lab)) await firedrill("lab", "down", "--lab", lab);
    runs.remove();
  });

  it("comes up with it, says so, passes a drill, and leaves nothing", async () => {
    await expectExit(0, "lab", "up", "--lab", lab, "--kubernetes", "--kube-assets", folder);
    const traces = tracesOf(labList().find(({ name }) => name === lab)!.process.pid);

    const { stdout } = await expectExit(0, "lab", "status", "--lab", lab);
    assert.match(stdout, /^Kubernetes is healthy: 6 of 6 nodes/m);
    assert.ok(stdout.includes(`API server: kube-apiserver from ${folder}, ${real.version}\n`), stdout);
    await expectExit(0, "run", "pod-kill", "--lab", lab, "--out", runs.path);

    const downAt = ticks();
    await expectExit(0, "lab", "down", "--lab", lab);
    await assertNothingLeft(traces, downAt);
    assert.deepEqual(outside(), before);
  });

  it("is refused at once if the variable's folder lacks a program, unless it needs no Kubernetes", async () => {
    rmSync(join(folder, "kube-scheduler"));
    const env = { ...process.env, KUBEBUILDER_ASSETS: folder };
    const refused = await startFiredrill(["lab", "up", "--lab", lab, "--kubernetes"], { env }).ended;
    assert.equal(refused.code, 2);
    assert.ok(
      refused.stderr.startsWith(`the lab can't run Kubernetes from ${folder}: kube-scheduler is missing\n`),
      refused.stderr,
    );
    assert.ok(!labList().some(({ name }) => name === lab));
    const plain = await startFiredrill(["lab", "up", "--lab", lab], { env }).ended;
    assert.equal(plain.code, 0, plain.stderr);
  });

  it("fails to start if a program keeps crashing, and shows which, with the end of its log", async () => {
    const broken = `[ "$1" = --version ] && exec echo Kubernetes ${real.version}\nexec >&2\necho "I0101 starting"; echo "Error: unknown flag: --etcd-servers"; exit 3`;
    put(folder, "kube-apiserver", `#!/bin/sh\n${broken}\n`);
    const { stderr } = await expectExit(2, "lab", "up", "--lab", lab, "--kubernetes", "--kube-assets", folder);
    assert.match(
      stderr,
      /^lab \S+ did not come up: kube-apiserver from \S+ keeps exiting, most recently with 3; .*\n( {2}.*\n)* {2}Error: unknown flag: --etcd-servers\n/,
    );
    const [, kept] = /kept in (\S+):/.exec(stderr) ?? [];
    assert.match(readFileSync(kept!, "utf8"), /^I0101 starting\nError: unknown flag: --etcd-servers\n/);
    rmSync(kept!);
    assert.deepEqual(outside(), before);
    assert.ok(!labList().some(({ name }) => name === lab));
  });
});
