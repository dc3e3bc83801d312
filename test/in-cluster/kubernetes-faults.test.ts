import assert from "node:assert/strict";
import { clusterUnderTest } from "../e2e/cluster-under-test.ts";
import { expectExit } from "../e2e/firedrill.ts";
import { insideLab } from "../e2e/inside-lab.ts";
import { textAt } from "../scratch.ts";
import { verdictText } from "../verdict-text.ts";

/** The kinds that no catalogue drill uses. Each must leave nothing behind on a real cluster. */
describe("faults of Kubernetes, in the lab", () => {
  const cluster = clusterUnderTest();
  const kubectl = (...args: string[]): Promise<string> => cluster.kubectl("-n", "shop", ...args);
  /** What a run must leave unchanged: counts, templates, labels, annotations and policies, but not pod names. */
  const shop = async (): Promise<unknown> => {
    const { items } = JSON.parse(
      await kubectl("get", "deployments,daemonsets,networkpolicies,poddisruptionbudgets", "-o", "json"),
    ) as { items: { kind: string; metadata: Record<string, unknown>; spec: unknown }[] };
    const pods = JSON.parse(await kubectl("get", "pods", "-o", "json")) as {
      items: { metadata: { labels: object; annotations?: object } }[];
    };
    return {
      objects: items.map(({ kind, metadata: { name, labels, annotations }, spec }) => ({
        kind,
        name,
        labels,
        annotations,
        spec,
      })),
      pods: pods.items.map(({ metadata: { labels, annotations } }) => JSON.stringify({ labels, annotations })).sort(),
    };
  };
  /** For faults that leave a pod in its service while it doesn't answer. */
  const servedAgain = "recoversWithin: 50s, outageUntilUndo: expected";
  const run = (fault: string, served = "always: true") =>
    cluster.start(
      cluster.write({
        faults: [fault],
        probes: [
          "pods: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: shop, owner: deployment/web } }",
          "served: { kind: endpoints, every: 250ms, timeout: 2s, atLeast: 4, select: { namespace: shop, names: [web] } }",
          "rolled: { kind: workload-available, every: 250ms, timeout: 2s, select: { namespace: shop, owner: deployment/web } }",
        ],
        slos: [
          "name: every pod is ready, probe: pods, recoversWithin: 50s",
          `name: enough are served, probe: served, ${served}`,
          "name: all is of the newest version, probe: rolled, recoversWithin: 50s",
        ],
      }),
    );
  const held = async (running: ReturnType<typeof run>): Promise<void> => {
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 0, `${stdout}\n${stderr}`);
  };
  /** The targets of the run in progress, from its journal. */
  const targets = (): string[] => {
    const lines = textAt(cluster.runs.newest(), "journal.ndjson")
      .split("\n")
      .filter((line) => line.includes('"fault.intent"'));
    return lines.flatMap((line) =>
      (JSON.parse(line) as { targets: { name: string }[] }).targets.map(({ name }) => name),
    );
  };
  /** Whether each fault was seen to take effect, and how. */
  const seen = (): { took: boolean; says: string }[] => {
    const lines = textAt(cluster.runs.newest(), "journal.ndjson")
      .split("\n")
      .filter((line) => line.includes('"fault.effect"'));
    return lines.map((line) => JSON.parse(line) as { took: boolean; says: string });
  };
  const inconclusive = async (running: ReturnType<typeof run>): Promise<void> => {
    const { code, stdout, stderr } = await running.ended;
    assert.equal(code, 4, `${stdout}\n${stderr}`);
  };
  const said = (): string =>
    cluster.runs
      .report()
      .faults.map(({ undone }) => undone?.said ?? "")
      .join("; ");
  const web = "select: { namespace: shop, owner: deployment/web";

  it("container-signal stops a process, and resumes it", async () => {
    const before = await shop();
    const running = run(`id: stop, kind: container-signal, at: 0s, for: 5s, ${web}, pick: 1 }`, servedAgain);
    await running.says(/fault stop: injected/);
    await running.says(/pod not ready/);
    await held(running);
    assert.match(said(), /resumed /);
    assert.match(
      seen()
        .map(({ took, says }) => `${took} ${says}`)
        .join(),
      /^true perl \(\d+\) of web-\S+ is stopped$/,
    );
    assert.deepEqual(await shop(), before);
  });

  it("network-deny blocks a pod's real packets, and lets them through again", async () => {
    const before = await shop();
    const running = run(`id: cut, kind: network-deny, at: 0s, for: 15s, ${web}, pick: 1 }`, servedAgain);
    await running.says(/fault cut: injected/);
    const [pod] = targets();
    const address = await kubectl("get", "pod", pod!, "-o", "jsonpath={.status.podIP}");
    const answers = async (): Promise<boolean> => {
      const code = `require('node:http').get({ host: '${address}', port: 8080, timeout: 1500 }, () => process.exit(0)).on('timeout', () => process.exit(3)).on('error', () => process.exit(3))`;
      const { code: exit } = await insideLab(cluster.lab, process.execPath, "-e", code);
      return exit === 0;
    };
    assert.equal(await answers(), false, "cut off");
    await held(running);
    assert.equal(await answers(), true, "let in again");
    assert.match(said(), /deleted network policy firedrill-/);
    assert.match(
      seen()
        .map(({ took, says }) => `${took} ${says}`)
        .join(),
      /^true web-\S+ reached the API server and \S+ reached web-\S+ before, but neither does any more; existing connections may have survived$/,
    );
    assert.deepEqual(await shop(), before);
  });

  it("network-deny is not held where the network plugin enforces no policies", async () => {
    await expectExit(0, "lab", "sabotage", "no-network-policies", "on", "--lab", cluster.lab);
    await inconclusive(run(`id: cut, kind: network-deny, at: 0s, for: 5s, ${web}, pick: 1 }`));
    assert.match(
      seen()
        .map(({ took, says }) => `${took} ${says}`)
        .join(),
      /^false web-\S+ reaches the API server and \S+ reaches web-\S+ as before: does the network plugin enforce policies\?$/,
    );
  });

  it("container-signal ends a process that handles the signal, and refuses one that PID 1 ignores", async () => {
    await held(run(`id: end, kind: container-signal, at: 0s, signal: TERM, ${web}, pick: 1 }`, servedAgain));
    assert.match(
      seen()
        .map(({ took, says }) => `${took} ${says}`)
        .join(),
      /^true .*(has exited|is gone)( \(1 restart so far\))?$/,
    );
    const { code, stdout, stderr } = await run(
      `id: end, kind: container-signal, at: 0s, signal: QUIT, ${web}, pick: 1 }`,
    ).ended;
    assert.equal(code, 3, `${stdout}\n${stderr}`);
    assert.match(`${stdout}\n${stderr}`, /its PID 1 \(sh\) has no handler for QUIT, .*would ignore that signal/);
  });

  it("a rolling daemon-kill takes the next daemon once the previous one is back", async () => {
    const { stdout } = await cluster.run(
      0,
      cluster.write({
        faults: [
          "id: roll, kind: daemon-kill, at: 0s, rolling: true, select: { namespace: shop, owner: daemonset/agent, zone: eu-west-1a }",
        ],
        probes: [
          "agents: { kind: pods-ready, every: 250ms, timeout: 2s, select: { namespace: shop, owner: daemonset/agent } }",
        ],
        slos: ["name: every daemon is ready, probe: agents, recoversWithin: 50s"],
      }),
    );
    const { faults, waterfall } = cluster.runs.report();
    assert.equal(faults.length, 2, stdout);
    assert.ok(
      waterfall.every(({ whole }) => whole !== null),
      stdout,
    );
    const backMs = waterfall[0]!.steps.find(({ step }) => step === "ready")!.at!.max;
    assert.ok(
      faults[1]!.intentMs >= backMs,
      `the second was taken at ${faults[1]!.intentMs} ms, the first was ready at ${backMs} ms`,
    );
  });

  it("rollout-restart replaces every pod, within the budget", async () => {
    // A terminating pod counts as replaced.
    const names = async (): Promise<string[]> =>
      (
        await kubectl(
          "get",
          "pods",
          "-l",
          "app=web",
          "-o",
          "go-template={{range .items}}{{if not .metadata.deletionTimestamp}}{{.metadata.name}} {{end}}{{end}}",
        )
      )
        .trim()
        .split(" ");
    const before = await names();
    await held(run(`id: restart, kind: rollout-restart, at: 0s, ${web} }`));
    const after = await names();
    assert.deepEqual(
      after.filter((name) => before.includes(name)),
      [],
    );
    await kubectl("rollout", "pause", "deployment/web");
    const { code, stderr } = await run(`id: restart, kind: rollout-restart, at: 0s, ${web} }`).ended;
    assert.equal(code, 3, stderr);
    assert.match(stderr, /deployment\/web is paused/);
    await kubectl("rollout", "resume", "deployment/web");
  });

  it("pod-evict honours the disruption budget: a refusal is not an error, but then nothing was tested", async () => {
    const budget = {
      apiVersion: "policy/v1",
      kind: "PodDisruptionBudget",
      metadata: { name: "strict", namespace: "shop" },
      spec: { minAvailable: 6, selector: { matchLabels: { app: "web" } } },
    };
    await kubectl("delete", "poddisruptionbudgets", "--all");
    await cluster.apply(budget);
    const notes = (): string =>
      cluster.runs
        .report()
        .notes.map(({ text }) => text)
        .join("\n");
    await inconclusive(run(`id: evict, kind: pod-evict, at: 0s, within: 3s, ${web}, pick: 1 }`));
    assert.match(notes(), /was not evicted: its disruption budget refused \d+ times/);
    const drain = await run("id: drain, kind: node-drain, at: 0s, within: 3s, select: { pick: 1 }").ended;
    assert.equal(drain.code, 1, drain.stdout + drain.stderr);
    assert.match(
      verdictText(cluster.runs.report().verdict),
      /could not be drained[^]*Cause: disruption budget strict refused/,
    );
    await cluster.apply({ ...budget, metadata: { name: "second", namespace: "shop" } });
    const { code, stderr } = await run(`id: evict, kind: pod-evict, at: 0s, ${web}, pick: 1 }`).ended;
    assert.equal(code, 3, stderr);
    assert.match(stderr, /matches more than one disruption budget/);
  });
});
