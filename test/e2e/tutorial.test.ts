import assert from "node:assert/strict";
import { freePort, textAt, freePorts } from "../scratch.ts";
import { followPage } from "./follow-page.ts";

describe("a reader who has only Node", function () {
  this.timeout("10m");

  it("sees the tutorial's drill break, hold after the fix, and pass as a gate", async () => {
    const [shop, reviews] = await freePorts(2);
    const home = await followPage("docs/start/tutorial.md", { replace: { 7080: shop!, 7081: reviews! } });
    assert.match(textAt(home, "tutorial/junit.xml"), /<testsuite name="reviews-hang" [^>]*failures="0"/);
  });

  it("finds lost payments with the example plugin", async () => {
    await followPage("examples/plugin/README.md", { replace: { 7082: await freePort() } });
  });
});
