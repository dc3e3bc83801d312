import { followPage } from "../e2e/follow-page.ts";
import { freePort } from "../scratch.ts";
import { typed } from "./adapt.ts";

describe("the how-to for a local process", function () {
  this.timeout("2m");

  it("kills a service that a shell loop restarts", async () => {
    const port = await freePort();
    const serve = `require("http").createServer((_, response) => response.end()).listen(${port}, "127.0.0.1")`;
    await followPage("docs/how-to/local-service.md", {
      files: ["local.yaml"],
      before: typed(
        `(while true; do node -e '${serve}'; sleep 1; done) >/dev/null 2>&1 &`,
        `until (: </dev/tcp/127.0.0.1/${port}) 2>/dev/null; do sleep 0.1; done`,
      ),
      replace: { 8080: port },
    });
  });
});
