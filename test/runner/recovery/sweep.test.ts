import assert from "node:assert/strict";
import {
  stuckInWords,
  sweepNoteInWords,
  sweepWords,
  titleOf,
  type SweepResult,
} from "../../../reports/words/cleanup.ts";
import { recoveryWords } from "../../../reports/words/left-runs.ts";
import { ExpectedError } from "../../../runner/core/index.ts";
import { loadKinds, type Fault } from "../../../runner/kinds/index.ts";
import { discoveryPermissions, findTaggedResources, untagByHand } from "../../../runner/undoing/tagged-resources.ts";
import { inTags, noRoomFor, ownershipOf, ownershipTagsFor } from "../../../runner/undoing/ownership-tags.ts";
import { deadHolders, sweepEnvironment, type LockRecord, type LockStore } from "../../../runner/recovery/index.ts";
import { sweep } from "../../../runner/recovery/sweep.ts";
import type { World } from "../../../runner/platform/world.ts";
import { FakeAws } from "../faults/aws/fake-aws.ts";
import { failure } from "../faults/kubernetes/fake-kubernetes.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { awsError } from "../faults/fake-errors.ts";
import { selecting, underTest } from "../faults/fault-under-test.ts";
import { noHold } from "./lock/any-store.ts";

const { faults } = await loadKinds();
const nothing = { undone: [], forHuman: [], elsewhere: [] };
const inZone = { select: { role: "etcd", zone: "eu-west-1b" } };

const web = { select: { owner: "deployment/web" }, to: 1 };

