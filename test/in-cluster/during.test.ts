import assert from "node:assert/strict";
import { join } from "node:path";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { root, startFiredrill } from "../e2e/firedrill.ts";
import { besideWitness, expectAgreement } from "../witness/beside-witness.ts";
import { textAt } from "../scratch.ts";

const port = 8_099;

/** One pod that answers at the address of its node, and is down while it is replaced. */
function web(nodeName: string): object {
  const labels = { app: "alone" };
  const container = {
    name: "web",
    image: "lab/web",
    env: [{ name: "PORT", value: String(port) }],
    readinessProbe: { httpGet: { port }, periodSeconds: 1 },
  };
  const first = { name: "migrate", image: "busybox", command: ["sleep", "2"] };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name: "alone", namespace: "shop", labels },
    spec: {
      replicas: 1,
      strategy: { type: "Recreate" },
      selector: { matchLabels: labels },
      template: {
        metadata: { labels },
        spec: {
          nodeName,
          hostNetwork: true,
          terminationGracePeriodSeconds: 1,
          initContainers: [first],
          containers: [container],
        },
      },
    },
  };
}

describe("firedrill during, in the lab with Kubernetes", function () {
  this.timeout("8m");
  const cluster = clusterUnderTest();

  it("measures kubectl rollout restart, as a witness does", async () => {
    const [node, address] = (
      await cluster.kubectl(
        "get",
        "nodes",
        "-l",
        "!node-role.kubernetes.io/control-plane",
        "-o",
        'jsonpath={.items[0].metadata.name} {.items[0].status.addresses[?(@.type=="InternalIP")].address}',
      )
    ).split(" ");
    await cluster.apply(web(node!));
    await cluster.kubectl("-n", "shop", "rollout", "status", "deployment/alone", "--timeout=60s");
    const url = `http://${address}:${port}/`;
    const environment = join(root, "environments", `lab-${cluster.lab}.yaml`);
    const [, KUBECONFIG] = /kubeconfig: (\S+)/.exec(textAt(environment))!;
    const restart =
      "kubectl rollout restart -n shop deployment/alone && kubectl rollout status -n shop deployment/alone --timeout=60s";
    const {
      ended: { code, stderr },
      testimony,
    } = await besideWitness(
      [{ about: { kinds: ["http"], is: { url, method: "GET", via: "direct" } }, at: [url] }],
      () =>
        startFiredrill(
          [
            "during",
            "--env",
            environment,
            "--out",
            cluster.runs.path,
            "--probe",
            `http ${url}`,
            "--",
            "sh",
            "-c",
            restart,
          ],
          { env: { ...process.env, KUBECONFIG } },
        ).ended,
      cluster.lab,
    );
    assert.equal(code, 0, stderr);
    const report = cluster.runs.report();
    expectAgreement(report, report.probes[0]!.name, testimony);
    assert.equal(report.run.drill, "during-kubectl-rollout");
  });
});
