import assert from "node:assert/strict";
import { addresses, newUser, startHosts } from "./platform/index.ts";

const backend = `http.createServer((_, response) => response.end()).listen(7000)`;
const app = `http.createServer((request, response) => fetch("http://${addresses.m2}:7000", { signal: AbortSignal.timeout(500) }).then(() => 200, () => request.url === "/soft" ? 200 : 502).then((status) => response.writeHead(status).end())).listen(7001)`;

describe("host-dependency-loss", () => {
  for (const [path, code] of Object.entries({ soft: 0, hard: 1 }))
    it(`exits with ${code} for a ${path} dependency`, async () => {
      const hosts = await startHosts();
      const user = newUser(hosts);
      await hosts.sh("m2", `systemd-run ${process.execPath} -e '${backend}'`);
      await hosts.sh("m1", `systemd-run ${process.execPath} -e '${app}'`);
      await hosts.until("m1", `curl -fsm 2 ${addresses.m1}:7001`);
      const set = [
        "role=etcd",
        `host=${addresses.m2}`,
        "dependency-port=7000",
        `url=http://${addresses.m1}:7001/${path}`,
        "timeout=3s",
        "away-for=4s",
      ];
      await user.expectExit(code, "run", "host-dependency-loss", "--yes", ...set.flatMap((one) => ["--set", one]));
      assert.equal(user.runs.report().slos[0]!.exercise?.value, "exercised");
    });
});
