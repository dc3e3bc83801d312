import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { cgroupName } from "../../lab/cgroups.ts";
import { labList } from "../../lab/index.ts";
import { isAlive } from "../../lab/procfs.ts";
import { expectExit, firedrill } from "../e2e/firedrill.ts";
import { noSharedLab } from "../e2e/shared-lab.ts";
import { expectInside, insideLab } from "../e2e/inside-lab.ts";
import { tempFolder, textAt } from "../scratch.ts";
import { noteUntested } from "../notes.ts";
import { writableTrees } from "./writable-cgroups.ts";
import { waiter } from "../eventually.ts";

const lab = `limits-${process.pid}`;

interface Ended {
  exitCode: number;
  reason: string;
}
interface Shown {
  status: {
    containerStatuses?: { restartCount: number; state: { terminated?: Ended }; lastState: { terminated?: Ended } }[];
  };
}

describe("limits of containers, in the lab", function () {
  this.timeout("8m");
  let folder: string;
  before(async function () {
    this.timeout("5m");
    folder = tempFolder();
    await noSharedLab();
    await expectExit(0, "lab", "up", "--lab", lab, "--kubernetes");
  });
  after(async () => {
    if (labList().some(({ name }) => name === lab)) await firedrill("lab", "down", "--lab", lab);
  });

  const kubectl = async (...args: string[]): Promise<string> => (await expectInside(lab, "kubectl", ...args)).stdout;
  const until = waiter(() => kubectl("get", "pods", "-o", "yaml"));
  const apply = async (name: string, limits: object, command: string[]): Promise<void> => {
    const file = join(folder, `${name}.json`);
    const spec = {
      terminationGracePeriodSeconds: 1,
      containers: [{ name: "main", image: "busybox", command, resources: { limits } }],
    };
    writeFileSync(file, JSON.stringify({ apiVersion: "v1", kind: "Pod", metadata: { name }, spec }));
    await kubectl("apply", "-f", file);
  };
  const status = async (name: string) =>
    (JSON.parse(await kubectl("get", "pod", name, "-o", "json")) as Shown).status.containerStatuses?.[0];
  /** The lab's own folder in a tree, and all below it. */
  const groupsIn = (tree: string): string[] => {
    const own = labList().find(({ name }) => name === lab);
    assert.ok(own);
    return foldersBelow(join(tree, cgroupName(lab, own.process)));
  };

  const hungry = ["perl", "-e", '$all = "x" x 200_000_000; print "fed\\n"; sleep 1000'];
  const trees = writableTrees();
  if (!trees) {
    noteUntested("limits of containers in the lab", "this user can't create control groups for memory and CPU");
    it("a node without control groups says that limits are not enforced", async () => {
      await apply("hungry", { memory: "48Mi" }, hungry);
      await until("the container to have all that it wants", async () =>
        (await kubectl("logs", "hungry", "--ignore-errors")).includes("fed"),
      );
      assert.match(
        await kubectl("get", "events", "--field-selector=reason=ResourceLimitsNotEnforced"),
        /not enforced on this node/,
      );
    });
    return;
  }

  it("a container over its memory limit is OOMKilled and restarted", async () => {
    await apply("hungry", { memory: "48Mi" }, hungry);
    const ended = await until("the container to be killed", async () => {
      const shown = await status("hungry");
      return shown !== undefined && shown.restartCount >= 1 && (shown.lastState.terminated ?? shown.state.terminated);
    });
    assert.deepEqual([ended.exitCode, ended.reason], [137, "OOMKilled"]);
    assert.equal(await kubectl("logs", "hungry", "--previous"), "");
  });

  it("an exec counts against the container's limits", async () => {
    await apply("roomy", { memory: "48Mi", cpu: "100m" }, ["sh", "-c", 'trap "exit 0" TERM; while :; do :; done']);
    await kubectl("wait", "--for=condition=Ready", "pod/roomy", "--timeout=60s");
    const greedy = ["exec", "roomy", "--", "perl", "-e", '$all = "x" x 200_000_000; print "fed"'];
    const { code, stdout } = await insideLab(lab, "kubectl", ...greedy);
    assert.equal(code, 137, stdout);
    const [group] = groupsIn(trees.cpu).filter((path) => path.endsWith(".main.0"));
    const throttled = () => Number(/^nr_throttled (\d+)$/m.exec(textAt(group!, "cpu.stat"))?.[1]);
    await until("the container to be held to its share of a core", async () => throttled() > 0);
  });

  it("a killed lab's control groups are removed by the next command", async () => {
    const own = labList().find(({ name }) => name === lab);
    assert.ok(own);
    const roots = Object.values(trees);
    for (const tree of roots) assert.ok(groupsIn(tree).length > 0, "a lab that runs has some, or nothing is proved");
    process.kill(own.process.pid, "SIGKILL");
    await until("its end", async () => !isAlive(own.process));
    await until("nothing to be left", async () => {
      await expectExit(0, "lab", "list");
      await expectExit(2, "lab", "status", "--lab", lab);
      return roots.every((tree) => foldersBelow(join(tree, cgroupName(lab, own.process))).length === 0) || undefined;
    });
  });
});

function foldersBelow(path: string): string[] {
  try {
    const names = readdirSync(path, { withFileTypes: true }).filter((entry) => entry.isDirectory());
    return [path, ...names.flatMap(({ name }) => foldersBelow(join(path, name)))];
  } catch (error) {
    if (error instanceof Error && "code" in error && error.code === "ENOENT") return [];
    throw error;
  }
}
