import assert from "node:assert/strict";
import { createServer } from "node:http";
import { eventually } from "../eventually.ts";
import { afterTest, listen } from "../scratch.ts";
import { besideWitness } from "./beside-witness.ts";

describe("a witness whose first four addresses are down", () => {
  for (const [status, outcome] of [
    [200, "answer"],
    [503, "failure"],
  ] as const)
    it(`dates the fifth's ${outcome} from when it asked that one`, async () => {
      let fifthAsked = 0;
      const server = createServer(({ url }, response) => {
        if (url === "/5") fifthAsked += 1;
        response.writeHead(url === "/5" ? status : 503).end();
      });
      afterTest(() => server.close());
      const port = await listen(server);
      const at = [1, 2, 3, 4, 5].map((path) => `http://127.0.0.1:${port}/${path}`);
      const { testimony } = await besideWitness([{ about: { kinds: [], is: {} }, at }], () =>
        eventually("ten requests to the fifth", () => fifthAsked >= 10),
      );
      const [first] = testimony.asked;
      assert.equal(first!.said !== undefined, status === 200);
      assert.ok(first!.sentMs - testimony.startedMs >= 250, "it gives the first address that long");
    });
});