describe("a sweep", () => {
  let aws: FakeAws;
  let world: World;
  let clock: ReturnType<typeof simulatedClock>;
  let before: unknown;
  const lines: string[] = [];
  const notes: string[] = [];
  beforeEach(() => {
    aws = new FakeAws();
    world = aws.world();
    clock = simulatedClock();
    before = aws.state();
    lines.length = 0;
    notes.length = 0;
  });

  /** Injects a fault for a run that then dies. */
  const left = async (
    run: string,
    kind: string,
    spec: Record<string, unknown>,
    environment = world.environment,
  ): Promise<void> => {
    const one = underTest(faults[kind]!, aws, { ...world, environment }, clock, { id: `f-${kind}`, kind });
    await one.inject(await one.plan(spec), run);
    await clock.advance(1_000);
  };
  const swept = (
    only: Record<string, Fault> = faults,
    died: Parameters<typeof sweep>[0]["died"] = [],
  ): Promise<SweepResult> =>
    clock.until(
      sweep({
        world,
        kinds: { faults: only, probes: {} },
        clock,
        died,
        note: (fact) => void notes.push(sweepNoteInWords(fact)),
        onUndone: (found, { verified, said }) => lines.push(`${titleOf(found)}: ${verified} ${said}`),
      }).then((all) => ({ ...all, forHuman: all.forHuman.map(stuckInWords) })),
    );

  it("restores what several dead runs left, in reverse order, and finds nothing the second time", async () => {
    await left("run-1", "zone-partition", inZone);
    await left("run-2", "instance-stop", selecting("peer-1"));
    await left("run-1", "deployment-scale", web);
    const { undone, forHuman } = await swept();
    assert.deepEqual(forHuman, []);
    assert.deepEqual(undone.map(titleOf), [
      "fault f-deployment-scale (deployment-scale) of run run-1",
      "fault f-instance-stop (instance-stop) of run run-2",
      "fault f-zone-partition (zone-partition) of run run-1",
    ]);
    assert.match(lines.join("\n"), /f-instance-stop .*: true started peer-1$/m);
    assert.deepEqual(aws.state(), before);
    const changes = aws.changes.length;
    assert.deepEqual(await swept(), nothing);
    assert.equal(aws.changes.length, changes);
  });

  it("keeps looking for a run's last changes for as long as AWS may show tags late", async () => {
    aws.tellsLate({ ms: 60_000, only: "tags" }, clock);
    await left("run-1", "instance-isolate", selecting("peer-1"));
    const renewed = new Date(clock.wall()).toISOString();
    assert.deepEqual((await swept(faults, [{ run: "run-1", renewed }])).undone.map(titleOf), [
      "fault f-instance-isolate (instance-isolate) of run run-1",
    ]);
    assert.match(
      notes.join(),
      /^no fault of run run-1 was found yet: AWS may report tags up to 5 min late, so the search continues until \d\d:\d\d:\d\d UTC$/,
    );
    const startMs = clock.now();
    assert.deepEqual((await swept(faults, [{ run: "run-0", renewed: "2020-01-01T00:00:00Z" }])).undone, []);
    assert.ok(clock.now() - startMs < 10_000, "a run that died long ago is not waited for");
  });

  it("works with permissions in named namespaces only, and says where it looked", async () => {
    await left("run-1", "deployment-scale", web);
    aws.kubernetes.readable = ["shop"];
    const { undone, forHuman } = await swept();
    assert.deepEqual(
      [undone.map(titleOf), forHuman],
      [["fault f-deployment-scale (deployment-scale) of run run-1"], []],
    );
    assert.deepEqual(aws.state(), before);
    assert.deepEqual(notes, [
      "Kubernetes was searched in namespace shop only: these credentials may not list any other namespace; if someone else injected a fault elsewhere, sweep with their credentials",
    ]);
  });

  it("unwinds nested isolations", async () => {
    await left("run-1", "instance-isolate", selecting("peer-4"));
    await left("run-2", "instance-isolate", selecting("peer-4"));
    assert.equal((await swept()).undone.length, 2);
    assert.deepEqual(aws.state(), before);
  });

  it("removes the tags from what is already restored", async () => {
    await left("run-1", "volume-detach", selecting("peer-2"));
    Object.assign(aws.volumes.get("vol-2")!, {
      state: "in-use",
      attachment: { instanceId: "i-2", state: "attached", device: "/dev/xvdf" },
    });
    const { undone } = await swept();
    assert.equal(undone.length, 1);
    assert.deepEqual(aws.state(), before);
  });

  it("needs no human for tags that outlive their resource", async () => {
    aws.tagsOutlive = true;
    await left("run-1", "instance-isolate", selecting("peer-4"));
    await left("run-1", "zone-partition", inZone);
    const { undone, forHuman } = await swept();
    assert.deepEqual([undone.length, forHuman], [2, []]);
    assert.deepEqual(aws.state(), before);
    await clock.advance(600_000);
    assert.deepEqual(await swept(), nothing);
  });

  it("needs no human for a volume that was deleted while detached", async () => {
    aws.tagsOutlive = true;
    await left("run-1", "volume-detach", selecting("peer-2"));
    aws.deleteVolume("vol-2");
    assert.deepEqual((await swept()).forHuman, []);
    await clock.advance(600_000);
    assert.deepEqual(await swept(), nothing);
  });

  it("does not look for a dead machine", async () => {
    await left("run-1", "instance-stop", selecting("peer-2"));
    aws.instances.get("i-2")!.state = "terminated";
    assert.deepEqual(await swept(), nothing);
  });

  it("deletes a policy whose pods are gone", async () => {
    await left("run-1", "network-deny", { select: { owner: "deployment/web", pick: 1 } });
    const policies = () => aws.kubernetes.all("networkpolicies");
    assert.equal(policies().length, 1);
    for (const [key, object] of aws.kubernetes.objects)
      if (key.startsWith("pods") && object.metadata.annotations) aws.kubernetes.objects.delete(key);
    assert.equal((await swept()).undone.length, 1);
    assert.deepEqual(policies(), []);
  });

  it("leaves another environment's resources alone, and says whose they are", async () => {
    await left("run-9", "instance-stop", selecting("peer-1"), { ...world.environment, name: "qa" });
    const changes = aws.changes.length;
    assert.deepEqual(await swept(), {
      undone: [],
      forHuman: [],
      elsewhere: [{ environment: "qa", run: "run-9", things: ["instance i-1"] }],
    });
    assert.equal(aws.changes.length, changes);
  });

  describe("after a run of another environment has died holding the lock", () => {
    let store: LockStore;
    beforeEach(async () => {
      await left("run-8", "instance-stop", selecting("peer-1"), { ...world.environment, name: "dev" });
      before = aws.state();
      await left("run-9", "deployment-scale", web, { ...world.environment, name: "qa" });
      const at = new Date(clock.wall() - 120_000).toISOString();
      const dead = { run: "run-9", environment: "qa", host: "elsewhere", pid: 1, folder: "/gone" };
      let held: LockRecord | undefined = { ...dead, since: at, renewed: at, lastsMs: 60_000 };
      const change: LockStore["change"] = async (decide) => (held = decide(held));
      store = { where: "a lock", lookEveryMs: 1_000, hold: noHold, read: async () => held, change };
    });
    const sweepWith = (more: Partial<Parameters<typeof sweepEnvironment>[0]> = {}) =>
      clock.until(
        sweepEnvironment({
          world,
          kinds: { faults, probes: {} },
          clock,
          store,
          run: "sweep-1",
          folder: "/runs",
          words: recoveryWords,
          note() {},
          onUndone() {},
          conclude: async ({ forHuman }) => forHuman.length === 0,
          ...more,
        }),
      );

    it("undoes that run's faults and no other's, and releases the lock", async () => {
      assert.partialDeepStrictEqual(await deadHolders(store, clock), [{ run: "run-9" }]);
      assert.equal((await sweepWith()).isClean, true);
      assert.deepEqual([aws.state(), await store.read()], [before, undefined]);
    });

    it("does so even if the lock could not be read at first", async () => {
      let reads = 0;
      const read = () => (reads++ === 0 ? Promise.reject(new ExpectedError("no answer")) : store.read());
      await sweepWith({ store: { ...store, read, isOnPlatform: true } });
      assert.deepEqual(aws.state(), before);
    });

    it("keeps the lock if that run's file has a platform that the sweep's lacks", async () => {
      await store.change((held) => ({ ...held!, platforms: ["aws", "kubernetes"] }));
      const swept = await sweepWith({ world: { ...world, environment: { ...world.environment, aws: undefined } } });
      assert.equal(swept.isClean, false);
      assert.equal((await store.read())?.run, "run-9");
      assert.equal((await sweepWith()).isClean, true);
    });

    it("keeps the lock while one of its faults can't be undone", async () => {
      assert.equal((await sweepWith({ kinds: { faults: {}, probes: {} } })).isClean, false);
      assert.equal((await store.read())?.run, "run-9");
    });

    it("keeps the lock while one of its faults is not due", async () => {
      assert.deepEqual((await sweepWith({ expiredOnly: true })).undone, []);
      assert.equal((await store.read())?.run, "run-9");
    });
  });

  it("doesn't touch an unknown kind, and says what a human must do", async () => {
    await left("run-1", "instance-stop", selecting("peer-1"));
    const changes = aws.changes.length;
    const { forHuman } = await swept({});
    assert.equal(aws.changes.length, changes);
    assert.equal(forHuman.length, 1);
    assert.match(forHuman[0]!.what, /^instance i-1 \(run run-1, fault f-instance-stop\)$/);
    assert.match(forHuman[0]!.why, /can't undo a fault of kind instance-stop: another version injected it/);
    assert.match(
      forHuman[0]!.todo,
      /firedrill recover run-1.*\n\taws ec2 delete-tags --resources i-1 --tags Key=firedrill:run .*Key=firedrill:undo --region eu-west-1\n$/,
    );
  });

  for (const [what, edit] of Object.entries<(tags: Record<string, string>) => void>({
    "a newer version": (tags) => (tags["firedrill:undo"] = tags["firedrill:undo"]!.replace('"v":1', '"v":2')),
    "somebody who removed a part": (tags) => delete tags["firedrill:undo"],
    "somebody who cut it short": (tags) => (tags["firedrill:undo"] = tags["firedrill:undo"]!.slice(0, -3)),
    "a version that leaves something else": (tags) =>
      (tags["firedrill:undo"] = tags["firedrill:undo"]!.replace('"device"', '"slot"')),
  })) {
    it(`restores the rest when one resource's tags come from ${what}`, async () => {
      await left("run-1", "volume-detach", selecting("peer-2", "peer-5"));
      edit(aws.volumes.get("vol-2")!.tags as Record<string, string>);
      const { undone, forHuman } = await swept();
      assert.deepEqual(
        undone.flatMap(({ things }) => things.map(({ id }) => id)),
        ["vol-5"],
      );
      assert.equal(aws.volumes.get("vol-5")!.state, "in-use");
      assert.equal(aws.volumes.get("vol-2")!.state, "available");
      assert.match(forHuman.map((one) => one.what).join(), /^volume vol-2 \(run run-1, fault f-volume-detach\)$/);
    });
  }

  it("says what it could not undo", async () => {
    await left("run-1", "zone-partition", inZone);
    for (const acl of aws.acls.values()) if (acl.tags["firedrill:run"] === undefined) acl.id = "acl-other";
    const { undone, forHuman } = await swept();
    assert.deepEqual(undone, []);
    assert.match(forHuman[0]!.what, /fault f-zone-partition/);
    assert.match(
      lines.join(),
      /false the original network ACL acl-main of subnet subnet-b is gone.*give it another one; no command is left to run by hand$/,
    );
  });

  it("says when a restored resource still has ownership tags", async () => {
    await left("run-1", "instance-stop", selecting("peer-1"));
    const stubborn: Fault = { ...faults["instance-stop"]!, undo: async () => "started it" };
    const { undone, forHuman } = await swept({ "instance-stop": stubborn });
    assert.deepEqual(undone, []);
    assert.match(forHuman[0]!.why, /undone, but instance i-1 still carries the ownership tags/);
  });

  it("waits for a Kubernetes API that is down at first", async () => {
    await left("run-1", "deployment-scale", web);
    aws.kubernetes.answers.push(failure(503, "ServiceUnavailable"), failure(0, ""), failure(500, ""));
    const { undone, forHuman } = await swept();
    assert.deepEqual(forHuman, []);
    assert.equal(undone.length, 1);
    assert.deepEqual(aws.state(), before);
  });

  it("names the optional parts that it may not list", async () => {
    assert.equal((await swept()).forbidden, undefined);
    const denied = new ExpectedError("AWS ListWebACLs is not allowed for these credentials", undefined, {
      cause: awsError("AccessDeniedException", "no"),
    });
    const waf = await world.waf();
    world = { ...world, waf: async () => ({ ...waf, acls: () => Promise.reject(denied) }) };
    const result = await swept();
    assert.deepEqual([result.forbidden, result.forHuman], [["web ACLs"], []]);
    assert.match(sweepWords.conclusion(result, "staging"), /^nothing that was searched in environment staging/);
  });

  it("never treats what it may not list as empty", async () => {
    const ec2 = await world.ec2();
    const denied = new ExpectedError("AWS DescribeTags is not allowed for these credentials", undefined, {
      cause: awsError("UnauthorizedOperation", "no"),
    });
    world = { ...world, ec2: async () => ({ ...ec2, tagged: () => Promise.reject(denied) }) };
    await left("run-1", "deployment-scale", web);
    const startMs = clock.now();
    const { undone, forHuman } = await swept();
    assert.equal(undone.length, 1, "the rest is put back");
    assert.match(
      forHuman.map(({ what, why }) => `${what}: ${why}`).join(),
      /^EC2: could not be searched: AWS DescribeTags is not allowed/,
    );
    assert.ok(clock.now() - startMs < 10_000, "and a refusal is not asked again and again");
  });

  it("refuses the wrong account or cluster before touching anything", async () => {
    await left("run-1", "instance-stop", selecting("peer-1"));
    const changes = aws.changes.length;
    const wrongAccount = { ...world, sts: async () => ({ accountId: async () => "999999999999" }) } as unknown as World;
    const wrongCluster = {
      ...world,
      environment: sampleEnvironment({ kubernetes: { kubeconfig: "/k", context: "c", clusterUid: "cluster-2" } }),
    };
    for (const wrong of [wrongAccount, wrongCluster]) {
      world = wrong;
      await assert.rejects(swept(), /refused: .* the environment file names/);
    }
    assert.equal(aws.changes.length, changes);
  });

  it("asks only for read permissions", () => {
    for (const action of discoveryPermissions.iam) assert.match(action, /:Describe/);
    for (const { verbs } of discoveryPermissions.rbac) assert.deepEqual(verbs, ["list"]);
    assert.ok(
      discoveryPermissions.rbac.some(
        ({ apiGroups, resources }) => apiGroups[0] === "networking.k8s.io" && resources[0] === "networkpolicies",
      ),
    );
  });

  it("gives the command that removes the tags, wherever they may be", async () => {
    await left("run-1", "deployment-scale", web);
    const { seen } = await findTaggedResources(world, async () => {});
    assert.match(
      untagByHand(seen[0]!, world.environment),
      /^kubectl --kubeconfig \S+ --context staging -n shop annotate deployments web firedrill\.dev\/run- .*firedrill\.dev\/undo-$/,
    );
    const group = { ...seen[0]!, type: "auto-scaling-group", id: "peer-1" };
    assert.match(
      untagByHand(group, world.environment),
      /^aws autoscaling delete-tags --tags ResourceId=peer-1,ResourceType=auto-scaling-group,Key=firedrill:run /,
    );
  });
});

describe("ownership tags", () => {
  const context = {
    run: { id: "run-1", drill: "d" },
    clock: simulatedClock(),
    kind: "instance-isolate",
    world: { environment: sampleEnvironment({ name: "Zürich 2" }) } as World,
  };

  it("split a long value across several tags, and read it back whole", () => {
    const left = {
      interfaces: Array.from({ length: 40 }, (_, n) => ({ id: `eni-${n}`, name: "größer und länger 🔥" })),
    };
    const tags = inTags(ownershipTagsFor("f", 0, left, context));
    assert.ok(Object.keys(tags).length > 10);
    for (const value of Object.values(tags)) assert.match(value, /^[!-~]{1,256}$/);
    assert.deepEqual(ownershipOf({ Name: "x", ...tags })!.note, {
      v: 1,
      kind: "instance-isolate",
      environment: "Zürich 2",
      since: "2026-01-02T03:04:05.000Z",
      left,
    });
  });

  it("are not confused with other people's tags of a similar prefix", () => {
    assert.equal(ownershipOf({ "firedrill:allowed": "yes", Name: "x" }), undefined);
  });

  it("raise an objection if a resource has no room for them", () => {
    const tags = Object.fromEntries(Array.from({ length: 46 }, (_, n) => [`t${n}`, ""]));
    assert.match(
      noRoomFor("volume vol-1", tags, {}, "staging").join(),
      /^volume vol-1 has 46 tags, and 5 more are needed.*AWS allows 50/,
    );
    assert.deepEqual(noRoomFor("volume vol-1", { ...tags, t45: "", "aws:x": "" }, {}, "staging").length, 1);
    delete tags["t45"];
    assert.deepEqual(noRoomFor("volume vol-1", { ...tags, "aws:autoscaling:groupName": "g" }, {}, "staging"), []);
    const many = {
      subnets: Array.from({ length: 300 }, (_, n) => ({ id: `subnet-${n}`, original: "acl-0123456789abcdef0" })),
    };
    assert.match(
      noRoomFor("our network ACL", undefined, many, "staging").join(),
      /AWS allows 50: select fewer targets at a time/,
    );
  });
});
