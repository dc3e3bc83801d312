import assert from "node:assert/strict";
import { worldAt } from "../worlds.ts";
import { startServer } from "../http/server.ts";

describe("a bucket in another region", () => {
  for (const [status, code] of [
    [301, "PermanentRedirect"],
    [400, "IllegalLocationConstraintException"],
  ] as const) {
    it(`is read there after ${status} ${code}, and from then on directly`, async () => {
      const signedFor: string[] = [];
      const server = await startServer(({ headers, url }, response) => {
        const region = /([\w-]+)\/s3\/aws4_request/.exec(headers.authorization!)![1]!;
        const refuse = (statusCode: number, why: string) =>
          response
            .writeHead(statusCode, { "content-type": "application/xml", "x-amz-bucket-region": "af-south-1" })
            .end(`<Error><Code>${why}</Code><Message>no</Message></Error>`);
        signedFor.push(region);
        if (region !== "af-south-1") refuse(status, code);
        else if (url!.includes("policy"))
          response.writeHead(200, { "content-type": "application/json" }).end('{"Statement":[]}');
        else refuse(404, "NoSuchPublicAccessBlockConfiguration");
      });
      const world = worldAt(server.url);
      try {
        const s3 = await world.s3();
        for (let look = 0; look < 2; look += 1)
          assert.deepEqual(await s3.access("backups"), { policy: { Statement: [] }, publicAccessBlock: undefined });
        assert.deepEqual(signedFor.toSorted(), [...Array<string>(4).fill("af-south-1"), "eu-west-1", "eu-west-1"]);
      } finally {
        await world.close();
        await server.close();
      }
    });
  }
});
