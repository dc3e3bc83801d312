import assert from "node:assert/strict";
import { z } from "zod";
import type { TaggedResource } from "../../../runner/kinds/index.ts";
import { resources } from "../../../runner/platform/index.ts";
import { annotationMarks } from "../../../runner/undoing/index.ts";

function found(type: string, name: string, left: unknown): TaggedResource {
  return { type, namespace: "shop", name, id: `uid-${name}`, left };
}

describe("an undo record that is rebuilt from annotations", () => {
  const entry = z.strictObject({ namespace: z.string(), name: z.string(), uid: z.string(), original: z.number() });
  const { fromTags, claims } = annotationMarks({
    record: z.strictObject({ to: z.number(), kind: z.literal("rollout").optional(), workloads: z.array(entry) }),
    mark: z.strictObject({ to: z.number(), original: z.number(), label: z.string().optional() }),
    changes: { list: "workloads", resource: ({ kind }) => (kind ? resources.rollouts : resources.deployments) },
    byType: { rollouts: { kind: "rollout" } },
    conflicts: { to: "scaled to conflicting counts" },
  }).recovery;
  const web = found("deployments", "web", { to: 0, original: 3, label: "x" });

  it("lists each object with its own values, and claims it", () => {
    const record = fromTags([web, found("deployments", "api", { to: 0, original: 2 })]);
    assert.deepEqual(record, {
      to: 0,
      workloads: [
        { namespace: "shop", name: "web", uid: "uid-web", original: 3 },
        { namespace: "shop", name: "api", uid: "uid-api", original: 2 },
      ],
    });
    assert.deepEqual(claims!(record), ["uid-web", "uid-api"]);
  });

  it("has what follows from the type of the marked objects", () => {
    assert.equal(fromTags([{ ...web, type: "rollouts" }]).kind, "rollout");
  });

  it("is refused for marks that are invalid, contradict each other, or are on another type", () => {
    assert.throws(() => fromTags([{ ...web, left: { to: 0 } }]), /original/);
    assert.throws(
      () => fromTags([web, found("deployments", "api", { to: 1, original: 2 })]),
      /one fault scaled to conflicting counts: 0 and 1/,
    );
    assert.throws(() => fromTags([{ ...web, type: "pods" }]), /pods web is not what this kind marks \(deployments\)/);
  });

  it("comes from the least trusted type only if no other object is marked", () => {
    const mark = z.strictObject({ rule: z.string() });
    const { recovery } = annotationMarks({
      record: mark.extend({ namespace: z.string() }),
      mark,
      leastTrusted: "jobs",
    });
    const job = found("jobs", "helper", { rule: "forged" });
    const route = found("httproutes", "web", { rule: "original" });
    assert.deepEqual(recovery.fromTags([job, route]), { rule: "original", namespace: "shop" });
    assert.equal(recovery.fromTags([job]).rule, "forged");
  });
});
