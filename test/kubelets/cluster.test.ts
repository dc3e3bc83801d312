import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { defaultNodeShellImage } from "../../runner/environment/connection-settings.ts";
import { collect } from "../e2e/firedrill.ts";
import { afterTest } from "../scratch.ts";
import { kubectlCommand } from "./cluster/api.ts";
import {
  createNamespace,
  from,
  images,
  kubectl,
  nodes,
  run,
  until,
  useCluster,
  type Namespace,
} from "./cluster/index.ts";

describe("the cluster with real kubelets", () => {
  useCluster();
  let shop: Namespace;
  before(async () => {
    shop = await createNamespace("kubelets");
    await Promise.all([
      shop.deploy("back", { replicas: 1 }),
      shop.deploy("front", { replicas: 1, args: ["--upstream=http://back/"] }),
      shop.deploy("shell", {
        replicas: 1,
        readinessProbe: false,
        container: { image: defaultNodeShellImage, command: ["sleep", "1d"], securityContext: { privileged: true } },
        pod: { hostPID: true, nodeName: nodes[1]!.name },
      }),
    ]);
  });
  after("remove the pods, which would make later drains be refused", () =>
    shop.kubectl("delete", "namespace", shop.name),
  );
  const curl = ["curl", "--silent", "--show-error", "--noproxy", "*"];

  it("shows a hostPID pod its own node's processes, and no others", async () => {
    const processes = await shop.kubectl("exec", "deploy/shell", "--", "ps", "-o", "comm");
    assert.deepEqual(processes.match(/^(kubelet|etcd)$/gm), ["kubelet"]);
    assert.equal(
      await shop.kubectl("exec", "deploy/shell", "--", "nsenter", "-t1", "-m", "-u", "uname", "-n"),
      "node-b\n",
    );
  });

  it("lets the laptop reach the API server, but no pod", async () => {
    const url = `http://${(await shop.pods("app=back"))[0]!.status!.podIP}:8080`;
    assert.match(await run(from("inside", ...curl, url)), /^back-/);
    await assert.rejects(run(from("laptop", ...curl, "--max-time", "1", url)), /\(28\)/);
    const asTeam = ["kubectl", "--cache-dir=", `--kubeconfig=${await shop.admin()}`, "get"];
    assert.match(await run(from("laptop", ...asTeam, "pods")), /back-/);
    await assert.rejects(run(from("laptop", ...asTeam, "nodes")), /Forbidden/);
  });

  it("lets the API server reach pods, by proxy and by port-forward", async () => {
    assert.match(await kubectl("get", "--raw", `/api/v1/namespaces/${shop.name}/services/back:80/proxy/`), /^back-/);
    const [program, ...args] = kubectlCommand("port-forward", `--namespace=${shop.name}`, "deploy/back", ":8080");
    const forward = collect(spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] }));
    afterTest(() => forward.child.kill());
    const [address] = await forward.says(/127\.0\.0\.1:\d+/);
    assert.match(await run(from("inside", ...curl, address)), /^back-/);
  });

  it("runs the application as PID 1 without a shell, as an ephemeral container sees", async () => {
    const pod = (await shop.pods("app=back"))[0]!.metadata!.name!;
    await assert.rejects(shop.kubectl("exec", pod, "--", "sh"), /not found/);
    await shop.kubectl(
      "debug",
      pod,
      `--image=${images.node}`,
      "--target=app",
      "--container=debug",
      "--",
      "sh",
      "-c",
      "nft -v && ps",
    );
    await until(
      "its end",
      async () => (await shop.pods("app=back"))[0]!.status!.ephemeralContainerStatuses?.[0]?.state?.terminated,
    );
    assert.match(await shop.kubectl("logs", pod, "debug"), /^ +1 .*node \/app.mjs/m);
  });

  it("has an independent client, which sees a Service fail when the one that it calls by name is gone", async () => {
    const client = await shop.client("front");
    await shop.kubectl("scale", "deploy/back", "--replicas=0");
    await until("failures", () => client.seen().outcomes[502]);
    assert.ok((await client.stop()).failed > 0);
  });
});
