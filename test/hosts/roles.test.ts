import assert from "node:assert/strict";
import { globSync } from "node:fs";
import type { JudgedRun } from "../../runner/judging/index.ts";
import { textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";
import { addresses, members, newUser, startDatabase, startHosts, type Hosts } from "./platform/index.ts";

const env = ["--env", "environments/default.yaml"];
const among = { names: members };
const select = { role: "primary" };
const watching = {
  probes: { primaries: { kind: "role-holders", role: "primary", every: "1s", timeout: "10s" } },
  baseline: { for: "1s" },
  slos: [{ name: "one primary at most", probe: "primaries", always: true }],
  recovery: { timeout: "2m", stableFor: "2s" },
};

async function primaryByCurl(hosts: Hosts): Promise<string> {
  const each = members.map((name) => `curl -sfo /dev/null -m 9 ${addresses[name]}:8008/primary && echo ${name}`);
  return hosts.until("laptop", `(${each.join("; ")}; true) | grep .`);
}

describe("a role that is looked up on real hosts", () => {
  it("is found by a command on each machine, whose warnings don't count", async () => {
    const hosts = await startHosts();
    for (const name of members) await hosts.sh(name, `echo ${name === "m2" ? "f" : "t"} > /var/recovery`);
    const user = newUser(hosts, {
      commands: { ask: { use: "lookup", run: ["sh", "-c", "echo warning >&2; cat /var/recovery"] } },
      roleLookups: { primary: { among, command: "ask", output: "f", onMachine: true, timeout: "30s" } },
    });
    const peers = { notRole: "primary" };
    const drill = user.drill({
      ...watching,
      faults: [{ id: "cut", kind: "network-cut", for: "3s", select, peers, failover: "optional" }],
    });
    await user.expectExit(0, "run", drill, ...env, "--yes");
    assert.match(verdictText(user.runs.report().verdict), /Fault: machine m2 \(the primary\) was cut off/);

    await hosts.sh("m3", "rm /var/recovery");
    const { stderr } = await user.expectExit(3, "plan", drill, ...env);
    assert.match(stderr, /m2 says yes \(its output is as expected\), m3 can't be asked \(exit code 1\)/);
  });

  it("follows Patroni's primary through each repeat of a gate", async () => {
    const bank = await startDatabase();
    const user = newUser(bank);
    const stop = { id: "stop", kind: "service-stop", for: "15s", select, process: { unit: "patroni.service" } };
    const first = await primaryByCurl(bank);
    const drill = user.drill({ ...watching, faults: [stop] });
    await user.expectExit(0, "gate", drill, "--repeat", "2", ...env, "--yes");
    const runs = globSync(`${user.runs.path}/**/report.json`).sort();
    const [one, two] = runs.map((path) => JSON.parse(textAt(path)) as JudgedRun);
    const holdersIn = (run = one!) => [...new Set(run.roles![0]!.segments.flatMap(({ holders }) => holders))];
    const second = holdersIn(one)[1]!;
    assert.deepEqual(
      [holdersIn(one), holdersIn(two)],
      [
        [first, second],
        [second, await primaryByCurl(bank)],
      ],
    );
    assert.match(
      verdictText(one!.verdict),
      new RegExp(`${first} \\(the primary\\) was stopped[^]*Not tested: whether ${first} acted as a second primary`),
    );
    assert.match(verdictText(two!.verdict), new RegExp(`${second} \\(the primary\\) was stopped`));
  });
});
