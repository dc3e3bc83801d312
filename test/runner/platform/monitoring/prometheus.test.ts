import assert from "node:assert/strict";
import { QueryRefused } from "../../../../runner/platform/network.ts";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { environmentSchema } from "../../../../runner/environment/index.ts";
import { connect } from "../../../../runner/platform/index.ts";
import { startServer, type TestServer } from "../http/server.ts";

const token = "a-token-of-ours";

describe("the Prometheus client", () => {
  let server: TestServer;
  before(async () => {
    server = await startServer((request, response) => {
      const { authorization } = request.headers;
      if (authorization === "Bearer wrong") response.writeHead(403).end("no");
      else if (authorization !== `Bearer ${token}`) response.writeHead(401).end("who are you?");
      else response.end('{"status":"success","data":{"resultType":"scalar","result":[0,"7"]}}');
    });
  });
  after(() => server.close());

  async function asked(given?: string): Promise<unknown> {
    const environment = environmentSchema.parse({ name: "test", prometheus: { url: `${server.url}/`, token: given } });
    const world = connect(environment, { version: "0", clock: realClock, mask: createMask() });
    const client = await world.prometheus();
    try {
      return await client.query("up", AbortSignal.timeout(5_000));
    } finally {
      await world.close();
    }
  }

  it("sends its token with each query", async () => {
    assert.deepEqual(await asked(token), { samples: [{ labels: "", value: 7 }] });
    const { line, headers } = server.requests.at(-1)!;
    assert.deepEqual(
      [line, headers.authorization, headers["user-agent"]],
      ["GET /api/v1/query?query=up HTTP/1.1", `Bearer ${token}`, "firedrill/0"],
    );
  });

  it("says what to do if the token is missing or rejected, and never prints it", async () => {
    await assert.rejects(
      asked(),
      new QueryRefused(
        `Prometheus answers 401 (who are you?); list ${server.url} under credentials in the environment file`,
      ),
    );
    assert.equal(server.requests.at(-1)!.headers.authorization, undefined);
    await assert.rejects(
      asked("wrong"),
      new QueryRefused(
        "Prometheus answers 403 ([hidden, see quoteResponses]); check prometheus.token in the environment file",
      ),
    );
  });
});
