import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { labStatus, type LabStatus } from "../../lab/index.ts";
import { expectExit, main, type Ended } from "../e2e/firedrill.ts";
import { quorumToLose } from "../e2e/quorum-to-lose.ts";
import { sharedKubernetesLab } from "../e2e/shared-lab.ts";
import { insideLab } from "../e2e/inside-lab.ts";
import { tempFolder, put } from "../scratch.ts";
import { waiter } from "../eventually.ts";

type Kubernetes = NonNullable<LabStatus["kubernetes"]>;

describe("the lab's Kubernetes", function () {
  this.timeout("10m");
  let lab: string;
  let folder: string;
  beforeEach(async function () {
    this.timeout("8m");
    lab = await sharedKubernetesLab();
    folder = tempFolder();
  });

  const inside = (...argv: string[]): Promise<Ended> => insideLab(lab, ...argv);
  const kubectl = async (...args: string[]): Promise<string> => {
    const { code, stdout, stderr } = await inside("kubectl", ...args);
    assert.equal(code, 0, `kubectl ${args.join(" ")}\n${stdout}\n${stderr}`);
    return stdout;
  };
  const cluster = async (): Promise<Kubernetes> => (await labStatus(lab)).kubernetes!;
  const webPodsIn = ({ pods }: Kubernetes) =>
    pods.filter((pod) => pod.namespace === "shop" && pod.name.startsWith("web-"));
  const webPods = async () => webPodsIn(await cluster());
  const until = waiter(async () => JSON.stringify(await cluster(), null, 1));
  /** Sends a pod an HTTP request from the harness's network. */
  const asked = async (address: string, port = 8080): Promise<string> => {
    const code = `require('node:http').get('http://${address}:${port}/', (r) => r.pipe(process.stdout)).on('error', (e) => { console.error(e.message); process.exit(1) })`;
    return (await inside(process.execPath, "-e", code)).stdout.trim();
  };
  const apply = async (...objects: object[]): Promise<void> => {
    const file = put(folder, "objects.json", objects.map((object) => JSON.stringify(object)).join("\n"));
    await kubectl("apply", "-f", file);
  };
  const podOf = (name: string, container: object, spec: object = {}) => ({
    apiVersion: "v1",
    kind: "Pod",
    metadata: { name, namespace: "default" },
    spec: { terminationGracePeriodSeconds: 1, containers: [{ name: "main", ...container }], ...spec },
  });
  const json = async <T>(...args: string[]): Promise<T> => JSON.parse(await kubectl(...args, "-o", "json")) as T;

  it("has six ready nodes in three zones, and pods that answer at addresses of their zone", async () => {
    const { nodes, whole, trouble } = await cluster();
    assert.equal(whole, true, trouble ?? "");
    assert.equal(nodes.length, 6);
    for (const zone of ["a", "b", "c"])
      assert.equal(nodes.filter((node) => node.zone === `eu-west-1${zone}`).length, 2);
    const wide = await kubectl("get", "nodes", "-o", "wide");
    assert.equal(wide.match(/ Ready /g)?.length, 6, wide);
    const pods = await webPods();
    assert.equal(pods.length, 6);
    for (const { name, node, address } of pods) {
      const { zone } = nodes.find((each) => each.name === node)!;
      assert.match(address!, new RegExp(`^10\\.200\\.${"abc".indexOf(zone.at(-1)!) + 1}\\.`));
      assert.equal(await asked(address!), `${name} ${node} ${zone}`);
    }
    const listed = await kubectl("get", "pods", "-n", "shop", "-o", "wide");
    for (const { address } of pods) assert.ok(listed.includes(address!), listed);
  });

  it("shows what a container wrote, and runs programs in it", async () => {
    const [pod] = await webPods();
    assert.equal(await kubectl("-n", "shop", "logs", pod!.name), `web: ${pod!.name} listens on 8080\n`);
    const shell = await inside(
      "kubectl",
      "-n",
      "shop",
      "exec",
      pod!.name,
      "--",
      "sh",
      "-c",
      "hostname; echo oh >&2; exit 7",
    );
    assert.deepEqual([shell.code, shell.stdout], [7, `${pod!.name}\n`]);
    assert.match(shell.stderr, /^oh\n[\s\S]*exit code 7/);
    const child = spawn(
      process.execPath,
      [main, "lab", "exec", "--lab", lab, "--", "kubectl", "-n", "shop", "exec", "-i", pod!.name, "--", "cat"],
      { stdio: ["pipe", "pipe", "inherit"] },
    );
    let heard = "";
    child.stdout.on("data", (chunk: Buffer) => (heard += chunk.toString()));
    child.stdin.end("through the wire\n");
    await new Promise((resolve) => child.once("close", resolve));
    assert.equal(heard, "through the wire\n");
    const typed = spawn(
      "script",
      [
        "-qec",
        [
          process.execPath,
          main,
          ...[
            "lab",
            "exec",
            "--lab",
            lab,
            "--",
            "kubectl",
            "-n",
            "shop",
            "exec",
            "-it",
            pod!.name,
            "--",
            "sh",
            "-c",
            '"tty; echo >/dev/null && echo there"',
          ],
        ].join(" "),
        "/dev/null",
      ],
      { stdio: ["ignore", "pipe", "inherit"] },
    );
    let shown = "";
    typed.stdout.setEncoding("utf8").on("data", (text: string) => (shown += text));
    await once(typed, "close");
    assert.match(shown, /\/dev\/pts\/\d+\s+there/, "a terminal");

    const missing = await inside("kubectl", "-n", "shop", "exec", pod!.name, "--", "/nope");
    assert.match(missing.stderr, /stat \/nope: no such file or directory/);
  });

  it("reports an unknown image", async () => {
    await apply(podOf("unknown", { image: "example/nothing:1" }));
    const reason = await until("an image that cannot be pulled", async () => {
      const pod = await json<{ status: { containerStatuses?: { state: { waiting?: { reason: string } } }[] } }>(
        "get",
        "pod",
        "unknown",
      );
      const found = pod.status.containerStatuses?.[0]?.state.waiting?.reason;
      return found !== "ContainerCreating" && found;
    });
    assert.match(reason, /^(ErrImagePull|ImagePullBackOff)$/);
    assert.match(await kubectl("get", "events"), /Failed to pull image "example\/nothing:1"/);
    await kubectl("delete", "pod", "unknown");
  });

  it("restarts crashed containers with back-off, and leaves finished ones alone", async () => {
    await apply(
      podOf("crashing", { image: "busybox", command: ["sh", "-c", "echo once; exit 3"] }),
      podOf(
        "done",
        { image: "busybox", command: ["sh", "-c", "echo $GREETING"], env: [{ name: "GREETING", value: "hello" }] },
        { restartPolicy: "Never" },
      ),
    );
    interface Shown {
      status: {
        phase: string;
        containerStatuses?: {
          restartCount: number;
          state: { waiting?: { reason: string } };
          lastState: { terminated?: { exitCode: number } };
        }[];
      };
    }
    const crashing = await until("a back-off", async () => {
      const [status] = (await json<Shown>("get", "pod", "crashing")).status.containerStatuses ?? [];
      return status?.state.waiting?.reason === "CrashLoopBackOff" && status;
    });
    assert.ok(crashing.restartCount >= 1);
    assert.equal(crashing.lastState.terminated?.exitCode, 3);
    await until(
      "the other to have succeeded",
      async () => (await json<Shown>("get", "pod", "done")).status.phase === "Succeeded",
    );
    assert.equal(await kubectl("logs", "done"), "hello\n");
    await kubectl("delete", "pod", "crashing", "done");
  });

  it("gives a terminating process its grace period, and no more", async () => {
    await apply(
      podOf(
        "stubborn",
        { image: "busybox", command: ["sh", "-c", 'trap "echo not yet" TERM; while :; do sleep 0.2; done'] },
        { terminationGracePeriodSeconds: 3 },
      ),
    );
    await kubectl("wait", "--for=condition=Ready", "pod/stubborn", "--timeout=60s");
    const startedMs = performance.now();
    await kubectl("delete", "pod", "stubborn");
    assert.ok(performance.now() - startedMs > 2_800, "it was killed before its grace was over");
  });

  it("forwards a node's port to a pod", async () => {
    await apply(
      podOf("ported", {
        image: "lab/web",
        ports: [{ containerPort: 8080, hostPort: 4140 }],
        env: [{ name: "POD_NAME", valueFrom: { fieldRef: { fieldPath: "metadata.name" } } }],
      }),
    );
    await kubectl("wait", "--for=condition=Ready", "pod/ported", "--timeout=60s");
    const { status } = await json<{ status: { hostIP: string } }>("get", "pod", "ported");
    await until("an answer on the port", async () => (await asked(status.hostIP, 4140)).startsWith("ported "));
    await kubectl("delete", "pod", "ported");
  });

  it("accepts no writes without etcd's quorum, while pods keep serving, and recovers by itself", async () => {
    const before = await webPods();
    const quorum = await quorumToLose(lab);
    await quorum.take();
    await until(
      "five members to be gone",
      async () => (await labStatus(lab)).members.filter(({ healthy }) => healthy).length === 0,
    );
    const refused = await inside(
      "kubectl",
      "create",
      "configmap",
      "lost",
      "--from-literal=a=b",
      "--request-timeout=3s",
    );
    assert.notEqual(refused.code, 0, "a write without a quorum");
    for (const { name, address } of before) assert.match(await asked(address!), new RegExp(`^${name} `));
    await quorum.giveBack();
    await until(
      "the API to take writes again",
      async () =>
        (await inside("kubectl", "create", "configmap", "kept", "--from-literal=a=b", "--request-timeout=5s")).code ===
        0,
    );
    // From the same snapshot: the next one has no pods if the API is slow.
    const whole = await until("a whole cluster", async () => {
      const seen = await cluster();
      return seen.whole && seen;
    });
    assert.deepEqual(
      webPodsIn(whole)
        .map(({ name }) => name)
        .sort(),
      before.map(({ name }) => name).sort(),
      "no pod was replaced",
    );
  });

  it("is healthy again after a reset, whatever was done to it", async () => {
    const { nodes } = await cluster();
    await kubectl("cordon", nodes[0]!.name);
    await kubectl("taint", "node", nodes[1]!.name, "dedicated=nobody:NoExecute");
    await kubectl("-n", "shop", "scale", "deployment/web", "--replicas=2");
    await apply(podOf("left", { image: "pause" }), {
      apiVersion: "networking.k8s.io/v1",
      kind: "NetworkPolicy",
      metadata: { name: "deny", namespace: "shop" },
      spec: { podSelector: { matchLabels: { app: "web" } }, policyTypes: ["Ingress"] },
    });
    await expectExit(0, "lab", "sabotage", "slow-start", "on", "--lab", lab);
    await expectExit(0, "lab", "reset", "--lab", lab);
    const status = await labStatus(lab);
    assert.equal(status.kubernetes?.whole, true, status.kubernetes?.trouble ?? "");
    assert.ok(status.sabotage.every(({ on }) => !on));
    assert.doesNotMatch(await kubectl("get", "pods"), /left/);
    assert.equal((await kubectl("get", "networkpolicies", "-A", "-o", "name")).trim(), "");
  });
});
