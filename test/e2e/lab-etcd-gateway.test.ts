import assert from "node:assert/strict";
import { askEtcd, enableAuth } from "../../lab/health.ts";
import { outerEtcds } from "./etcds.ts";
import { startLocalEtcd, type LocalEtcd } from "./local-etcd.ts";
import { eventually } from "../eventually.ts";

for (const { name, program } of outerEtcds)
  describe(`the lab's requests to ${name}`, () => {
    let etcd: LocalEtcd;
    before(async () => {
      etcd = await startLocalEtcd(1, { program });
    });
    after(() => etcd.close());

    it("are answered with and without authentication, even after a login has expired", async () => {
      const port = Number(new URL(etcd.endpoints[0]!).port);
      const ask = (path: string, asked: object = {}): Promise<unknown> =>
        askEtcd("127.0.0.1", "POST", `/v3/${path}`, asked, port);
      const status = async (): Promise<string> => ((await ask("maintenance/status")) as { leader: string }).leader;
      const leader = await status();
      await enableAuth("127.0.0.1", port);
      await enableAuth("127.0.0.1", port);
      assert.equal(await status(), leader);
      assert.deepEqual(((await ask("auth/user/list")) as { users: string[] }).users, ["root"]);
      await etcd.kill(0);
      etcd.start(0);
      await eventually("the member to answer again", async () => Boolean(await status()), { retryErrors: true });
      assert.deepEqual(((await ask("auth/user/list")) as { users: string[] }).users, ["root"]);
    });
  });
