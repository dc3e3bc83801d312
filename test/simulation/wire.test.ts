import assert from "node:assert/strict";
import { seeded } from "../../runner/core/rng.ts";
import { codeOf } from "../../runner/platform/aws/api.ts";
import { resources } from "../../runner/platform/kubernetes/api.ts";
import type { World } from "../../runner/platform/world.ts";
import { foundLives } from "./found.ts";
import type { Weather } from "./life.ts";
import { fair } from "./live.ts";
import { Scene } from "./scene.ts";
import { withOwnTime } from "./wire/own-time.ts";
import { loadSdks } from "./wire/wire.ts";

const { life } = foundLives().find((one) => one.life.platform.cluster)!;

/** Runs the work with the real clients, in simulated time. */
async function connected<T>(work: (world: World, scene: Scene) => Promise<T>, weather: Weather = fair): Promise<T> {
  await loadSdks();
  const scene = new Scene({
    ...life,
    platform: { ...life.platform, late: undefined, membersByZone: [3, 3, 3] },
    hasRealClients: true,
  });
  const { world } = scene.begin("a test", weather);
  return withOwnTime(scene.clock, seeded(1), () => scene.clock.until(work(world, scene)));
}

describe("the simulated platform, reached through the SDKs", () => {
  it("matches what the in-memory clients see, page by page", () =>
    connected(async (world, { platform: { aws } }) => {
      const [ec2, autoScaling, kubernetes] = await Promise.all([world.ec2(), world.autoScaling(), world.kubernetes()]);
      const fakes = aws.world();
      const [fakeEc2, fakeAutoScaling] = await Promise.all([fakes.ec2(), fakes.autoScaling()]);
      const inShort = (
        things: readonly { readonly id: string; readonly state: string; readonly zone: string }[],
      ): unknown => things.map(({ id, state, zone }) => [id, state, zone]);
      assert.ok(aws.instances.size > 5);
      assert.deepEqual(inShort(await ec2.instances()), inShort(await fakeEc2.instances()));
      assert.deepEqual(inShort(await ec2.volumes()), inShort(await fakeEc2.volumes()));
      assert.deepEqual(await ec2.networkAcls({}), await fakeEc2.networkAcls({}));
      assert.deepEqual(await ec2.securityGroups({}), await fakeEc2.securityGroups({}));
      // Load balancers' interfaces only exist behind the real clients.
      assert.deepEqual(
        (await ec2.networkInterfaces({}))
          .filter(({ description }) => !description?.startsWith("ELB "))
          .map(({ account: _account, subnet: _subnet, zone: _zone, address: _address, ...one }) => one),
        await fakeEc2.networkInterfaces({}),
      );
      assert.deepEqual(
        (await ec2.subnets({})).map(({ freeAddresses: _free, owner: _owner, ...subnet }) => subnet),
        await fakeEc2.subnets({}),
      );
      const groups = (await autoScaling.groups()).map(({ arn: _arn, subnets: _subnets, ...group }) => group);
      assert.deepEqual(
        groups,
        (await fakeAutoScaling.groups())
          .map(({ arn: _arn, ...group }) => group)
          .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
      );
      const { uid: _uid, ...cluster } = await kubernetes.cluster();
      const { uid: _other, ...fakeCluster } = aws.kubernetes.cluster();
      assert.ok(cluster.pods.length > 5);
      assert.deepEqual(cluster, fakeCluster);
    }));

  it("refuses with AWS's codes and Kubernetes' reasons, and changes nothing in a dry run", () =>
    connected(async (world, scene) => {
      const [ec2, kubernetes] = await Promise.all([world.ec2(), world.kubernetes()]);
      await assert.rejects(
        ec2.deleteNetworkAcl("acl-none"),
        (error) => codeOf(error) === "InvalidNetworkAclID.NotFound",
      );
      const examples = await ec2.examples(["StopInstances"], []);
      assert.equal(await ec2.mayWe("StopInstances", examples), "allowed");
      const [pod] = (await kubernetes.cluster()).pods;
      await kubernetes
        .evictPod(pod!, { dryRun: true })
        .catch((error: unknown) => assert.equal((error as { reason: string }).reason, "DisruptionBudget"));
      await assert.rejects(kubernetes.deletePod({ ...pod!, uid: "another" }), { status: 409, reason: "Conflict" });
      await assert.rejects(kubernetes.merge({ resource: resources.nodes, name: "none" }, {}), {
        status: 404,
        message: /nodes "none" not found/,
      });
      assert.equal(scene.changes(), 1, "the ACL that is not there");
    }));

  it("applies a retried call only once", () =>
    connected(
      async (world, { platform: { aws } }) => {
        const ec2 = await world.ec2();
        const made = await Promise.allSettled(
          Array.from({ length: 20 }, () => ec2.createNetworkAcl("vpc-1", { "firedrill:run": "r" })),
        );
        const acls = [...aws.acls.values()].filter(({ tags }) => "firedrill:run" in tags);
        assert.equal(acls.length, 20);
        assert.ok(made.some(({ status }) => status === "fulfilled"));
      },
      { ...fair, lostShare: 0.5 },
    ));
});
