import assert from "node:assert/strict";
import { loadKinds } from "../../runner/kinds/kinds.ts";
import { delayKeys } from "../../runner/faults/mesh/mesh-latency/mesh-latency.ts";
import type { FakeAws } from "../runner/faults/aws/fake-aws.ts";
import { verdictText } from "../verdict-text.ts";
import { someTargets } from "./some-targets.ts";
import { liveThrough, type Life } from "./whole-life.ts";
import { awsError } from "../runner/faults/fake-errors.ts";

const { faults } = await loadKinds();

/** In EC2's words. */
function notAllowed(what: string): Error {
  return awsError("UnauthorizedOperation", `You are not authorized to perform this operation: ${what}`);
}

/** Someone replaces all machines, disks, groups, pods and workloads, keeping their names. */
function replaceAll(aws: FakeAws): void {
  aws.managed.deleteAll();
  for (const instance of aws.instances.values()) instance.state = "terminated";
  aws.balancers.forEach((one, index) => aws.balancers.splice(index, 1, { ...one, arn: `${one.arn}-next` }));
  for (const things of [aws.volumes, aws.interfaces, aws.groups]) things.clear();
  for (const [key, object] of aws.kubernetes.objects) {
    const [resource = ""] = key.split(" ");
    if (resource !== "nodes" && resource !== "namespaces")
      aws.kubernetes.put(resource, {
        ...structuredClone(object),
        metadata: { ...structuredClone(object.metadata), uid: `${object.metadata.uid}-next`, annotations: {} },
      });
  }
}

/** Someone replaces all that {@link replaceAll} does, and the nodes too. */
function replaceAllAndNodes(aws: FakeAws): void {
  replaceAll(aws);
  for (const node of aws.kubernetes.all("nodes"))
    aws.kubernetes.put("nodes", { ...node, metadata: { ...node.metadata, uid: `${node.metadata.uid}-next` } });
}

function hitsOnlyNodes({ entries }: Life): boolean {
  const faults = entries.flatMap((entry) => (entry.type === "plan" ? entry.plan.faults : []));
  const targets = faults.flatMap((fault) => fault.targets);
  return targets.length > 0 && targets.every(({ kind }) => kind === "node");
}

/** Kinds whose undo is unaffected by {@link replaceAll}, with the reason. */
const outlives: Readonly<Record<string, string>> = {
  command: "only its own program knows what it has changed",
  "edge-rule": "its rule is in a web ACL, which nobody has replaced",
  "fis-experiment": "a machine that is stopped is replaced by its group, as the plan foretells",
  "instance-isolate": "a machine that fails its health checks is replaced by its group",
  "instance-stop": "a machine that is stopped is replaced by its group, as the plan foretells",
  "node-drain": "it cordons nodes, which nobody has replaced; its pods are to be replaced",
  "zone-partition": "it changes subnets, which nobody has replaced",
};

/** How someone else edits what a kind has changed, during the fault. */
const edits: Readonly<Record<string, (aws: FakeAws) => void>> = {
  "asg-launch-failure": (aws) =>
    aws.groups.forEach((group) => (group.launchTemplate = { id: "lt-theirs", version: "1" })),
  "chaos-mesh": (aws) => takeMarks(aws, "networkchaos"),
  "container-signal": (aws) => takeMarks(aws, "pods"),
  "cpu-throttle": ({ kubernetes }) =>
    eachPod(kubernetes, (pod) => {
      pod.spec.containers[0].resources.limits.cpu = "321m";
      pod.status.containerStatuses[0].resources.limits.cpu = "321m";
    }),
  "daemon-stop": (aws) => takeMarks(aws, "pods"),
  "deployment-scale": ({ kubernetes }) =>
    kubernetes.put("deployments", {
      ...kubernetes.get("deployments", "web"),
      spec: { ...kubernetes.get("deployments", "web").spec, replicas: 3 },
    }),
  "etcd-space": ({ etcd }) => etcd.outOfSpace.add("beef"),
  "instance-isolate": (aws) => aws.interfaces.forEach((one) => (one.groups = ["sg-theirs"])),
  "instance-stop": (aws) =>
    aws.instances.forEach((one) => (one.tags = { ...one.tags, "firedrill:run": "theirs", "firedrill:fault": "f" })),
  "mesh-latency": ({ kubernetes }) =>
    eachPod(
      kubernetes,
      (pod) => (pod.metadata.annotations = { ...pod.metadata.annotations, [delayKeys.delay]: '{"ms":7}' }),
    ),
  "network-deny": (aws) => takeMarks(aws, "networkpolicies"),
  "node-drain": (aws) => takeMarks(aws, "nodes"),
  "route-delay": (aws) => takeMarks(aws, "httproutes"),
  "route-error": (aws) => takeMarks(aws, "httproutes"),
  "volume-detach": (aws) =>
    aws.volumes.forEach(
      (one) =>
        one.attachment ??
        Object.assign(one, {
          state: "in-use",
          attachment: { instanceId: "i-9", state: "attached", device: "/dev/sdz" },
        }),
    ),
  "zone-partition": (aws) => {
    const ours = [...aws.acls.values()].find(({ id }) => id !== "acl-main")!;
    aws.acls.set("acl-theirs", { ...aws.acls.get("acl-main")!, id: "acl-theirs", ties: ours.ties });
    ours.ties = {};
  },
};

