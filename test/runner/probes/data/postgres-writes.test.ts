import assert from "node:assert/strict";
import type { ResolveContext } from "../../../../runner/kinds/index.ts";
import probe from "../../../../runner/probes/data/postgres-writes/postgres-writes.ts";
import { worldFor } from "../../../world.ts";

describe("postgres-writes in a drill that fails an RDS database over", () => {
  const at = (name: string) => ({ url: `postgres://${name}.c9ak.eu-west-1.rds.amazonaws.com/db`, username: "kim" });
  async function databaseFor(postgres: object, settings = {}): Promise<unknown> {
    const context = { world: worldFor({ postgres }), hit: [{ kind: "database", name: "orders" }] };
    const spec = { kind: "postgres-writes", ...probe.schema.parse(settings) };
    return (await probe.resolve!(spec as never, context as unknown as ResolveContext)).spec["database"];
  }

  it("writes to the database that is hit", async () => {
    assert.equal(await databaseFor({ old: at("orders-old"), shop: at("orders") }), "shop");
  });

  it("writes to no other, unless the drill names it", async () => {
    await assert.rejects(databaseFor({ proxy: at("pool") }), /no URL under postgres is an endpoint of orders/);
    assert.equal(await databaseFor({ proxy: at("pool") }, { database: "proxy" }), "proxy");
  });
});
