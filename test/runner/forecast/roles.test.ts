import assert from "node:assert/strict";
import { plainStyle } from "../../../reports/format.ts";
import { forecastText } from "../../../reports/forecast/text.ts";
import { compareForecasts, forecast, type Forecast, type Snapshot } from "../../../runner/forecast/index.ts";
import { withMachines } from "../../../runner/forecast/reading/endpoints.ts";
import type { Instance } from "../../../runner/core/inventory.ts";
import { addNameServer, forecastWith, soundPlatform } from "./sound-platform.ts";

const cellOf = (
  { services, roles }: Forecast,
  id: string,
  role: string,
): Forecast["services"][number]["roles"][number] => services.find((one) => one.id === id)!.roles[roles.indexOf(role)]!;
const payments = "bank/deployment/payments";

/** DNS on a single node, which has its own role. */
function withLonelyNames(snapshot: Snapshot): void {
  snapshot.machines.find(({ id }) => id === "i-w5")!.roles = ["names"];
  addNameServer(snapshot, "node-5");
}

describe("the columns for a machine of each role", () => {
  it("show what the worst machine of that role takes down", () => {
    const made = forecastWith(({ pods }) =>
      pods.forEach((pod, index) => (pod.node = index === 0 ? "node-1" : "node-0")),
    );
    assert.deepEqual(made.roles, ["etcd", "worker"]);
    assert.deepEqual(cellOf(made, payments, "worker"), {
      things: [{ kind: "node", name: "node-0" }],
      state: "weaker",
      left: 1,
    });
    assert.deepEqual(
      [cellOf(made, payments, "etcd").state, cellOf(made, "etcd", "etcd").left, cellOf(made, "etcd", "worker").state],
      ["fine", 4, "fine"],
    );
  });

  it("never report an unknown as fine", () => {
    const names = cellOf(forecastWith(withLonelyNames), payments, "names");
    assert.deepEqual([names.state, names.things], ["unknown", [{ kind: "node", name: "node-5" }]]);
    assert.match(names.why!, /names do not resolve/);
    const idle = forecastWith(({ machines }) =>
      machines.push({ id: "db", name: "db", zone: "", roles: ["database"], diesWithIt: [] }),
    );
    assert.deepEqual(
      [cellOf(idle, payments, "database").state, cellOf(idle, "etcd", "database").state],
      ["unknown", "unknown"],
    );
    const unread = forecastWith(({ machines }) => machines.splice(5, 3));
    assert.match(cellOf(unread, payments, "etcd").why!, /the roles of some of its machines are not known/);
    const down = forecastWith(({ pods }) => pods.forEach((pod) => (pod.ready = false)));
    assert.deepEqual(
      down.roles.map((role) => cellOf(down, payments, role).state),
      ["down", "down"],
    );
  });

  it("are side by side in a wide terminal, and one per line in a narrow one", () => {
    const made = forecast(soundPlatform());
    const wide = forecastText(made);
    assert.match(wide, /one etcd +one worker/);
    const narrow = forecastText(made, { ...plainStyle, columns: 90 });
    assert.match(narrow, /^one etcd machine lost +weaker: etcd$/m);
    assert.match(narrow, /^one worker machine lost +weaker: bank\/payments$/m);
    assert.ok(
      narrow.split("\n").every((line) => line.length <= 90),
      narrow,
    );
  });

  it("name the smallest failures", () => {
    const made = forecastWith(({ etcd }) => void etcd!.members.splice(3));
    assert.match(forecastText(made), /^etcd .* any 2 of its 3 etcd machines$/m);
  });

  it("are compared when the single-machine column hasn't changed", () => {
    const before = forecastWith(({ pods }) => void pods.splice(1));
    const after = forecastWith(({ pods, machines }) => {
      pods.splice(1);
      machines.find(({ id }) => id === "i-w0")!.roles = ["etcd", "worker"];
    });
    assert.deepEqual(
      compareForecasts(before, after).worse.map(({ says }) => says),
      ["with one machine of role etcd lost it was fine, and is now down"],
    );
  });

  it("match nodes by address if the cluster doesn't name their machines", () => {
    const { nodes } = soundPlatform();
    const bare = nodes
      .slice(0, 3)
      .map(({ machine: _, ...node }, index) => ({ ...node, ...(index < 2 ? { address: `10.0.0.${index}` } : {}) }));
    const machines = [
      { id: "i-1", name: "a", address: "10.0.0.0" },
      { id: "i-2", name: "b", address: "192.168.0.1", addresses: ["10.0.0.1"] },
      { id: "i-3", name: "node-2", address: undefined },
    ] as unknown as Instance[];
    assert.deepEqual(
      withMachines(bare, machines).map(({ machine }) => machine),
      ["i-1", "i-2", "i-3"],
    );
  });
});
