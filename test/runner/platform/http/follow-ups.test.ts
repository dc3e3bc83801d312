import assert from "node:assert/strict";
import { createServer } from "node:http";
import type { FollowUp } from "../../../../runner/platform/index.ts";
import { requestSchema } from "../../../../scenarios/traffic.ts";
import { afterTest, listen } from "../../../scratch.ts";
import { worldFor } from "../../../world.ts";

/** @param statuses the server's answers in turn; 0 is none */
async function start(path: string, statuses: number[], method = "GET") {
  const paths: string[] = [];
  const server = createServer((request, response) => {
    const status = statuses[paths.push(request.url!) - 1]!;
    if (status > 0) response.writeHead(status).end();
  });
  const url = `http://127.0.0.1:${await listen(server)}${path}`;
  const http = await worldFor({ traffic: { hosts: ["127.0.0.1"], maxRate: "50/s", maxRequests: 100 } }).http();
  const sender = http.sender(requestSchema.parse({ url, method }));
  afterTest(() => (sender.close(), server.close().closeAllConnections()));
  return { sender, paths };
}

describe("the follow-up of a failed HTTP request", () => {
  it("asks for the same key until it is served", async () => {
    const { sender, paths } = await start("/{{n}}/{{uuid}}", [503, 503, 0, 200]);
    let followUp: FollowUp | undefined;
    await new Promise((resolve) => void sender.send(resolve, false, undefined, 7, (own) => (followUp = own)));
    const results: string[] = [];
    for (const timeoutMs of [10_000, 500, 10_000])
      results.push(await followUp!(timeoutMs, new AbortController().signal));
    assert.deepEqual(results, ["failed", "failed", "served"]);
    assert.match(paths[0]!, /^\/7\/[\da-f-]{36}$/);
    assert.equal(new Set(paths).size, 1);
  });

  it("is only for reads with a key in their URL", async () => {
    const cases = [start("/{{n}}", []), start("/{{n}}", [], "POST"), start("/health", [])];
    const areFollowed = (await Promise.all(cases)).map(({ sender }) => sender.keys !== undefined);
    assert.deepEqual(areFollowed, [true, false, false]);
  });
});
