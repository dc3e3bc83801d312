import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Node, V1Pod } from "@kubernetes/client-node";
import { parse } from "yaml";
import { usualEnvironmentFile } from "../../cli/options.ts";
import type { SurveyResult } from "../../runner/campaigns/index.ts";
import { afterTest, textAt } from "../scratch.ts";
import { until } from "./cluster/api.ts";
import { createNamespace, newUser, useCluster, type Namespace } from "./cluster/index.ts";
import type { WorkloadOptions } from "./cluster/manifests.ts";

const zoneLabel = "topology.kubernetes.io/zone";
/** The nodes have it already, and have to opt in too. */
const optIn = { "kubernetes.io/os": "linux" };

/** With at most one pod in a zone. */
function spread(app: string, options: WorkloadOptions = {}): WorkloadOptions {
  const apart = [{ topologyKey: zoneLabel, labelSelector: { matchLabels: { app } } }];
  const pod = { affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: apart } } };
  return { labels: { app, ...optIn }, pod, ...options };
}

async function setUp(services: Record<string, WorkloadOptions>) {
  const shop = await createNamespace("survey-zones");
  await Promise.all(Object.entries(services).map(([name, options]) => shop.deploy(name, spread(name, options))));
  const user = newUser();
  await user.expectExit(0, "init", "--namespace", shop.name);
  const written = parse(textAt(user.folder, usualEnvironmentFile)) as { limits: object; traffic: object };
  const allow = (nodes: number) =>
    user.write("env.yaml", {
      ...written,
      optIn: { labels: optIn },
      limits: { ...written.limits, nodes },
      traffic: { ...written.traffic, maxRate: "100/s" },
      survey: { entryUrls: { shop: { url: `http://web.${shop.name}.svc/` } } },
    });
  return { shop, user, allow };
}

/** What kubectl shows. */
async function look(shop: Namespace) {
  const { items } = JSON.parse(await shop.kubectl("get", "nodes,pods", "--output=json")) as {
    items: (V1Node & V1Pod)[];
  };
  const nodes = items.filter(({ kind }) => kind === "Node");
  const zoneOf = (node = "") => nodes.find(({ metadata }) => metadata!.name === node)?.metadata!.labels![zoneLabel];
  const isMarked = ({ metadata, spec }: V1Node) =>
    spec!.unschedulable ??
    spec!.taints?.length ??
    Object.keys(metadata!.annotations!).some((key) => /firedrill/.test(key));
  return {
    closed: nodes.filter(({ spec }) => spec!.unschedulable).map(({ metadata }) => zoneOf(metadata!.name)!),
    marked: nodes.filter(isMarked).map(({ metadata }) => metadata!.name),
    pods: items
      .filter(({ kind }) => kind === "Pod")
      .map(({ metadata, spec, status }) => ({
        app: metadata!.labels!["app"] ?? "",
        name: metadata!.name,
        zone: zoneOf(spec!.nodeName),
        isReady: status!.conditions?.some((one) => one.type === "Ready" && one.status === "True") ?? false,
      })),
  };
}

