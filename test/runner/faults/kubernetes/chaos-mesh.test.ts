import assert from "node:assert/strict";
import chaosMesh from "../../../../runner/faults/kubernetes/chaos-mesh/chaos-mesh.ts";
import { FakeAws } from "../aws/fake-aws.ts";
import { failure } from "./fake-kubernetes.ts";
import { injected, names, planned, underTest, type UnderTest } from "../fault-under-test.ts";

/** The fake controller follows the real one's source: see `fake-chaos-mesh.ts`. */
describe("chaos-mesh", () => {
  const delay = { chaos: "NetworkChaos", spec: { action: "delay", delay: { latency: "200ms" } }, for: 60_000 };
  const web = { ...delay, select: { namespace: "shop", owner: "deployment/web", names: ["web-1", "web-2"] } };
  const objects = ({ aws }: UnderTest) => aws.kubernetes.all("networkchaos");
  /** The controller takes one step a second. */
  const steps = ({ aws, clock }: UnderTest): void => {
    aws.kubernetes.chaosMesh.isPrompt = false;
    const step = (): void => {
      for (const object of aws.kubernetes.all("networkchaos")) aws.kubernetes.put("networkchaos", object);
      clock.schedule(clock.now() + 1_000, step);
    };
    clock.schedule(clock.now() + 1_000, step);
  };

  it("creates an expiring object for exactly the pods that the guard counted", async () => {
    const [one, plan] = await planned(chaosMesh, web);
    assert.equal(
      plan.says,
      "have Chaos Mesh inject NetworkChaos (delay, latency 200ms) into web-1, web-2 in shop (undone by deleting the object, so that Chaos Mesh recovers the pods)",
    );
    assert.deepEqual(
      plan.targets.map(({ id, survives }) => [id, survives]),
      [
        ["uid-pods-web-1", true],
        ["uid-pods-web-2", true],
      ],
    );
    await one.inject(plan);
    const [{ spec, kind, apiVersion, metadata }] = objects(one);
    assert.deepEqual([apiVersion, kind, metadata.namespace], ["chaos-mesh.org/v1alpha1", "NetworkChaos", "shop"]);
    assert.deepEqual(spec, {
      ...delay.spec,
      mode: "all",
      selector: { pods: { shop: ["web-1", "web-2"] } },
      duration: "180s",
    });
    assert.deepEqual(await one.seen(plan), [
      [true, "Chaos Mesh reports for web-1: Injected"],
      [true, "Chaos Mesh reports for web-2: Injected"],
    ]);
  });

  it("declares the loss of a workload's data only for experiments that run code or falsify data", async () => {
    const lossesOf = async (chaos: string, spec: object) =>
      (await planned(chaosMesh, { ...web, chaos, spec }))[1].damage?.map(({ loss }) => loss) ?? [];
    for (const [chaos, spec] of [
      ["JVMChaos", { action: "ruleData", ruleData: "RULE x" }],
      ["IOChaos", { action: "mistake" }],
      ["HTTPChaos", { replace: { method: "DELETE" } }],
      ["StressChaos", { stressors: { cpu: { workers: 1, options: ["--hdd", "1"] } } }],
    ] as const)
      assert.deepEqual(await lossesOf(chaos, spec), ["data/shop/deployment/web"], chaos);
    for (const [chaos, spec] of [
      [delay.chaos, delay.spec],
      ["IOChaos", { action: "latency" }],
      ["HTTPChaos", { abort: true }],
      ["StressChaos", { stressors: { cpu: { workers: 1 } } }],
    ] as const)
      assert.deepEqual(await lossesOf(chaos, spec), [], chaos);
  });

  it("sends header values to the cluster, but keeps them out of its undo record", async () => {
    const spec = {
      port: 80,
      request_headers: { "x-tenant": "acme" },
      replace: { headers: { "x-key": "open-sesame" } },
    };
    const [one, plan] = await planned(chaosMesh, { ...web, chaos: "HTTPChaos", spec });
    assert.doesNotMatch(JSON.stringify(plan), /acme|open-sesame/);
    await one.inject(plan);
    assert.partialDeepStrictEqual(one.aws.kubernetes.all("httpchaos")[0].spec, spec);
    assert.match(await one.undo(plan), /^deleted HTTPChaos/);
  });

  it("waits for the controller to report all injected, then all recovered", async () => {
    const one = underTest(chaosMesh);
    steps(one);
    const plan = await one.plan(web);
    const fromMs = one.clock.now();
    await one.inject(plan);
    assert.ok(one.clock.now() - fromMs >= 1_000, "Not Injected, Not Injected/Wait, Injected");
    const [object] = objects(one);
    assert.match(
      await one.undo(plan),
      /^deleted NetworkChaos firedrill-\w+ in shop, and Chaos Mesh has recovered its pods$/,
    );
    assert.deepEqual(
      object.status.experiment.containerRecords.map(({ phase }: { phase: string }) => phase),
      ["Not Injected", "Not Injected"],
    );
    assert.deepEqual(objects(one), []);
  });

  it("quotes the controller when it can't inject or recover", async () => {
    const one = underTest(chaosMesh);
    const { chaosMesh: controller } = one.kubernetes;
    const plan = await one.plan(web);
    controller.fails = { what: "Apply", why: "no chaos daemon on node-1" };
    await assert.rejects(
      one.inject(plan),
      /Chaos Mesh did not finish injecting within 60 s: shop\/web-1 is Not Injected \(no chaos daemon on node-1\), shop\/web-2/,
    );
    controller.fails = undefined;
    assert.match(await one.undo(plan), /has recovered its pods/);
    await one.inject(plan);
    controller.fails = { what: "Recover", why: "the daemon is gone" };
    const undone = one.undo(plan);
    await one.clock.advance(5_000);
    controller.fails = undefined;
    for (const object of objects(one)) one.kubernetes.put("networkchaos", object);
    assert.match(await undone, /has recovered its pods/);
  });

  it("doesn't count a force-deleted object as recovered", async () => {
    const [one, plan] = await injected(chaosMesh, web);
    one.kubernetes.chaosMesh.fails = { what: "Recover", why: "stuck" };
    objects(one)[0].metadata.annotations["chaos-mesh.chaos-mesh.org/cleanFinalizer"] = "forced";
    await assert.rejects(
      one.undo(plan),
      /drop NetworkChaos \S+ in shop without recovering: shop\/web-1 is Injected \(stuck\), shop\/web-2 is Injected \(stuck\); restart these pods/,
    );
  });

  it("spares a pod that is gone, and doesn't hit its replacement", async () => {
    const [one, plan] = await planned(chaosMesh, web);
    one.kubernetes.get("pods", "web-1").metadata.uid = "another";
    await one.inject(plan);
    assert.deepEqual(one.spared, ["uid-pods-web-1"]);
    assert.deepEqual(objects(one)[0].spec.selector, { pods: { shop: ["web-2"] } });
  });

  it("breaks traffic between pods, and counts both sides", async () => {
    const one = underTest(chaosMesh);
    const partition = { ...web, spec: { action: "partition", direction: "both" }, peers: { owner: "statefulset/db" } };
    const plan = await one.plan(partition);
    assert.deepEqual(names(plan), ["web-1", "web-2", "db-0"]);
    assert.match(plan.says, /into web-1, web-2 in shop, between them and db-0 in shop \(undone/);
    await one.inject(plan);
    assert.deepEqual(objects(one)[0].spec.target, { mode: "all", selector: { pods: { shop: ["db-0"] } } });
    const { targets } = await underTest(chaosMesh).plan({
      ...partition,
      select: { owner: "statefulset/*" },
      peers: { owner: "deployment/*", pick: 1 },
    });
    assert.deepEqual(
      targets.map(({ workload }) => workload),
      ["statefulset/db", "deployment/web"],
    );
    const late = underTest(chaosMesh);
    const again = await late.plan(partition);
    late.aws.kubernetes.get("pods", "db-0").metadata.uid = "another";
    await assert.rejects(late.inject(again), /none of the peers exists any more/);
    assert.deepEqual(objects(late), []);
  });

  it("counts the etcd member in a pod", async () => {
    const aws = new FakeAws();
    const inventory = aws.inventory();
    const { address } = inventory.kubernetes.pods.find(({ name }) => name === "db-0")!;
    const members = [{ ...inventory.etcd!.members[0]!, clientUrls: [`http://${address}:2379`], instanceId: undefined }];
    aws.inventory = () => ({ ...inventory, etcd: { ...inventory.etcd!, members } });
    const plan = await underTest(chaosMesh, aws).plan({ ...delay, select: { owner: "statefulset/db" } });
    assert.deepEqual(
      plan.targets.map(({ etcdMember }) => etcdMember),
      ["111"],
    );
  });

  it("kills pods with PodChaos, permanently", async () => {
    const [one, plan] = await planned(chaosMesh, { ...web, chaos: "PodChaos", spec: { action: "pod-kill" } });
    assert.deepEqual(
      plan.targets.map(({ survives }) => survives),
      [undefined, undefined],
    );
    assert.equal(plan.undoOnlyCleansUp, true);
    await one.inject(plan);
    assert.equal(one.kubernetes.all("podchaos")[0].spec.duration, undefined);
    assert.deepEqual(await one.took(plan), [false, false]);
    for (const name of ["web-1", "web-2"]) one.kubernetes.drop("pods", one.kubernetes.get("pods", name));
    assert.deepEqual(
      (await one.observe(plan)).map(({ says }) => says),
      ["web-1 is gone", "web-2 is gone"],
    );
  });

  it("refuses pods under other chaos, and a cluster without Chaos Mesh", async () => {
    const [one] = await injected(chaosMesh, web);
    assert.match(
      (await one.plan(web)).objections.join(),
      /^NetworkChaos firedrill-\w+ in shop is already active on web-1, web-2 in shop; delete it, or wait until it ends$/,
    );
    one.kubernetes.answers.push(failure(404, "NotFound"));
    assert.deepEqual((await one.plan(web)).objections, [
      "this cluster has no NetworkChaos resource; install Chaos Mesh 2, or use a built-in fault",
    ]);
  });

  it("accepts only settings that don't matter to the guard", () => {
    const { error } = chaosMesh.schema.safeParse({ chaos: "StressChaos", spec: { mode: "all" } });
    assert.match(error!.issues[0]!.message, /^leave out selector, mode, value, target, duration/);
    assert.equal(chaosMesh.schema.safeParse({ chaos: "AWSChaos", spec: {} }).success, false);
    const http = { chaos: "HTTPChaos", spec: { target: "Response", port: 80, abort: true } };
    assert.deepEqual(chaosMesh.schema.parse(http), http);
  });
});
