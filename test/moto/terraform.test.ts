import assert from "node:assert/strict";
import { forecastChange } from "../../runner/forecast/change/forecast-change.ts";
import { overlayPlan } from "../../runner/forecast/change/terraform/index.ts";
import { forecast, type Forecast } from "../../runner/forecast/index.ts";
import { put } from "../scratch.ts";
import { useMoto } from "./moto.ts";
import { quickChanges, slowChanges } from "./terraform/changes.ts";
import { createProject, type Plan } from "./terraform/project.ts";

/** What a forecast says about everything of one name, without the ids of machines, which a plan can't know. */
function summary({ services, risks }: Forecast, name: string) {
  const isOwn = ({ id }: { id: string }) => (name === "etcd" ? id.startsWith(name) : id.split(/[ /]/).at(-1) === name);
  return {
    services: services.filter(isOwn).map(({ id, wants, works, zones, worst, smallest }) => ({
      id,
      wants,
      works,
      cells: [...zones, worst].map((cell) => `${cell?.state}, ${cell?.left} left, back: ${cell?.back}`),
      smallest: smallest
        .map(({ things }) =>
          things
            .map((one) => (one.kind === "zone" ? one.name : one.kind))
            .sort()
            .join(),
        )
        .sort(),
    })),
    risks: risks.filter(isOwn).map(({ id }) => id),
  };
}

function partOf(plan: Plan, name: string): Plan {
  const isOwn = (address: string) => address.split(/[.[]/)[1] === name;
  const changes = plan.resource_changes.map((one) =>
    isOwn(one.address) ? one : { ...one, change: { ...one.change, actions: ["no-op"] } },
  );
  return { ...plan, resource_changes: changes };
}

describe("the forecast of an OpenTofu plan", () => {
  const moto = useMoto();
  const changes = [...quickChanges, ...slowChanges];

  it(`agrees with a forecast made after applying it, for ${changes.length + 1} changes`, async function () {
    this.timeout("20m");
    const project = await createProject(moto, changes);
    const before = await project.snapshot("before.json");
    const plan = await project.plan({ etcd_zones: ["a", "b", "a"] });

    assert.match(JSON.stringify(plan), /CANARY/);
    put(project.user.home, "plan.json", JSON.stringify(plan));
    const { stdout, stderr } = await project.user.expectExit(
      1,
      "forecast",
      "--env",
      "env.yaml",
      "--change",
      "plan.json",
      "--fail-on",
      "worse",
    );
    assert.doesNotMatch(stdout + stderr, /CANARY/);

    await project.applyPlan();
    const after = await project.snapshot("after.json");
    const applied = forecast(after);
    const rows = [...changes, { name: "etcd", harmful: true }];
    const foreseen = rows.map(({ name }) => {
      const { change, after: expected } = forecastChange(before, overlayPlan(before, partOf(plan, name)));
      assert.notEqual(change.edits.length, 0, name);
      return {
        name,
        harmful: change.worse.length > 0,
        unknowns: change.unknowns.map(({ says }) => says),
        ...summary(expected, name),
      };
    });
    assert.deepEqual(
      foreseen,
      rows.map(({ name, harmful = false }) => ({ name, harmful, unknowns: [], ...summary(applied, name) })),
    );

    const announced = overlayPlan(before, plan).disruptions.flatMap(({ machines }) => machines?.ids ?? []);
    const terminated = before.machines.filter(
      ({ id, group }) => !group && !after.machines.some((one) => one.id === id),
    );
    assert.deepEqual(
      terminated.map(({ id }) => announced.includes(id)),
      [true, true, true, true],
    );
    assert.match(
      stdout.replaceAll(/\s+/g, " "),
      /After this change, etcd goes down if eu-west-1a is lost: `?aws_autoscaling_group\.etcd\[2\]`? moves there from eu-west-1c\./,
    );
  });
});