/** Kinds that someone else may end early, with the reason. */
const mayEnd: Readonly<Record<string, string>> = {
  "zonal-shift": "it is a response, and breaks nothing",
};

const onMachine =
  "it adds a process, a rule or a file of its own to a machine, or stops what runs there: others can only end that";
const onlyEnds = "others can only end it, which is what its undo does";

/** Kinds whose changes nobody can edit, with the reason. */
const noEdits: Readonly<Record<string, string>> = {
  "asg-suspend": onlyEnds,
  "clock-skew": "it is set right by the machine's own count of time, whatever others have set",
  command: "only its own program knows what it has changed",
  "cpu-pressure": onMachine,
  "dependency-failure": onMachine,
  "disk-fail": onMachine,
  "disk-fill": onMachine,
  "disk-slow": onMachine,
  "dns-failure": onMachine,
  "edge-rule": "its marks are part of its rule: who changes them makes another",
  "fis-experiment": onlyEnds,
  "memory-pressure": onMachine,
  "network-cut": onMachine,
  "network-slow": onMachine,
  "process-pause": onMachine,
  "service-stop": onMachine,
  "zonal-shift": onlyEnds,
  "zone-power-loss": onlyEnds,
};

/** Someone rewrites the annotations without ours; the fault's changes stay. */
function takeMarks({ kubernetes }: FakeAws, resource: string): void {
  for (const object of kubernetes.all(resource)) object.metadata.annotations = {};
}

/** The platform's settings, without ownership tags. */
function settings({ groups, interfaces, volumes, kubernetes, acls, etcd }: FakeAws): unknown {
  const pods = kubernetes.all("pods").map((pod) => [pod.spec, pod.metadata.annotations?.[delayKeys.delay]]);
  return structuredClone([
    [...groups.values()].map(({ launchTemplate }) => launchTemplate),
    [...interfaces.values()].map((one) => one.groups),
    kubernetes.get("deployments", "web").spec.replicas,
    acls.get("acl-theirs")?.ties,
    [...volumes.values()].map(({ attachment }) => attachment?.instanceId),
    etcd.outOfSpace.has("beef"),
    pods,
  ]);
}

function eachPod(
  kubernetes: FakeAws["kubernetes"],
  change: (pod: ReturnType<FakeAws["kubernetes"]["get"]>) => void,
): void {
  for (const object of kubernetes.all("pods")) {
    change(object);
    kubernetes.put("pods", object);
  }
}

function assertNotHeld({ run: { verdict } }: Life, advice = ""): void {
  assert.notEqual(verdict.value, "held", `${verdictText(verdict)}\n${advice}`);
}

