import assert from "node:assert/strict";
import { inspect } from "node:util";
import * as fc from "fast-check";
import { ExpectedError } from "../../../../runner/core/index.ts";
import { overlayPlan } from "../../../../runner/forecast/change/terraform/index.ts";
import { handlers } from "../../../../runner/forecast/change/terraform/resources.ts";
import { root, textAt } from "../../../scratch.ts";
import { changed, entries, judge, planOf, platform, recorded } from "./plans.ts";

const group = "grown.aws_autoscaling_group";
const server = 'rebuilt.aws_instance.this["one"]';

describe("a Terraform plan", () => {
  it("changes nothing by moving, importing, forgetting or reading", () => {
    const { overlay } = judge([
      { ...changed(group, {}, ["no-op"]), previous_address: "aws_autoscaling_group.old" },
      changed(server, {}, ["forget"]),
      { ...changed("aws_subnet", {}, ["read"]), mode: "data" },
    ]);
    assert.deepEqual(overlay, { after: platform(), edits: [], disruptions: [], unknowns: [], risks: [] });
  });

  it("destroys a deposed object, not its successor", () => {
    const { id } = platform().machines.find(({ name }) => name === "new-token-one")!;
    const deposed = { ...changed(server, {}, ["delete"], { id }), deposed: "00000001" };
    assert.deepEqual(judge([changed(server, {}, ["no-op"]), deposed]).findings, ["one-machine target-group/new-token"]);
  });

  it("takes a group down if its address changes without a moved block", () => {
    const created = { ...changed(group, {}, ["create"]), address: "aws_autoscaling_group.new" };
    created.change.before = {};
    assert.deepEqual(judge([created, changed(group, {}, ["delete"])]).findings, [
      "during group/grown",
      "during target-group/grown",
    ]);
  });

  it("is not matched with a namesake in another region or account", () => {
    for (const place of ["us-east-1:123456789012", "eu-west-1:999999999999"]) {
      const other = changed(group, { desired_capacity: 0 }, ["update"], { arn: `arn:aws:autoscaling:${place}:grown` });
      assert.deepEqual(judge([other]).findings, ["not-on-platform"]);
    }
  });

  it("is unknown where it is partial, deferred, or does something new", () => {
    assert.equal(overlayPlan(platform(), recorded("targeted")).unknowns.length, 1);
    assert.deepEqual(
      judge([], platform(), { complete: false, deferred_changes: [{ resource_change: entries(group)[0] }] }).findings,
      ["undetermined", "known-after-apply"],
    );
    assert.deepEqual(judge([changed(group, {}, ["hibernate"])]).findings, ["not-understood"]);
    assert.deepEqual(judge([{ ...changed(server, { tags: ["web"] }), type: "google_compute_instance" }]).findings, [
      "not-understood tags",
    ]);
  });

  it("is unknown where an older snapshot lacks what it needs", () => {
    const old = { ...platform(), aws: undefined, dataStoreMembers: undefined };
    for (const changes of [
      entries("single-az"),
      entries("new-token"),
      entries("grown"),
      [changed("aws_launch_template", {}, ["delete"])],
    ])
      assert.notDeepEqual(judge(changes, old).overlay.unknowns, []);
  });

  it("follows a new subnet through outputs and variables, unless something may select among several", () => {
    const subnets = ["a", "b"].map((zone, index) => ({
      ...changed("aws_subnet", { id: undefined, availability_zone: `eu-west-1${zone}` }, ["create"], { id: null }),
      address: `module.vpc.aws_subnet.this[${index}]`,
      module_address: "module.vpc",
      name: "this",
      index,
    }));
    const findingsWith = (...references: string[]) => {
      const resources = [
        { address: "aws_autoscaling_group.this", expressions: { vpc_zone_identifier: { references: ["var.ids"] } } },
      ];
      const module_calls = {
        vpc: { module: { outputs: { ids: { expression: { references } } } } },
        grown: { expressions: { ids: { references: ["module.vpc.ids", "module.vpc"] } }, module: { resources } },
      };
      return judge([...subnets, changed(group, { vpc_zone_identifier: undefined })], platform(), {
        configuration: { root_module: { module_calls } },
      }).findings;
    };
    const second = ["aws_subnet.this[1].id", "aws_subnet.this[1]", "aws_subnet.this"];
    assert.deepEqual(findingsWith(...second), ["one-zone group/grown", "one-zone target-group/grown"]);
    for (const references of [
      ["aws_subnet.this"],
      [...second, "var.enabled"],
      [...second, "local.more"],
      [...second, "aws_subnet.this"],
    ])
      assert.deepEqual(findingsWith(...references), ["known-after-apply vpc_zone_identifier"]);
  });

  it("is refused if it has failed or is malformed, without being quoted", () => {
    for (const more of [
      { errored: true },
      { format_version: "CANARY" },
      { resource_changes: "CANARY" },
      { resource_changes: [{ address: "CANARY" }] },
    ])
      assert.throws(
        () => overlayPlan(platform(), planOf([], more)),
        (error) => error instanceof ExpectedError && !inspect(error).includes("CANARY"),
      );
  });

  it("has all its understood resources in the manual", () => {
    assert.deepEqual(
      [...handlers.keys()].filter((type) => !textAt(root, "docs/reference/changes.md").includes(`\`${type}\``)),
      [],
    );
  });
});

