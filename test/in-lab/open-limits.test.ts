import assert from "node:assert/strict";
import { appendFileSync, readFileSync } from "node:fs";
import { labEnvironmentFile } from "../../lab/index.ts";
import { expectEnded, main, RunsFolder, type Ended } from "../e2e/firedrill.ts";
import { insideLab } from "../e2e/inside-lab.ts";
import { sharedLab } from "../e2e/shared-lab.ts";
import { writeQuickDrill } from "../e2e/small-drill.ts";
import { put } from "../scratch.ts";

/** The lab, posing as a real platform: everything runs inside its namespaces, and the file doesn't call it a lab. */
describe("an environment file without limits", () => {
  let lab: string;
  let runs: RunsFolder;
  let environment: string;
  let drill: string;
  before(async function () {
    this.timeout("10m");
    lab = await sharedLab();
  });
  beforeEach(async () => {
    runs = new RunsFolder();
    environment = put(
      runs.drills(),
      "staging.yaml",
      readFileSync(await labEnvironmentFile(lab), "utf8").replace(/^enter:\n(?: .*\n)+/m, ""),
    );
    drill = writeQuickDrill(runs, "id: f, kind: asg-suspend, for: 5s, select: { role: etcd, pick: 1 }");
  });
  afterEach(() => runs.remove());

  const expectInLab = async (code: number, ...args: string[]): Promise<Ended> =>
    expectEnded(code, args, await insideLab(lab, process.execPath, main, ...args));

  it("lets no drill run", async () => {
    const { stderr } = await expectInLab(3, "run", drill, "--env", environment, "--out", runs.path, "--yes");
    assert.match(stderr, /^refused: environment \S+ has no limits and no optIn/m);
  });

  it("gets lines from plan and doctor under which the drill is allowed", async () => {
    const planned = await expectInLab(3, "plan", drill, "--env", environment);
    const looked = await expectInLab(3, "doctor", drill, "--env", environment);
    for (const said of [planned.stderr, looked.stdout]) {
      const [, proposal = ""] = said.split(/add this to .*:$/m);
      const file = put(runs.drills(), "bounded.yaml", readFileSync(environment));
      appendFileSync(file, proposal.split("\n\n")[0]!);
      const again = await expectInLab(0, "plan", drill, "--env", file);
      assert.match(again.stdout, /allows it/);
    }
  });

  it("with quorumLoss: never, lets a gate run no drill that expects to lose quorum", async () => {
    appendFileSync(environment, "limits: { instances: 9, quorumLoss: never }\noptIn: { tags: { role: '*.etcd3' } }\n");
    const { stdout } = await expectInLab(
      3,
      "gate",
      "etcd-quorum-loss",
      "--env",
      environment,
      "--out",
      runs.path,
      "--yes",
    );
    assert.match(stdout, /refused .* drill etcd-quorum-loss says limits\.quorumLoss: expected, but environment /);
  });
});