describe("a drill whose service is never affected", () => {
  for (const [kind, fault] of Object.entries(faults)) {
    // Chores fail in ways of their own: see test/runner/faults/etcd/etcd-chores.test.ts.
    if (fault.traits?.isChore) continue;
    // It changes nothing on the platform: see test/runner/faults/services/surge.test.ts.
    if (fault.raisesLoad) continue;
    describe(`with ${kind}`, () => {
      const spec = someTargets(fault);

      it("is held when the fault took effect and was undone; a response had nothing to fix", async () => {
        const { run, done } = await liveThrough({ fault, spec });
        const isSeen = done!.effect?.value === "seen" && !fault.responds;
        assert.equal(run.verdict.value, isSeen ? "held" : "inconclusive", verdictText(run.verdict));
        if (fault.responds) assert.match(verdictText(run.verdict), /had nothing to fix/);
        const { effect } = done!;
        assert.ok(
          effect?.value === "seen" || effect?.value === "unobservable",
          "the kind says how its effect is seen, or why it is not",
        );
      });

      it("is not held when the platform accepts the calls and does nothing", async () => {
        const life = await liveThrough({ fault, spec, before: (aws) => (aws.meddle = () => "ignored") });
        assertNotHeld(life);
      });

      it("is not held when others have replaced all its targets", async () => {
        const life = await liveThrough({ fault, spec, atLast: replaceAllAndNodes });
        assertNotHeld(life);
        // Replaced nodes could hide that a fault overlooks its replaced pods or machines.
        if (!hitsOnlyNodes(life)) assertNotHeld(await liveThrough({ fault, spec, atLast: replaceAll }));
      });

      if (!fault.undo) return;

      it("is not held, and needs a human, when the injection is allowed and the undo is denied", async () => {
        const { run } = await liveThrough({ fault, spec, beforeUndo: (aws) => (aws.meddle = notAllowed) });
        assert.equal(run.verdict.exitCode, 6, verdictText(run.verdict));
      });

      if (fault.leavesTrace) {
        it("is held when it was undone before AWS reported its effect", async () => {
          const { run } = await liveThrough({
            fault,
            spec,
            lastsMs: 3_000,
            before: (aws, clock) => aws.tellsLate({ ms: 15_000 }, clock),
          });
          assert.equal(run.verdict.value, "held", verdictText(run.verdict));
        });
      }

      it("ends in the same state when AWS reports everything four minutes late", async () => {
        const [prompt, late] = [
          await liveThrough({ fault, spec }),
          await liveThrough({ fault, spec, before: (aws, clock) => aws.tellsLate({ ms: 240_000 }, clock) }),
        ];
        assert.equal(late.done!.undone?.verified, true, verdictText(late.run.verdict));
        assert.deepEqual(late.aws.state(), prompt.aws.state());
      });

      it(
        outlives[kind]
          ? `is restored though others have replaced all that it could: ${outlives[kind]}`
          : "is not held when others have replaced meanwhile what it has hit",
        async () => {
          const life = await liveThrough({ fault, spec, meanwhile: replaceAll });
          if (outlives[kind]) assert.equal(life.done!.undone?.verified, true, verdictText(life.run.verdict));
          else assertNotHeld(life, `If replaceAll doesn't affect the undo of ${kind}, say why in outlives.`);
        },
      );

      it(
        mayEnd[kind]
          ? `may be ended by others before its time: ${mayEnd[kind]}`
          : "is not held when others have ended it before its time",
        async () => {
          const life = await liveThrough({ fault, spec, endedMeanwhile: true });
          assert.equal(life.done!.undone?.verified, true, verdictText(life.run.verdict));
          assert.equal(
            /^Inconclusive: The fault ended before firedrill undid it/.test(verdictText(life.run.verdict)),
            mayEnd[kind] === undefined,
            verdictText(life.run.verdict),
          );
        },
      );

      const edit = edits[kind];
      if (!edit)
        return void it("can be ended by someone else, but not edited", () =>
          assert.ok(noEdits[kind], `say in edits what others make of ${kind}, or in noEdits why they can't`));

      it("is not held when someone else changed the same thing, and keeps their change", async () => {
        let theirs: unknown;
        const life = await liveThrough({
          fault,
          spec,
          meanwhile: edit,
          beforeUndo: (aws) => (theirs ??= settings(aws)),
        });
        assertNotHeld(life);
        assert.match(
          verdictText(life.run.verdict),
          /^Inconclusive: .*\n(Recovery: not restored: |Cause: the undo of “f” failed: .* somebody has removed its ownership tags; restore it by hand)/s,
        );
        assert.deepEqual(settings(life.aws), theirs);
      });
    });
  }
});
