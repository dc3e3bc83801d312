import assert from "node:assert/strict";
import { mayWe } from "../../../runner/platform/kubernetes/api.ts";
import {
  bindingsFor,
  examine,
  mayExec,
  notGranted,
  policyFor,
  rightsOf,
  rolesFor,
} from "../../../runner/planning/index.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";
import type { World } from "../../../runner/platform/world.ts";
import { sampleEnvironment } from "../sample-platform.ts";
import { drillOf } from "./every-kind.ts";

const kinds = await loadKinds();

const rightsFor = (...faults: object[]) => rightsOf([drillOf(...faults)], kinds);

describe("the permissions that drills need", () => {
  it("tell whether a run has to load the library for commands in containers", () => {
    const environment = { ...sampleEnvironment(), kubernetes: { kubeconfig: "config", context: "staging" } };
    const loads = (kind: string) => mayExec([drillOf({ kind })], kinds, environment);
    assert.deepEqual(["pod-kill", "network-deny", "cpu-throttle"].map(loads), [false, true, true]);
  });

  it("are in the selection's namespace where possible, and otherwise cluster-wide", () => {
    const rights = rightsFor({ kind: "pod-evict", select: { namespace: "shop" } });
    const roles = rolesFor(rights);
    assert.deepEqual(
      roles.map(({ kind, metadata }) => [kind, metadata.namespace]),
      [
        ["ClusterRole", undefined],
        ["Role", "shop"],
      ],
    );
    assert.deepEqual(
      roles[1]!.rules.map(({ resources, verbs }) => [resources[0], verbs]),
      [
        ["pods", ["get", "list"]],
        ["pods/eviction", ["create"]],
        ["daemonsets", ["list"]],
        ["deployments", ["list"]],
        ["replicasets", ["list"]],
        ["statefulsets", ["list"]],
      ],
    );
    assert.equal(policyFor(rights), null, "nothing of AWS is touched");
  });

  it("are cluster-wide, and listed once, if neither drill nor environment names a namespace", () => {
    const rights = rightsFor({ kind: "pod-kill" }, { kind: "pod-kill", select: { namespace: "shop" } });
    assert.deepEqual([...new Set(rights.rbac.map(({ namespace }) => namespace))], [undefined]);
  });

  const staging = sampleEnvironment({ kubernetes: { kubeconfig: "/k", context: "c", namespaces: ["shop", "ops"] } });
  /** The cluster-wide rules of each fault or probe. */
  const clusterWide = (...scenarios: Parameters<typeof rightsOf>[0]) =>
    rightsOf(scenarios, kinds, { looks: true, harness: true, environment: staging })
      .rbac.filter(({ namespace }) => namespace === undefined)
      .map(({ resource }) => resource);

  it("are in the environment's namespaces if a drill names none, except for what has no namespace", () => {
    const unscoped = ["namespaces", "nodes", "mutatingwebhookconfigurations", "validatingwebhookconfigurations"];
    const ofNodes = ["dependency-failure", "etcd-member-kill", "node-drain", "node-loss"];
    for (const [kind, { permissions }] of Object.entries(kinds.faults)) {
      if (!permissions.rbac) continue;
      const wide = clusterWide(drillOf({ kind }));
      assert.deepEqual(
        wide.filter((resource) => !unscoped.includes(resource)),
        ofNodes.includes(kind)
          ? ["pods", "daemonsets", "deployments", "replicasets", "statefulsets", "jobs", "leases"]
          : [],
        kind,
      );
    }
    for (const [kind, { needs, example }] of Object.entries(kinds.probes)) {
      if (!needs?.includes("kubernetes")) continue;
      assert.deepEqual(
        clusterWide({ ...drillOf(), probes: { p: { ...example, kind, select: undefined } } } as never),
        ["namespaces", "nodes"],
        kind,
      );
    }
    const { rbac } = rightsOf([drillOf({ kind: "pod-kill" })], kinds, { environment: staging });
    assert.deepEqual(
      rbac.filter(({ verbs }) => verbs.includes("delete")).map(({ namespace }) => namespace),
      ["ops", "shop"],
    );
  });

  it("include those for the environment's walls, in every drill", () => {
    const walled = {
      ...staging,
      reach: { ssm: {} },
      walls: { vault: { from: { role: "web" }, to: { role: "vault" }, ports: 22 } },
    };
    const { iam, platforms } = rightsOf([drillOf({ kind: "pod-kill" })], kinds, { environment: walled });
    assert.ok(iam.includes("ssm:SendCommand") && iam.includes("ec2:DescribeInstances"), iam.join());
    assert.ok(platforms.has("reach"));
  });

  it("include node access, to observe a fault's effect", () => {
    const reached = { ...staging, reach: { kubernetes: { image: "busybox", namespace: "ways" } } };
    const inWays = (kind: string) =>
      rightsOf([drillOf({ kind })], kinds, { looks: true, environment: reached }).rbac.flatMap(
        ({ namespace, resource }) => (namespace === "ways" ? [resource] : []),
      );
    assert.deepEqual(["pod-kill", "network-deny"].map(inWays), [[], ["pods", "pods/exec"]]);
  });

  it("include those of the lock and the watchdog in their namespaces, with bindings", () => {
    const environment = {
      ...staging,
      lock: { lease: { namespace: "locks", name: "x" } },
      watchdog: { job: { namespace: "dogs", image: "i", serviceAccount: "s" } },
    };
    const roles = rolesFor(rightsOf([], kinds, { harness: true, environment }));
    assert.deepEqual(
      roles.map(({ metadata, rules }) => [metadata.namespace, rules.flatMap(({ resources }) => resources).join()]),
      [
        [undefined, "namespaces,nodes"],
        ["dogs", "secrets,jobs"],
        ["locks", "leases"],
      ],
    );
    const bindings = bindingsFor(roles, [{ namespace: "dogs", name: "s" }]) as {
      kind: string;
      metadata: object;
      roleRef: { kind: string; name: string };
    }[];
    assert.deepEqual(
      bindings.map(({ kind, metadata, roleRef }) => [kind, metadata, roleRef.kind, roleRef.name]),
      roles.map(({ kind, metadata }) => [`${kind}Binding`, metadata, kind, "firedrill"]),
    );
    assert.deepEqual(bindingsFor(roles, []), []);
    const ofSecrets = (looks: boolean) =>
      rightsOf([], kinds, { harness: true, looks, environment })
        .rbac.filter(({ resource }) => resource === "secrets")
        .map(({ verbs }) => verbs.join());
    assert.deepEqual(
      [ofSecrets(false), ofSecrets(true)],
      [["create,delete,get,patch"], ["create,delete,get,list,patch"]],
      "a sweep does without the list where it has to",
    );
  });

  it("cover all pods if the environment denies some and a fault hits machines", () => {
    const denying = { ...staging, deny: { namespaces: ["kube-system"] } };
    const pods = (kind: string) =>
      rightsOf([drillOf({ kind })], kinds, { environment: denying }).rbac.filter(
        ({ resource, namespace }) => resource === "pods" && namespace === undefined,
      ).length;
    assert.deepEqual(["instance-stop", "pod-kill"].map(pods), [1, 0]);
  });

  it("limit firedrill's Lease to one namespace, as leader elections and heartbeats use Leases too", () => {
    const scenario = {
      ...drillOf({ kind: "pod-kill", select: { namespace: "shop" } }),
      probes: { api: { kind: "kube-api", every: 500, timeout: 2_000 } },
    } as never;
    const leases = (options?: Parameters<typeof rightsOf>[2]) =>
      rightsOf([scenario], kinds, options)
        .rbac.filter(({ resource }) => resource === "leases")
        .map(({ namespace, verbs }) => [namespace, verbs.join()]);
    assert.deepEqual(leases(), [["default", "create,delete,get,patch"]]);
    assert.deepEqual(
      leases({
        looks: true,
        environment: sampleEnvironment({ kubernetes: { kubeconfig: "/k", context: "c", namespaces: ["ops"] } }),
      }),
      [
        ["ops", "create,delete,get,list,patch"],
        ["shop", "list"],
      ],
    );
  });

  it("let kube-api find the API servers, but a run doesn't require that", () => {
    const scenario = {
      ...drillOf({ kind: "pod-kill", select: { namespace: "shop" } }),
      probes: { api: { kind: "kube-api", every: 500, timeout: 2_000 } },
    } as never;
    const environment = sampleEnvironment({ kubernetes: { kubeconfig: "/k", context: "c", namespaces: ["shop"] } });
    const inDefault = (looks: boolean) =>
      rolesFor(rightsOf([scenario], kinds, { looks, environment }))
        .filter(({ metadata }) => metadata.namespace === "default")
        .flatMap(({ rules }) => rules);
    assert.deepEqual(inDefault(true), [
      { apiGroups: ["discovery.k8s.io"], resources: ["endpointslices"], verbs: ["get"] },
    ]);
    assert.deepEqual(inDefault(false), []);
  });

  it("are enough for a sweep", () => {
    const { iam } = rightsFor({ kind: "instance-isolate" });
    assert.ok(iam.includes("ec2:DescribeTags"));
    const { rbac, iam: none } = rightsFor({ kind: "deployment-scale", select: { namespace: "shop" } });
    assert.deepEqual(none, []);
    assert.deepEqual(
      rbac.filter(({ resource }) => resource === "networkpolicies"),
      [{ apiGroup: "networking.k8s.io", resource: "networkpolicies", verbs: ["list"], namespace: "shop" }],
    );
  });

  it("name the platforms that a drill requires", () => {
    const platformsOf = (...kinds_: string[]): string[] =>
      [...rightsFor(...kinds_.map((kind) => ({ kind }))).platforms].sort();
    assert.deepEqual(platformsOf("etcd-member-kill"), [], "a member may be a machine or a pod");
    assert.deepEqual(platformsOf("asg-launch-failure", "etcd-member-kill"), ["aws"]);
    assert.deepEqual(platformsOf("node-loss"), ["aws", "kubernetes"]);
    assert.deepEqual(platformsOf("pod-kill"), ["kubernetes"]);
  });

  it("include the customer-managed key that a machine with an encrypted volume needs to restart", () => {
    assert.ok(rightsFor({ kind: "instance-stop" }).iam.includes("kms:CreateGrant"));
  });

  it("list the AWS actions, including reads", () => {
    const { iam } = rightsFor({ kind: "node-loss" });
    assert.deepEqual(iam, [
      "autoscaling:DescribeAutoScalingGroups",
      "autoscaling:DescribeScalingActivities",
      "ec2:DescribeAvailabilityZones",
      "ec2:DescribeInstanceAttribute",
      "ec2:DescribeInstances",
      "ec2:DescribeVolumes",
      "ec2:TerminateInstances",
    ]);
  });
});

