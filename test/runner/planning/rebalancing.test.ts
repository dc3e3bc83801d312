import assert from "node:assert/strict";
import { refusalsFor } from "../../../runner/planning/guard.ts";
import { commandsIn } from "../../printed-commands.ts";
import type { FakeGroup } from "../faults/aws/fake-account.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { sampleEnvironment, zones } from "../sample-platform.ts";
import { faultOn, guardInput, kubernetes, machinesOf } from "./sample-plan.ts";

/** Group peer-1 has machine 1 in the zone that is lost, and machine 7, with the pod db-0, in another. */
function refusals(rules: object, change: (group: FakeGroup) => unknown = () => {}): string {
  const aws = new FakeAws();
  const group = aws.groups.get("peer-1")!;
  Object.assign(group, { zones: [...zones], members: [...group.members, ...aws.groups.get("peer-7")!.members] });
  aws.groups.delete("peer-7");
  for (const name of ["agent-1", "web-1", "agent-7"])
    aws.kubernetes.get("pods", name).metadata.labels.chaos = "allowed";
  change(group);
  const inventory = aws.inventory();
  const fault = faultOn(machinesOf(inventory, 1), { refills: ["peer-1"] });
  const environment = sampleEnvironment({ kubernetes, ...rules });
  return refusalsFor(guardInput(inventory, [fault], { environment }))
    .filter((one) => /rebalances/.test(one))
    .join("\n");
}

describe("a zone drill after which a group rebalances", () => {
  const optIn = { optIn: { tags: { role: "peer-7.etcd3" }, labels: { chaos: "allowed" } } };

  it("is refused if a pod in another zone has not opted in, with the commands for both remedies", () => {
    const said = refusals(optIn);
    assert.match(
      said,
      /^after fault f, group peer-1 rebalances its zones, which may take down .*db-0.*without the opt-in/,
    );
    const [label, suspend] = commandsIn(said);
    assert.match(label!, /^kubectl .* label namespace shop chaos=allowed/);
    assert.match(suspend!, /suspend-processes --auto-scaling-group-name peer-1 --scaling-processes AZRebalance/);
  });

  it("is refused if a machine or a pod there is denied", () => {
    for (const name of ["peer-7", "db"]) assert.match(refusals({ deny: { names: [name] } }), /may take down/, name);
    assert.equal(refusals({ deny: { names: ["peer-8"] } }), "");
  });

  const harmless: Readonly<Record<string, (group: FakeGroup) => unknown>> = {
    "AZRebalance is suspended": (group) => (group.suspended = ["AZRebalance"]),
    "the machine is protected from scale-in": ({ members }) => Object.assign(members[1]!, { isProtected: true }),
    "the group doesn't refill in other zones": (group) => Object.assign(group, { isBalancedOnly: true }),
  };
  for (const [why, change] of Object.entries(harmless))
    it(`is allowed if ${why}`, () => assert.equal(refusals(optIn, change), ""));
});
