import assert from "node:assert/strict";
import { forecastText } from "../../../reports/forecast/text.ts";
import type { Forecast, Snapshot } from "../../../runner/forecast/index.ts";
import { addNameServer, forecastWith } from "./sound-platform.ts";

/** The same platform with some of its nodes as the control plane. */
function withControlPlane(names: readonly string[], change: (snapshot: Snapshot) => void = () => {}): Forecast {
  return forecastWith((snapshot) => {
    for (const node of snapshot.nodes)
      if (names.includes(node.name)) node.labels = { "node-role.kubernetes.io/control-plane": "" };
    change(snapshot);
  });
}

const payments = ({ services }: Forecast): Forecast["services"][number] =>
  services.find(({ id }) => id === "bank/deployment/payments")!;

describe("the column for the loss of the control plane", () => {
  it("shows what keeps running without being replaced, for each service's worst majority", () => {
    const made = withControlPlane(["node-0", "node-1", "node-5"]);
    assert.deepEqual(made.controlPlane, { nodes: ["node-0", "node-1", "node-5"], needs: 2 });
    assert.deepEqual(payments(made).withoutApi, {
      things: [
        { kind: "node", name: "node-0" },
        { kind: "node", name: "node-1" },
      ],
      state: "weaker",
      left: 1,
      frozen: true,
    });
    assert.equal(
      made.services.find(({ id }) => id === "etcd")!.withoutApi!.frozen,
      undefined,
      "its machines need no API server",
    );
    assert.match(
      forecastText(made),
      / control +[^]* plane lost [^]*bank\/payments .* runs 1\/3 [^]*2 nodes of node-0, node-1, node-5/,
    );
  });

  it("is absent if the cluster shows no control plane nodes", () => {
    const made = forecastWith(() => {});
    assert.deepEqual([made.controlPlane, payments(made).withoutApi], [undefined, undefined]);
    assert.doesNotMatch(forecastText(made), /control plane/);
  });

  it("names what goes down with that majority and isn't rescheduled", () => {
    const made = withControlPlane(["node-0", "node-1", "node-2"], ({ pods }) => pods.pop());
    assert.deepEqual([payments(made).withoutApi!.state, payments(made).withoutApi!.back], ["down", "stays"]);
    assert.deepEqual(
      made.risks.map(({ id, proof }) => [id, proof?.drill]),
      [["with-control-plane bank/deployment/payments", "control-plane-quorum-loss"]],
    );
  });

  it("is unknown if DNS may be lost as well", () => {
    const made = withControlPlane(["node-3", "node-4", "node-5"], (snapshot) =>
      addNameServer(snapshot, "node-3", "node-4"),
    );
    assert.equal(payments(made).withoutApi!.state, "unknown");
    assert.match(payments(made).withoutApi!.why!, /names may not resolve/);
  });

  it("never claims rescheduling after a failure that also takes the majority", () => {
    const single = ({ pods, workloads }: Snapshot): void => void (pods.splice(1), (workloads[0]!.wants = 1));
    assert.equal(payments(withControlPlane(["node-1", "node-2", "node-4"], single)).worst!.back, "elsewhere");
    const made = withControlPlane(["node-0"], single);
    assert.deepEqual(
      [payments(made).worst!.back, made.risks.some(({ id }) => id === "control-plane-one-machine")],
      ["unknown", true],
    );
    assert.ok(
      withControlPlane(["node-0", "node-3", "node-1"]).risks.some(
        ({ id }) => id === "control-plane-one-zone eu-west-1a",
      ),
    );
  });
});