describe("a plan's sensitive values", () => {
  it("appear nowhere", () => {
    assert.match(JSON.stringify(recorded("plan")), /CANARY-rotated/);
    assert.doesNotMatch(JSON.stringify(judge(entries(""))), /CANARY/);
  });

  it("make a change unknown if it depends on them", () => {
    const entry = changed(group, { desired_capacity: 7 });
    entry.change.after_sensitive = { desired_capacity: true };
    assert.deepEqual(judge([entry]).findings, ["sensitive desired_capacity"]);
  });

  const secret = 'SPARROW"1';
  const origins = {
    variable: {
      variables: { token: { value: secret } },
      configuration: { root_module: { variables: { token: { sensitive: true } } } },
    },
    output: { output_changes: { token: { before: { inner: [secret] }, before_sensitive: true } } },
    "data source": {
      prior_state: {
        values: { root_module: { resources: [{ values: { secret }, sensitive_values: { secret: true } }] } },
      },
    },
  };
  for (const [origin, more] of Object.entries(origins)) {
    it(`of any ${origin} appear nowhere if they are copied unmarked into any attribute or key`, () => {
      const snapshot = platform();
      const copy = `x-${secret}`;
      for (const entry of new Map(entries("").map((one) => [one.type, one])).values()) {
        const { before, after } = entry.change;
        for (const key of Object.keys({ ...before, ...after }))
          for (const value of [copy, [copy], { Name: copy }])
            for (const actions of [["create"], ["update"], ["delete", "create"]]) {
              const change = { actions, before: before ?? {}, after: { ...before, ...after, [key]: value } };
              const resource_changes = [{ ...entry, address: `a.b[${JSON.stringify(copy)}]`, change }];
              assert.doesNotMatch(
                JSON.stringify(overlayPlan(snapshot, { format_version: "1.2", resource_changes, ...more })),
                /SPARROW/,
                key,
              );
            }
      }
    });
  }

  it("can't be exposed by a crash on a value of the wrong type", async () => {
    const [snapshot, all] = [platform(), entries("")];
    const sides = fc.constantFrom("before", "after", "after_unknown");
    await fc.assert(
      fc.property(fc.constantFrom(...all), sides, fc.nat(), fc.jsonValue(), (entry, side, index, value) => {
        const keys = Object.keys({ ...entry.change.before, ...entry.change.after });
        const change = { ...entry.change, [side]: { ...entry.change[side], [keys[index % keys.length]!]: value } };
        overlayPlan(snapshot, { format_version: "1.2", resource_changes: [{ ...entry, change }] });
      }),
      { numRuns: 1_000 },
    );
  });
});
