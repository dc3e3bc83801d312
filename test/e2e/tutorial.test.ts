import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { dirname } from "node:path";
import { freePort, freePorts, textAt } from "../scratch.ts";
import { followPage } from "./follow-page.ts";

/** As on macOS: an ordinary user, and no /proc. */
const withoutProc = {
  shell: [
    ..."unshare --map-user=1000 --map-group=1000 --keep-caps --mount sh -c".split(" "),
    "mount -t tmpfs none /proc && exec setpriv --inh-caps=-all --ambient-caps=-all bash",
  ],
  // A dynamically linked Node otherwise finds its libraries through /proc.
  variables: { LD_ORIGIN_PATH: dirname(process.execPath) },
};

describe("a reader who has only Node", function () {
  this.timeout("10m");

  it("sees the tutorial's drill break, hold after the fix, and pass as a gate, without /proc", async () => {
    const [shop, reviews] = await freePorts(2);
    const home = await followPage("docs/start/tutorial.md", {
      replace: { 7080: shop!, 7081: reviews! },
      ...withoutProc,
    });
    assert.match(textAt(home, "tutorial/junit.xml"), /<testsuite name="reviews-hang" [^>]*failures="0"/);
    const [page] = globSync("tutorial/runs/*-gate-*/report.html", { cwd: home });
    assert.match(textAt(home, page!), /environment tutorial/);
  });

  it("finds lost payments with the example plugin", async () => {
    await followPage("examples/plugin/README.md", { replace: { 7082: await freePort() } });
  });
});