describe("doctor", () => {
  it("asks in the API's format, and reports each missing permission", async () => {
    const asked: string[] = [];
    const connection = {
      request: async ({ body }: { body: { spec: { resourceAttributes: Record<string, string> } } }) => {
        const { verb, resource, subresource = "", namespace = "*" } = body.spec.resourceAttributes;
        asked.push(`${verb} ${resource} ${subresource} ${namespace}`);
        return { status: { allowed: subresource !== "eviction" } };
      },
    };
    assert.equal(
      await mayWe({ apiGroup: "", resource: "pods", verb: "delete", namespace: "shop" }, connection as never),
      true,
    );
    assert.deepEqual(asked, ["delete pods  shop"]);
    const environment = sampleEnvironment({ aws: undefined, kubernetes: { kubeconfig: "/k", context: "c" } });
    const world = { environment, kubernetes: async () => ({ connection }) } as unknown as World;
    const rights = rightsFor({ kind: "pod-evict", select: { namespace: "shop" } });
    const { missing, checked } = await examine(rights, world);
    assert.deepEqual(missing, ["Kubernetes: may not create pods/eviction in namespace shop"]);
    assert.ok(checked > 5);
  });

  it("checks the lock's permissions before a run, and the watchdog's only if there is an undo", async () => {
    const connection = {
      request: async ({ body }: { body: { spec: { resourceAttributes: { resource: string } } } }) => ({
        status: { allowed: !["leases", "jobs"].includes(body.spec.resourceAttributes.resource) },
      }),
    };
    const lease = { lease: { namespace: "locks", name: "x" } };
    const job = { namespace: "dogs", image: "i", serviceAccount: "s" };
    const lacks = async (
      kind: string,
      { lock, hasWatchdog = true }: { readonly lock?: object; readonly hasWatchdog?: boolean } = {},
    ): Promise<string> => {
      const environment = sampleEnvironment({
        aws: undefined,
        kubernetes: { kubeconfig: "/k", context: "c" },
        lock: lock ?? lease,
        watchdog: { job },
      });
      const world = { environment, kubernetes: async () => ({ connection }) } as unknown as World;
      return (
        await notGranted(
          { scenario: drillOf({ kind, select: { namespace: "shop" } }), kinds, hasWatchdog },
          world,
          () => [],
        )
      ).says.join("\n");
    };
    assert.match(await lacks("pod-kill"), /may not update leases \(coordination.k8s.io\) in namespace locks/);
    assert.doesNotMatch(await lacks("pod-kill"), /jobs/);
    assert.match(await lacks("deployment-scale"), /may not create jobs \(batch\) in namespace dogs/);
    assert.doesNotMatch(await lacks("deployment-scale", { hasWatchdog: false }), /jobs/);
    assert.match(
      await lacks("deployment-scale", { lock: { file: "/l" } }),
      /watchdog.job needs kubernetes, and a Lease as the lock.*: lock: \{ lease: /,
    );
  });

  it("reports what an EC2 dry run denies, and what can't be checked", async () => {
    const ec2 = {
      examples: async () => ({ instances: [] }),
      mayWe: async (action: string) =>
        action === "TerminateInstances" ? "denied" : action === "RunInstances" ? "unknown" : "allowed",
    };
    const world = { environment: sampleEnvironment(), ec2: async () => ec2 } as unknown as World;
    const { missing, unknown } = await examine(
      {
        iam: ["ec2:DescribeInstances", "ec2:TerminateInstances", "ec2:RunInstances", "autoscaling:SuspendProcesses"],
        rbac: [],
        platforms: new Set(),
      },
      world,
    );
    assert.deepEqual(missing, ["AWS: may not ec2:TerminateInstances"]);
    assert.deepEqual(unknown, ["ec2:RunInstances, autoscaling:SuspendProcesses: there is no dry run for these"]);
  });

  it("checks permissions of the undo, and irreversible ones only if EC2 has honoured every dry run so far", async () => {
    const asked: string[] = [];
    const answers: Record<string, () => unknown> = {
      PassRole: () => ({ lacks: "iam:PassRole", role: "arn:aws:iam::1:role/machine" }),
    };
    const ec2 = {
      examples: async () => ({ instances: [] }),
      mayWe: async (action: string) => (asked.push(action), answers[action]?.() ?? "allowed"),
    };
    const world = { environment: sampleEnvironment(), ec2: async () => ec2 } as unknown as World;
    const rights = rightsFor({ kind: "asg-launch-failure" }, { kind: "instance-terminate" });
    assert.deepEqual((await examine(rights, world)).missing, [
      "AWS: may not iam:PassRole on arn:aws:iam::1:role/machine",
    ]);
    assert.ok(asked.indexOf("TerminateInstances") > asked.indexOf("CreateLaunchTemplate"));
    asked.length = 0;
    answers["CreateLaunchTemplate"] = () => {
      throw new Error("carried out");
    };
    await assert.rejects(examine(rights, world), /carried out/);
    assert.ok(!asked.includes("TerminateInstances"));
  });
});
