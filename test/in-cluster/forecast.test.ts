import assert from "node:assert/strict";
import type { Forecast } from "../../runner/forecast/report.ts";
import { ClusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectExit } from "../e2e/firedrill.ts";
import { sharedKubernetesLab } from "../e2e/shared-lab.ts";

const labels = { app: "lonely" };
const container = {
  name: "web",
  image: "lab/web",
  env: [{ name: "PORT", value: "8080" }],
  ports: [{ containerPort: 8080 }],
  readinessProbe: { httpGet: { path: "/healthz", port: 8080 }, periodSeconds: 1 },
};

describe("what a forecast claims of the lab", function () {
  this.timeout("5m");
  const cluster = new ClusterUnderTest(sharedKubernetesLab);
  beforeEach(() => cluster.begin());
  afterEach(async () => {
    await cluster.kubectl("delete", "deployment,service", "lonely", "--namespace", "shop", "--ignore-not-found");
    cluster.end();
  });

  it("is confirmed by drills, both for what fails and what survives", async () => {
    await cluster.apply(
      {
        apiVersion: "apps/v1",
        kind: "Deployment",
        metadata: { name: "lonely", namespace: "shop" },
        spec: {
          replicas: 1,
          selector: { matchLabels: labels },
          template: { metadata: { labels }, spec: { containers: [container] } },
        },
      },
      {
        apiVersion: "v1",
        kind: "Service",
        metadata: { name: "lonely", namespace: "shop" },
        spec: { selector: labels, ports: [{ port: 80, targetPort: 8080 }] },
      },
    );
    await cluster.kubectl("rollout", "status", "deployment/lonely", "--namespace", "shop", "--timeout=60s");
    const forecast = ["forecast", "--lab", cluster.lab, "--out", cluster.runs.path] as const;
    await expectExit(0, ...forecast, "--prove");
    const { claims, risks } = JSON.parse(
      (await expectExit(1, ...forecast, "--json", "--fail-on", "down")).stdout,
    ) as Forecast;
    assert.deepEqual(
      claims.map(({ id, proven }) => [id, proven?.as]),
      [
        ["one-machine shop/deployment/lonely", "confirmed"],
        ["survives shop/deployment/web", "confirmed"],
      ],
    );
    assert.equal(risks.find(({ takesDown }) => takesDown)!.proven!.as, "confirmed");
  });
});
