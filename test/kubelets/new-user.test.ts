import assert from "node:assert/strict";
import { verdictText } from "../verdict-text.ts";
import { createNamespace, newUser, until, useCluster, type WorkloadOptions } from "./cluster/index.ts";

/** Three commands: `init`, the opt-in that it prints, and `run`. @returns the failures that each side counted */
async function firstDrill(options: WorkloadOptions, exitCode: number) {
  const team = await createNamespace("kubelets-team");
  await team.deploy("checkout", options);
  const user = newUser({ kubeconfig: await team.admin(), place: "laptop" });

  const { stdout } = await user.expectExit(0, "init", "--namespace", team.name);
  const [, optIn] = /^allow +(kubectl .*)/m.exec(stdout) ?? assert.fail(stdout);
  await user.shell(optIn!);
  // At the drill's own rate, so that the counts can be compared.
  const client = await team.client("checkout", { perSecond: 20 });
  await user.expectExit(exitCode, "run", "pod-kill", "--set", "workload=checkout", "--yes");
  const seen = await client.stop();

  const { probes, slos, verdict, targets } = user.report();
  const requests = probes.find(({ kind }) => kind === "http")?.streams[0];
  assert.ok(requests && requests.good > 0, "no request was measured");
  assert.equal(slos.find(({ probe }) => probe === "requests")?.verdict, exitCode === 0 ? "held" : "broken");
  await until("only the workload to be left", async () => (await team.pods("app!=checkout")).length === 0);
  assert.equal(await team.kubectl("get", "jobs", "--output=name"), "");
  return { reported: requests.bad, sent: requests.good + requests.bad, seen, verdict, targets };
}

describe("a new user, with the admin role in one namespace and only the API server in reach", () => {
  useCluster();

  it("learns that a sound service survives a killed pod, as an independent client confirms", async () => {
    const { sent, seen, verdict } = await firstDrill({}, 0);
    assert.match(verdictText(verdict), /Not tested: only \/healthz is requested; .*--set path=/);
    assert.ok(seen.failed < 0.1 * sent, JSON.stringify(seen.outcomes));
  });

  it("learns that a pod is ready before it listens, from about as many failed requests as that client counts", async () => {
    const { reported, seen, verdict, targets } = await firstDrill(
      { readinessProbe: false, args: ["--start-ms=8000"] },
      1,
    );
    assert.match(verdict.headline, /requests/i);
    assert.ok(targets[0]!.back!.max > 8_000, JSON.stringify(targets));
    // kube-proxy picks a pod at random for each connection.
    assert.ok(reported > seen.failed / 2 && reported < seen.failed * 2, `${reported} against ${seen.failed}`);
  });
});
