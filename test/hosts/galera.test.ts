// The witnesses are the mariadb client and the API's own log. Every run has to list exactly the ids that they find lost.
import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { galeraHealthChecks as healthChecks, lostPayments, runWitnessed, startGalera } from "./platform/index.ts";

// The API starts out on m1.
const select = { names: ["m1"] };
const cut = { for: "15s", select };
const server = { select, process: { unit: "mariadb.service" } };

describe("MariaDB with Galera, behind a payments API", () => {
  it("holds when a node is cut off, and rejoins", async () => {
    const { targets } = await runWitnessed(await startGalera(), 0, lostPayments(cut), { healthChecks });
    assert.partialDeepStrictEqual(targets, [{ state: "back", before: [{ code: "health-check", name: "synced" }] }]);
  });

  it("names the payments that a crashed node loses from a table that isn't replicated", async () => {
    const drill = lostPayments({ id: "kill", kind: "process-kill", for: undefined, ...server });
    const { seen } = await runWitnessed(await startGalera("MyISAM"), 1, drill, { healthChecks });
    assert.ok(seen.lost.length > 0);
  });

  it("holds when a stopped node takes longer to start than an undo may take", async () => {
    const galera = await startGalera();
    await galera.sh("m1", "echo START_DELAY=30 >/run/mariadb.env");
    const drill = lostPayments({ id: "stop", kind: "service-stop", for: "10s", ...server }, { undoTimeout: "15s" });
    await runWitnessed(galera, 0, drill);
  });

  describe("with a firewall that keeps a node from rejoining", () => {
    async function start() {
      const galera = await startGalera();
      const chains = ["input", "output"].map(
        (hook) => `chain ${hook} { type filter hook ${hook} priority 0; tcp dport 4567 tcp flags == syn drop; };`,
      );
      await galera.sh("m1", `nft 'table inet firewall { ${chains.join(" ")} }'`);
      return galera;
    }

    it("is not held with a health check, and names the member", async () => {
      const drill = lostPayments(cut, { timeout: "30s" });
      const { verdict, seen } = await runWitnessed(await start(), 4, drill, { healthChecks, lockedOut: "m1" });
      assert.deepEqual([seen.outside, seen.lost], [["m1"], []]);
      assert.match(verdictText(verdict), /Recovery: .*m1 fails health check synced/);
    });

    it("is not held without one either, as it has no connection to its peers", async () => {
      const drill = lostPayments(cut, { timeout: "30s" });
      const { verdict, seen } = await runWitnessed(await start(), 4, drill, { lockedOut: "m1" });
      assert.deepEqual(seen.outside, ["m1"]);
      assert.match(verdictText(verdict), /Recovery: .*m1 has not reconnected to its peers on port 4567/);
    });
  });
});
