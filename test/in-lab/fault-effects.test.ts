import { members } from "../../lab/index.ts";
import { expectAccount } from "../e2e/account.ts";
import { startFiredrill, type RunsFolder } from "../e2e/firedrill.ts";
import { changes, injectAndUndo, type Effect } from "../e2e/inject-and-undo.ts";
import { expectInside, insideLab } from "../e2e/inside-lab.ts";
import { eachInLab } from "../e2e/lab-under-test.ts";

describe("the effects of faults on the lab's instances:", () => {
  let lab: string;
  let runs: RunsFolder;
  let before: unknown;
  eachInLab((test) => ({ lab, runs, before } = test));
  const { short: name, clientUrl } = members[4]!;

  /** Of the member's etcd process, if it answers. */
  async function startTime(): Promise<string | undefined> {
    const { stdout } = await insideLab(lab, "curl", "-sm", "2", `${clientUrl}/metrics`);
    return /^process_start_time_seconds (\S+)/m.exec(stdout)?.[1];
  }
  const silence = changes(async () => (await startTime()) !== undefined, true, false);

  async function expectEffect(effect: Effect, ...faults: object[]): Promise<void> {
    await injectAndUndo((file) => startFiredrill(["run", file, "--lab", lab, "--out", runs.path]), {
      ...effect,
      faults: faults.map((fault) => ({ ...fault, select: { names: [name] } })),
      probe: { kind: "etcd-write" },
    });
    await expectAccount(lab, before);
  }

  for (const kind of ["instance-isolate", "volume-detach"])
    it(`${kind} silences a member until it is undone`, () => expectEffect(silence, { kind, for: "3m" }));

  it("instance-stop silences a member, and asg-suspend holds its group, until they are undone", async () => {
    const groups = () => expectInside(lab, "aws", "autoscaling", "describe-auto-scaling-groups");
    const isHit = async () => (await silence.isHit()) && /"ProcessName": "HealthCheck"/.test((await groups()).stdout);
    await expectEffect(
      { ...silence, isHit },
      { kind: "asg-suspend", processes: ["HealthCheck"], for: "4m" },
      { kind: "instance-stop", for: "3m" },
    );
  });

  for (const kind of ["instance-reboot", "etcd-member-kill"])
    it(`${kind} ends a member's process, and a new one answers`, async () => {
      const first = await startTime();
      const isHit = async () => ((await startTime()) ?? first) !== first;
      await expectEffect({ ...silence, isHit }, { kind });
    });
});
