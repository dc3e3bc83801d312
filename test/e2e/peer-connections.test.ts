import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { promisify } from "node:util";
import { listsPeerPorts } from "../../runner/targets/peer-connections.ts";
import { afterTest, listen } from "../scratch.ts";
import { toolsets, withTools } from "../toolsets.ts";

describe("the connections of a cluster's member", () => {
  it("are told from its clients' by every toolset", async () => {
    const ports: number[] = [];
    for (const localAddress of ["127.0.9.2", "127.0.9.3"]) {
      const server = createServer();
      ports.push(await listen(server));
      const socket = connect({ host: "127.0.0.1", port: ports.at(-1)!, localAddress });
      afterTest(() => void (socket.destroy(), server.close()));
      await once(socket, "connect");
    }
    await Promise.all(
      toolsets.map(async (toolset) => {
        const { stdout } = await promisify(execFile)("sh", ["-c", withTools(listsPeerPorts(["127.0.9.2"]), toolset)]);
        assert.equal(stdout, `port ${ports[0]!.toString(16).toUpperCase().padStart(4, "0")}\n`, toolset);
      }),
    );
  });
});
