import assert from "node:assert/strict";
import { textAt } from "../scratch.ts";
import { addImages, createNamespace, from, newUser, run, until, useCluster, workload } from "./cluster/index.ts";

const image = "docker.io/test/etcd:1";
const names = ["etcd-0", "etcd-1", "etcd-2"];

/** A StatefulSet whose members each have a Service, and keep their data on one node. @returns their client URLs */
async function deployEtcd(team: Awaited<ReturnType<typeof createNamespace>>): Promise<string[]> {
  await addImages({ name: image, programs: ["/usr/bin/etcd"], entrypoint: ["etcd"] });
  const ports = [
    { name: "client", port: 2379 },
    { name: "peer", port: 2380 },
  ];
  await team.apply(
    ...names.map((name) => ({
      apiVersion: "v1",
      kind: "Service",
      metadata: { name },
      spec: { selector: { "statefulset.kubernetes.io/pod-name": name }, publishNotReadyAddresses: true, ports },
    })),
  );
  const urlOf = (name: string, port: number): string => `http://${name}.${team.name}.svc.cluster.local:${port}`;
  const [deployment] = workload("etcd", {
    replicas: names.length,
    readinessProbe: false,
    args: [
      "--name=$(POD)",
      "--data-dir=/data/$(POD)",
      "--listen-client-urls=http://0.0.0.0:2379",
      "--listen-peer-urls=http://0.0.0.0:2380",
      `--advertise-client-urls=${urlOf("$(POD)", 2379)}`,
      `--initial-advertise-peer-urls=${urlOf("$(POD)", 2380)}`,
      `--initial-cluster=${names.map((name) => `${name}=${urlOf(name, 2380)}`).join()}`,
    ],
    container: {
      image,
      ports: ports.map(({ name, port }) => ({ name, containerPort: port })),
      env: [{ name: "POD", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
      volumeMounts: [{ name: "data", mountPath: "/data" }],
    },
    pod: {
      nodeName: "node-a",
      enableServiceLinks: false,
      volumes: [{ name: "data", hostPath: { path: `/var/lib/${team.name}`, type: "DirectoryOrCreate" } }],
    },
  });
  await team.apply({
    ...deployment,
    kind: "StatefulSet",
    spec: { ...deployment.spec, podManagementPolicy: "Parallel" },
  });
  const addresses = await team.kubectl("get", "services", "--output=jsonpath={.items[*].spec.clusterIP}");
  return addresses.split(" ").map((address) => `http://${address}:2379`);
}

describe("the basic etcd drills on a StatefulSet", () => {
  useCluster();

  it("replace one pod each, and lose quorum as etcdctl confirms", async function () {
    this.timeout(600_000);
    const team = await createNamespace("etcd", { labels: { drills: "allowed" } });
    const endpoints = await deployEtcd(team);
    const health = `etcdctl --endpoints ${endpoints.join()} --command-timeout 3s endpoint health 2>&1 || true`;
    const untilHealthy = (count: number) =>
      until(
        `${count} healthy members`,
        async () => (await run(from("inside", "sh", "-c", health))).split("is healthy").length === count + 1,
      );
    await untilHealthy(3);
    const user = newUser({ place: "inside" });
    const { stdout } = await user.expectExit(
      0,
      "init",
      "--namespace",
      team.name,
      ...endpoints.flatMap((url) => ["--etcd", url]),
    );

    assert.match(stdout, /raise etcdMembersDown and pods to 2 or more, and podsOfWorkload to all/);
    const file = "environments/default.yaml";
    user.write(
      file,
      textAt(user.folder, file)
        .replaceAll(/(pods|Down): 1\b/g, "$1: 2")
        .replace(/(podsOfWorkload:) [\d%]+/, "$1 all"),
    );
    await Promise.all([user.expectExit(0, "run", "etcd-quorum-loss", "--yes"), untilHealthy(0)]);
    await untilHealthy(3);

    const uids = async () => (await team.pods("app=etcd")).map(({ metadata }) => metadata!.uid);
    for (const drill of ["etcd-leader-loss", "etcd-member-loss"]) {
      const before = await uids();
      await user.expectExit(0, "run", drill, "--yes");
      assert.equal((await uids()).filter((uid) => !before.includes(uid)).length, 1);
      await untilHealthy(3);
    }
  });
});