describe("a survey that takes zones away", function () {
  this.timeout(600_000);
  useCluster();

  it("keeps the surveyed services out of each zone, judges each by its own requests, and spares all others", async () => {
    const { shop, user, allow } = await setUp({
      // Its third pod has nowhere to go until the zone is back.
      web: { replicas: 3 },
      // Its new pods get requests for 8 s before they listen.
      hasty: { readinessProbe: false, args: ["--start-ms=8000"] },
      exempt: { annotations: { "firedrill.dev/exempt": "zone-lost" } },
      stranger: { labels: { app: "stranger" } },
      single: { replicas: 1 },
    });
    const survey = ["survey", "--env", "env.yaml", "--yes"];
    allow(0);
    const { stdout: plan } = await user.expectExit(0, ...survey, "--plan");
    assert.match(plan, /^No whole zone is taken away: zone-a has 1 node to cordon, but limits.nodes is 0/m);
    assert.doesNotMatch(plan, /zone outage/);

    allow(1);
    const samples = [await look(shop)];
    const running = user.start(...survey, "--only", "zone-outage", "--json", "--junit", "junit.xml");
    while (running.child.exitCode === null) samples.push((await Promise.all([look(shop), sleep(1_000)]))[0]);
    const { stdout, stderr } = await running.ended;
    const { survey: id, cells, exitCode, zoneOutage } = JSON.parse(stdout) as SurveyResult;
    if (process.env["FIREDRILL_TEST_SHOW"]) console.log(stderr, stdout, textAt(user.folder, "runs", id, "survey.md"));
    assert.deepEqual(
      cells.map(({ service, state, skipped }) => `${service} ${skipped?.code ?? state}`),
      ["exempt exempt", "hasty broken", "single forecast-down", "stranger not-opted-in", "web held"],
      stderr + stdout,
    );
    assert.equal(exitCode, 1);
    const zones = ["zone-a", "zone-b", "zone-c"];
    const web = cells.at(-1)!;
    assert.deepEqual([zoneOutage!.zones, web.zones!.map(({ zone }) => zone)], [zones, zones]);
    assert.ok(web.kept!.sent > 0 && web.entryUrls![0]!.sent > 0, JSON.stringify(web));
    assert.ok(web.recovery!.min > zoneOutage!.awayMs - 1_000, "its third pod came back only with the zone");
    assert.match(textAt(user.folder, "junit.xml"), /name="zone outage"[^>]*classname="hasty"[^>]*>\s*<failure/);

    for (const zone of zones) {
      // The first look may fall between the cordon and the kill, and the last may straddle the undo.
      const whileAway = samples.filter(({ closed }) => closed.includes(zone)).slice(1, -1);
      assert.ok(whileAway.length >= 5, `${zone} was seen closed ${whileAway.length} times`);
      for (const { closed, pods } of whileAway) {
        assert.deepEqual(closed, [zone]);
        assert.deepEqual(
          pods.filter((pod) => pod.zone === zone && /web|hasty/.test(pod.app)),
          [],
        );
      }
    }
    const [before, after] = [samples[0]!, await look(shop)];
    const spared = ({ pods }: typeof after) => pods.filter(({ app }) => /exempt|stranger|single/.test(app));
    const ready = ({ pods }: typeof after) => pods.flatMap(({ app, isReady }) => (isReady && app) || []).sort();
    assert.deepEqual([after.marked, spared(after), ready(after)], [[], spared(before), ready(before)]);
  });

  it("is undone by recover after SIGKILL of the survey, its run and its watchdog", async () => {
    const { shop, user, allow } = await setUp({ web: { replicas: 3 } });
    allow(1);
    const recover = () => user.firedrill("recover", "--env", "env.yaml", "--yes");
    afterTest(recover);
    const { child, ended } = user.start("survey", "--env", "env.yaml", "--yes", "--only", "zone-outage");
    await until("a pod without a node", async () => (await look(shop)).pods.some(({ app, zone }) => app && !zone));
    for (const pid of familyOf(child.pid!)) process.kill(pid, "SIGKILL");
    await ended;
    assert.deepEqual((await look(shop)).closed, ["zone-a"]);

    assert.match((await user.expectExit(0, "recover", "--env", "env.yaml", "--yes")).stdout, /uncordoned/);
    await shop.rolledOut("web");
    const { marked, pods } = await look(shop);
    assert.deepEqual([marked, pods.map(({ zone }) => zone!).sort()], [[], ["zone-a", "zone-b", "zone-c"]]);
  });
});

function familyOf(pid: number): number[] {
  const all = execFileSync("ps", ["-e", "-o", "pid=,ppid="], { encoding: "utf8" }).trim().split("\n");
  const pairs = all.map((line) => line.trim().split(/ +/).map(Number));
  const below = (parent: number): number[] => [
    parent,
    ...pairs.flatMap(([own, its]) => (its === parent ? below(own!) : [])),
  ];
  return below(pid);
}
