import assert from "node:assert/strict";
import { forecastText } from "../../../reports/forecast/text.ts";
import { compareForecasts, forecast, readPlatform, type Forecast } from "../../../runner/forecast/index.ts";
import { simulatedClock } from "../simulated-clock.ts";
import { RawCluster, type RawWorkload } from "./raw-cluster.ts";

const clock = simulatedClock();
const nodes = ["node-1", "node-2", "node-3"];
const nodeIp = { name: "NODE_IP", valueFrom: { fieldRef: { fieldPath: "status.hostIP" } } };
/** From linkerd's documentation. */
const sends = { env: [nodeIp, { name: "http_proxy", value: "$(NODE_IP):4140" }] };
const api: RawWorkload = { name: "api", on: nodes, container: sends };
const linkerd: RawWorkload = {
  name: "linkerd",
  kind: "DaemonSet",
  on: nodes,
  container: {
    ports: [
      { name: "outgoing", containerPort: 4140, hostPort: 4140 },
      { name: "admin", containerPort: 9990 },
    ],
  },
};

async function forecastWith(...workloads: readonly RawWorkload[]): Promise<Forecast> {
  const cluster = new RawCluster(clock, ["a", "b", "c"]);
  for (const workload of workloads) cluster.run(workload);
  return forecast(await clock.until(readPlatform(cluster.world(), clock)));
}

const cellOf = ({ services }: Forecast, name: string): Forecast["services"][number]["withoutMesh"] =>
  services.find((one) => one.name === `shop/${name}`)!.withoutMesh;

describe("the column for a node's mesh daemon", () => {
  it("shows how many pods still reach others, and which services are cut off", async () => {
    const made = await forecastWith(
      linkerd,
      { name: "api", on: ["node-1", "node-2", "node-2"], container: sends },
      { name: "reports", on: ["node-3"], container: sends },
      { name: "alone", on: ["node-3"] },
    );
    assert.deepEqual(made.mesh, { namespace: "shop", daemon: "daemonset/linkerd", port: 4140, missingOn: [] });
    assert.deepEqual(cellOf(made, "api"), { state: "weaker", left: 1, on: "node-2" });
    const { why, ...reports } = cellOf(made, "reports")!;
    assert.deepEqual(reports, { state: "unknown", left: 0, on: "node-3", cutOff: true });
    assert.match(why!, /it is not known whether it works without them/);
    assert.equal(cellOf(made, "alone")!.state, "fine");
    assert.match(
      forecastText(made),
      /linkerd lost [^]*one node [^]*shop\/reports .* cut off [^]*linkerd-kill-one-node --set namespace=shop --set daemon=daemonset\/linkerd/,
    );
    assert.match(
      made.risks.find(({ kind }) => kind === "node-daemon")!.says,
      /^2 workloads send through shop\/linkerd/,
    );
  });

  it("counts nodes where it is already down", async () => {
    const made = await forecastWith(
      { ...linkerd, on: ["node-1"] },
      { name: "api", on: ["node-1", "node-2"], container: sends },
    );
    assert.deepEqual(made.mesh!.missingOn, ["node-2"], "nobody sends through it on node-3");
    assert.equal(cellOf(made, "api")!.cutOff, true);
  });

  it("never reports an unknown as fine", async () => {
    const doubtful: Readonly<Record<string, Omit<RawWorkload, "name" | "on">>> = {
      "knows its node": { container: { env: [nodeIp] } },
      "shares its node’s network": { spec: { hostNetwork: true } },
      "is redirected": {
        spec: { initContainers: [{ name: "init", securityContext: { capabilities: { add: ["NET_ADMIN"] } } }] },
      },
    };
    for (const [what, workload] of Object.entries(doubtful)) {
      const made = await forecastWith(linkerd, api, { name: "odd", on: nodes, ...workload });
      assert.equal(cellOf(made, "odd")!.state, "unknown", what);
    }
    const incoming = {
      ...linkerd,
      container: {
        ports: [
          { name: "outgoing", containerPort: 4140, hostPort: 4140 },
          { name: "incoming", containerPort: 4141 },
        ],
      },
    };
    assert.equal(cellOf(await forecastWith(incoming, api, { name: "alone", on: nodes }), "alone")!.state, "unknown");
    const unclear = await forecastWith(
      linkerd,
      { name: "odd", on: nodes, container: { env: [nodeIp] } },
      { name: "alone", on: nodes },
    );
    assert.deepEqual([cellOf(unclear, "odd")!.state, cellOf(unclear, "alone")!.state], ["unknown", "unknown"]);
  });

  it("is absent for other daemons", async () => {
    const agent = { ...linkerd, name: "agent", container: { ports: [{ containerPort: 8126, hostPort: 8126 }] } };
    const made = await forecastWith(agent, {
      name: "api",
      on: nodes,
      container: { env: [nodeIp, { name: "AGENT", value: "http://$(NODE_IP):8126" }] },
    });
    assert.deepEqual([made.mesh, cellOf(made, "api")], [undefined, undefined]);
  });

  it("shows newly cut-off services in a comparison", async () => {
    const before = await forecastWith(linkerd, api, { name: "reports", on: ["node-3"] });
    const after = await forecastWith(linkerd, api, { name: "reports", on: ["node-3"], container: sends });
    assert.deepEqual(compareForecasts(before, after).worse, [
      { service: "shop/reports", says: "with the mesh daemon on one node lost it was fine, and is now cut off" },
    ]);
  });
});
