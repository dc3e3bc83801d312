import assert from "node:assert/strict";
import { parse, stringify } from "yaml";
import { chooseDrill } from "../../../cli/drills/drill.ts";
import { stopInWords } from "../../../reports/words/gate.ts";
import { cellOfRun, withoutPrivateValues, stopForEntryUrl } from "../../../runner/campaigns/index.ts";
import { zoneDrill } from "../../../runner/campaigns/survey/planning/zone-drill.ts";
import { environmentSchema, withSecretsAsParameters } from "../../../runner/environment/index.ts";
import type { JudgedRun } from "../../../runner/judging/index.ts";
import { loadKinds } from "../../../runner/kinds/index.ts";
import { allowRefusals } from "../../../runner/planning/logins.ts";
import { demandsOf, trafficRefusals } from "../../../runner/planning/traffic.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { heldRun } from "../../reports/sample-runs.ts";
import { planOf } from "../../runner/campaigns/survey/three-cells.ts";

const pay = { url: "http://edge.shop.svc/pay?n={{n}}", method: "POST", body: "$literal" };
const environmentWith = (entry: object = pay, keys: object = {}) =>
  environmentSchema.parse({
    name: "staging",
    kubernetes: { kubeconfig: "/none", context: "none", namespaces: ["shop"] },
    observers: {},
    survey: { entryUrls: { pay: entry } },
    ...keys,
  });

async function load(drill: string, set: readonly string[] = [], variantFor = environmentWith()) {
  return (await chooseDrill(drill, await loadKinds(), { set: ["entry-urls=pay", ...set], variantFor })).scenario;
}

describe("an entry URL", () => {
  const untilUndo = { outageUntilUndo: "expected" };
  const limits: [drill: string, set: string[], limit: object][] = [
    ["survey-evicted", [], { always: true }],
    ["survey-rollout", ["no-failures=", "availability=99%"], { availability: 0.99 }],
    ["survey-pod-killed", ["served-again-within=7s"], { recoversWithin: 7_000 }],
    ["survey-pod-frozen", ["service="], { recoversWithin: 15_000 }],
    ["survey-zone-lost", [], { recoversWithin: 5_000 }],
    ["survey-machines-lost", [], { recoversWithin: 120_000 }],
    ["etcd-leader-loss", [], { longestOutage: 10_000 }],
    ["dependency-loss", [], { recoversWithin: 80_000, ...untilUndo }],
    ["dependency-loss-at-start", [], { recoversWithin: 180_000, ...untilUndo }],
  ];
  for (const [drill, set, limit] of limits)
    it(`has the limit of ${drill}, on new and on kept connections`, async () => {
      const { probes, slos, abort } = await load(drill, set);
      const names = ["entry-pay", "entry-pay-kept"];
      assert.deepEqual(
        slos.filter(({ probe }) => names.includes(probe)).map(({ name: _, ...slo }) => slo),
        names.map((probe) => ({ probe, ...limit })),
      );
      assert.deepEqual(
        names.map((name) => [probes[name]!["connection"], probes[name]!["rate"], probes[name]!["body"]]),
        [
          ["close", 10, "$literal"],
          ["keep-alive", 10, "$literal"],
        ],
      );
      assert.ok(names.every((name) => abort.some(({ probe }) => probe === name)));
    });

  it("is requested once while a zone is away, and judged by each service's limit", async () => {
    const cellOf = (service: string, set: object) => ({
      id: `${service}/zone-outage`,
      service,
      failure: "zone-outage" as const,
      entry: { id: `${service}-zone-outage`, drill: "survey-zone-lost", set: { "entry-urls": "pay", ...set } },
    });
    const cells = [
      cellOf("web", { service: "web", "http-headers": "host: shop.test" }),
      cellOf("db", { "served-again-within": "9s" }),
    ];
    const run = { zone: "a", cells, workloads: ["shop/deployment/web"], instances: [], includeOutages: false };
    const { text } = (await zoneDrill(run, environmentWith()))!;
    const { probes, slos } = loadScenario(text, { file: "zone", vocabulary: await loadKinds() });
    assert.partialDeepStrictEqual(probes, {
      "web--requests": { headers: { host: "shop.test" } },
      "entry-pay": { body: "$literal", rate: 10 },
    });
    assert.deepEqual(
      slos.flatMap(({ name, probe, recoversWithin }) =>
        probe === "entry-pay" ? [name.split(":")[0], recoversWithin] : [],
      ),
      ["web", 5_000, "db", 9_000],
    );
  });

  it("has its header values in neither the file of a zone's drill nor the survey's results, like a service", async () => {
    const set = { "entry-urls": "pay", service: "web", "http-headers": "host: shop.test, x-tenant: hush-1" };
    const entry = { id: "web-zone-outage", drill: "survey-zone-lost", set };
    const cells = [{ id: "web/zone-outage", service: "web", failure: "zone-outage" as const, entry }];
    const run = { zone: "a", cells, workloads: ["shop/deployment/web"], instances: [], includeOutages: false };
    const { text } = (await zoneDrill(run, environmentWith({ ...pay, headers: { "x-own": "$hush-2" } })))!;
    const written = withSecretsAsParameters(parse(text) as object, await loadKinds());
    assert.doesNotMatch(stringify(written.drill), /hush/);
    const options = { file: "zone", vocabulary: await loadKinds() };
    assert.deepEqual(
      loadScenario(stringify(written.drill), { ...options, set: written.set }).probes,
      loadScenario(text, options).probes,
    );

    const plan = planOf({}, set);
    const endpoint = { service: "web", port: 80, protocol: "http", headers: { host: "shop.test", "x-own": "hush-3" } };
    const services = plan.services.map((one) => ({ ...one, settings: { headers: "x-own: hush-3" }, endpoint }));
    const result = JSON.stringify(withoutPrivateValues({ ...plan, services } as typeof plan));
    assert.doesNotMatch(result, /hush/);
    assert.match(result, /"host":"shop\.test","x-own":"\*\*\*".*host: shop\.test, x-tenant: \*\*\*/);
  });

  it("waits as long as the callers of a dependency do, and gets none of a service's own settings", async () => {
    const { probes } = await load("dependency-loss", ["path=/cart", "http-method=PUT", "http-headers=x-a: 1"]);
    assert.partialDeepStrictEqual(probes, {
      requests: { method: "PUT", headers: { "x-a": "1" } },
      "entry-pay": { method: "POST", timeout: 8_000, path: "/pay?n={{n}}" },
    });
    assert.deepEqual(probes["entry-pay"]!["headers"], {});
  });

  it("is asked from a pod if its Service can't be read, and from here if it is outside", async () => {
    const routeOf = async (url: string) => {
      const probe = (await load("survey-evicted", [], environmentWith({ url }))).probes["entry-pay"]!;
      return [probe["url"], probe["observers"]];
    };
    assert.deepEqual(await routeOf("http://nginx.ingress.svc/"), ["http://nginx.ingress.svc/", { pods: 1 }]);
    assert.deepEqual(await routeOf("https://shop.test/"), ["https://shop.test/", undefined]);
  });

  it("obeys traffic, and the limits of its login", async () => {
    const environment = environmentWith(pay, {
      traffic: { hosts: ["other"], maxRate: "15/s", maxRequests: 1_000 },
      credentials: { "http://edge.shop.svc": { token: "canary-of-edge", allow: ["GET /**"] } },
    });
    const [scenario, kinds] = [await load("survey-evicted", [], environment), await loadKinds()];
    assert.match(
      trafficRefusals(demandsOf(scenario, kinds), environment, 1_000).join(),
      /entry-pay would send requests to edge\.shop\.svc:80, which is not among.*20\/s together/,
    );
    assert.match(allowRefusals(scenario, kinds, environment).join(), /entry-pay would send POST \/pay/);
  });

  it("has to be in the environment, and has no login of its own", async () => {
    await assert.rejects(load("survey-evicted", ["entry-urls=pya"]), /no entry URL pya.*pay/);
    assert.throws(() => environmentWith({ ...pay, headers: { Authorization: "x" } }), /under credentials/);
  });
});

