import assert from "node:assert/strict";
import { causeInWords } from "../../../reports/words/causes.ts";
import type { Absence, Milestone } from "../../../runner/journal/index.ts";
import { judge } from "../../../runner/judging/index.ts";
import { drill, instance, JournalBuilder, timeline } from "../journal-builder.ts";

type Seen = readonly [facet: Milestone["facet"], state: string, seen: number, detail: Milestone["detail"]];

const web = { ...instance(1), name: "web", group: "web" };
const machine = (id: string, state: string, seen: number): Seen => ["instance", state, seen, { id }];
const lost = [machine("i-peer", "running", -5_000), machine(web.id, "terminated", 4_000)];

/** A machine of a group is terminated, and the group stays below its capacity. */
function causeOf(seen: readonly Seen[], absent: Absence[] = []): string | undefined {
  const journal = new JournalBuilder(
    drill({
      probes: { groups: { kind: "asg-capacity", every: "100ms", timeout: "1s" } },
      slos: [{ name: "full capacity", probe: "groups", recoversWithin: "5s" }],
    }),
    { rules: 5 },
  );
  journal.fault(0, "it", [web]).observe("groups", timeline(-5_800, "g", 0, "b", 20_000));
  for (const [facet, state, atMs, detail] of seen) {
    const notYet = atMs < 0 ? null : atMs - 100;
    journal.milestone({
      facet,
      subject: "web",
      state,
      detail: { ...detail, group: "web" },
      notYet,
      seen: atMs,
      source: "ec2",
    });
  }
  journal.add(19_990, "targets.checked", { checks: [{ fault: "it", id: web.id, absent }] });
  const { causedBy } = judge(journal.end(10, 20_000).entries).slos[0]!;
  return causedBy && causeInWords(causedBy);
}

function terminated(id: string, cause: string): Seen {
  const description = `Terminating EC2 instance: ${id}`;
  return [
    "group",
    "activity: Successful",
    9_000,
    { id: "a-1", description, cause: `At 2026-01-02T03:04:05Z ${cause}.` },
  ];
}

describe("the cause of a group that stays below its capacity", () => {
  const failedCheck = "an instance was taken out of service in response to an ELB system health check failure";
  const launched = machine("i-new", "running", 1_000);

  it("is a missing replacement only if none was seen, whatever the group's other machines do", () => {
    assert.equal(causeOf([...lost, machine("i-peer", "running", 5_000)]), "no replacement for web was seen in EC2");
    assert.equal(causeOf([...lost, launched]), undefined);
    assert.equal(causeOf([...lost, launched, machine("i-peer", "terminated", 9_000)]), undefined);
  });

  it("is the target group's health, if replacements run", () => {
    const seen = [...lost, launched, machine("i-next", "running", 8_000), machine("i-peer", "terminated", 9_000)];
    const short = { code: "target-group", name: "front", has: 1, of: 3 } as const;
    const said = "2 machines were launched for web, but target group front reports 1 of 3 targets as healthy";
    assert.equal(causeOf(seen, [short]), said);
    const why = "Health checks failed with these codes: [500]";
    assert.equal(causeOf(seen, [{ ...short, why }]), `${said}: “${why}”`);
  });

  it("is the scaling activity that terminated a replacement for its health", () => {
    const seen = [...lost, launched, machine("i-new", "terminated", 9_500), machine("i-next", "running", 12_000)];
    assert.equal(
      causeOf([...seen, terminated("i-new", failedCheck)]),
      `Auto Scaling terminated a replacement for web: “${failedCheck}”`,
    );
    assert.equal(causeOf([...seen, terminated(web.id, failedCheck)]), undefined);
    assert.equal(causeOf([...seen, terminated("i-new", "instances were launched to balance zones")]), undefined);
  });

  it("is the state of a replacement that doesn't run", () => {
    assert.equal(
      causeOf([...lost, launched, machine("i-new", "terminated", 9_500)]),
      "EC2 reports the replacement for web as “terminated”",
    );
  });
});