describe("a survey with entry URLs", () => {
  const plan = { ...planOf({}, { "entry-urls": "pay" }), entryUrls: [{ name: "pay", ...pay }] };
  const runWith = (name: string, good: number, bad: number, ending = heldRun.run.ending): JudgedRun => {
    const probe = heldRun.probes[0]!;
    const requests = { lateMs: 0, latency: null, slices: [], statuses: { 201: good, 401: bad } };
    const stream = { ...probe.streams[0]!, good, bad, requests, reasons: [{ why: "401, expected 2xx", count: bad }] };
    return { ...heldRun, run: { ...heldRun.run, ending }, probes: [{ ...probe, name, streams: [stream] }] };
  };

  it("counts their answers apart from the service's own", () => {
    const judged = runWith("entry-pay-kept", 7, 2);
    const { requests, entryUrls } = cellOfRun(
      plan.cells[0]!,
      { run: "a", exitCode: 0, tookMs: 1, judged, error: "" },
      plan.entryUrls,
    );
    assert.deepEqual(entryUrls, [{ name: "pay", sent: 9, failed: 2, statuses: { 201: 7, 401: 2 } }]);
    assert.equal(requests, undefined);
  });

  it("ends if one of them fails before a fault, but not if a service does", () => {
    const noBaseline = { code: "no-baseline", forMs: 2_000, withinMs: 30_000, troubles: [] } as const;
    const stop = stopForEntryUrl(plan, runWith("entry-pay", 0, 300, noBaseline));
    assert.match(stopInWords(stop!), /^entry URL pay fails before any fault \(401/);
    assert.equal(stopForEntryUrl(plan, runWith("requests", 0, 300, noBaseline)), undefined);
    assert.equal(stopForEntryUrl(plan, runWith("entry-pay", 10, 300)), undefined);
  });
});
