import assert from "node:assert/strict";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { loadKinds, type TrafficDemand } from "../../../runner/kinds/index.ts";
import {
  demandsOf,
  etcdDemandsOf,
  etcdRateRefusal,
  hostsToConnectTo,
  trafficRefusals,
} from "../../../runner/planning/traffic.ts";
import { vantageWarnings } from "../../../runner/planning/predict.ts";
import { loadScenario } from "../../../scenarios/load.ts";
import { samplePlatform } from "../sample-platform.ts";
import { faultOn, machinesOf } from "./sample-plan.ts";

const kinds = await loadKinds();
const traffic = { hosts: ["payments", "*.example.com", "10.200.1.20:4140"], maxRate: "100/s", maxRequests: 10_000 };
const environment = environmentSchema.parse({ name: "staging", traffic });

function demand(host: string, perSecond = 10): TrafficDemand {
  return { who: "probe pay", hosts: [host], perSecond };
}

describe("the hosts whose addresses a plan shows", () => {
  it("leave out a name that only the proxy of a node resolves", () => {
    const hostsOf = (more: object): string[] =>
      hostsToConnectTo(
        { probes: { pay: { kind: "http", url: "http://payments/", rate: 1, ...more } } },
        kinds,
        environment,
      );
    assert.deepEqual([hostsOf({}), hostsOf({ via: "node-local" })], [["payments:80"], []]);
  });
});

describe("the requests that an environment allows", () => {
  for (const host of ["payments:80", "payments:8080", "api.example.com:443", "10.200.1.20:4140"]) {
    it(`allow ${host}`, () => assert.deepEqual(trafficRefusals([demand(host)], environment, 60_000), []));
  }

  for (const host of ["cards:80", "payments.example.org:80", "example.com:80", "10.200.1.20:22", "payments.evil:80"]) {
    it(`exclude ${host}, with a remedy`, () => {
      const [refusal] = trafficRefusals([demand(host)], environment, 60_000);
      assert.equal(
        refusal,
        `probe pay would send requests to ${host}, which is not among the traffic.hosts of environment staging (payments, *.example.com, 10.200.1.20:4140); add it there, or use another host`,
      );
    });
  }

  it("are none by default", () => {
    const refusals = trafficRefusals([demand("payments:80")], environmentSchema.parse({ name: "bare" }), 60_000);
    assert.deepEqual(refusals, [
      "probe pay would send requests to payments:80, but environment bare allows no requests; list the allowed hosts in its traffic.hosts, with traffic.maxRate and traffic.maxRequests",
    ]);
  });

  it("are limited in rate, across the whole drill", () => {
    const [refusal, ...more] = trafficRefusals(
      [demand("payments:80", 60), { ...demand("payments:80", 50), who: "load shop" }],
      environment,
      1_000,
    );
    assert.deepEqual(more, []);
    assert.equal(
      refusal,
      "probe pay, load shop would send 110/s together, but traffic.maxRate of environment staging is 100/s; send less, or raise the limit",
    );
  });

  it("are limited in count, over the drill's longest duration", () => {
    assert.deepEqual(trafficRefusals([demand("payments:80", 10)], environment, 1_000_000), []);
    const [refusal] = trafficRefusals([demand("payments:80", 10)], environment, 1_000_100);
    assert.match(
      refusal!,
      /^probe pay would send up to 10001 requests in 16 min 41 s, .* traffic\.maxRequests of environment staging is 10000; send less/,
    );
    assert.match(
      trafficRefusals([demand("payments:80")], environment, undefined)[0]!,
      /cannot tell how many requests.*; look again/,
    );
  });
});

const drill = (probe: string, more = ""): string => `name: pay
title: Pay
why: to see
probes: { pay: ${probe} }
baseline: { for: 3s }
faults: [ { id: zone, kind: instance-terminate, select: { zone: eu-west-1a } } ]
slos: [ { name: s, probe: pay, availability: 99.9%, during: recovery } ]
recovery: { timeout: 1m, stableFor: 3s }
${more}`;
const load = (probe: string, more?: string) =>
  loadScenario(drill(probe, more), { file: "pay.yaml", vocabulary: kinds });

describe("a drill that sends requests", () => {
  it("lists its targets and rates: hosts with ports, proxies, and loads by endpoint", () => {
    const scenario = load(
      "{ kind: http, url: https://pay.example.com/x, rate: 30/m, every: 2s }",
      `load:
  shop:
    rate: 200/s
    ramp: 10s
    endpoints:
      read: { url: http://shop/items, weight: 9 }
      buy: { url: http://shop/orders, method: POST, body: '{}', proxy: 10.0.0.1:4140 }
`,
    );
    assert.deepEqual(demandsOf(scenario, kinds), [
      { who: "probe pay", hosts: ["pay.example.com:443"], perSecond: 0.5 },
      { who: "load shop", hosts: ["shop:80", "10.0.0.1:4140"], perSecond: 200 },
    ]);
  });

  const shadowed = (shadow: string): string => `load:
  shop:
    rate: 200/s
    endpoints:
      read: { url: http://shop/items?page=1, weight: 9 }
      near: { url: http://shop/items, weight: 10, proxy: 10.0.0.1:4140 }
      buy: { url: http://shop/orders, method: POST, body: '{}' }
    shadow: ${shadow}
`;
  const pay = "{ kind: http, url: http://pay/, rate: 1/s, every: 1s }";

  it("counts shadow copies as separate requests, to a host that must be listed", () => {
    const [, demand] = demandsOf(load(pay, shadowed("{ to: http://shop-next:8080/v2, of: [read, near] }")), kinds);
    assert.deepEqual(demand, {
      who: "load shop",
      hosts: ["shop:80", "10.0.0.1:4140", "shop-next:8080"],
      perSecond: 390,
    });
    const refusals = trafficRefusals(
      [demand],
      environmentSchema.parse({ name: "e", traffic: { ...traffic, hosts: ["shop", "10.0.0.1"] } }),
      60_000,
    );
    assert.match(
      refusals.join("\n"),
      /^load shop would send requests to shop-next:8080, which is not among .*\nload shop would send 390\/s, but traffic\.maxRate .*100\/s/,
    );
  });

  for (const [shadow, says] of [
    [
      "{ to: http://shop-next, of: [read, buy] }",
      /load\.shop\.shadow\.of\[1\] is "buy"; it sends POST, which may change something: give endpoints that send GET/,
    ],
    [
      "{ to: http://shop-next, of: [raed] }",
      /load\.shop\.shadow\.of\[0\] is "raed"; give the name of an endpoint: read, near, buy/,
    ],
    ["{ to: http://shop-next, of: [] }", /load\.shop\.shadow\.of is .*; give at least 1/],
    [
      "{ to: https://shop-next, of: [near] }",
      /load\.shop\.shadow\.of\[0\] is "near"; it goes through a proxy, and https cannot/,
    ],
    ['{ to: "http://shop-next/?a=1", of: [read] }', /load\.shop\.shadow\.to is .*; give it without \? and #/],
    ['{ to: "http://me:secret@shop-next", of: [read] }', /leave out the user and password/],
    [
      '{ to: http://shop-next, of: [read], normalise: ["("] }',
      /load\.shop\.shadow\.normalise\[0\] is "\("; give a JavaScript regular expression/,
    ],
  ] as const) {
    it(`explains what is wrong with shadow: ${shadow}`, () => {
      assert.throws(() => load(pay, shadowed(shadow)), { message: says });
    });
  }

  for (const [probe, says] of [
    ["{ kind: http }", /pay\.yaml:4:\d+ probes\.pay\.url is missing; give url, or a Kubernetes Service/],
    ["{ kind: http, url: ftp://x/ }", /probes\.pay\.url is "ftp:\/\/x\/"; give an address such as/],
    ['{ kind: http, url: "http://me:secret@x/" }', /leave out the user and password/],
    ["{ kind: http, url: http://x/, rate: 50 }", /probes\.pay\.rate is 50; give a rate with its unit, such as 50\/s/],
    ["{ kind: http, url: http://x/, expect: { status: 20 } }", /probes.pay.expect.status is 20; give at least 200/],
    ['{ kind: http, url: http://x/, expect: { bodyMatches: "(" } }', /give a JavaScript regular expression/],
    ["{ kind: http, url: http://x/, proxy: nowhere }", /give a host and a port/],
  ] as const) {
    it(`explains what is wrong with ${probe}`, () => {
      assert.throws(() => load(probe), { message: says });
    });
  }

  it("gets a warning when a probe runs on a target", () => {
    const faults = [faultOn([{ ...machinesOf(samplePlatform(), 1)[0]!, name: "w-1", node: "node-1" }])];
    const warnings = (from: string): string[] =>
      vantageWarnings(load(`{ kind: http, url: http://x/, ${from} }`), {
        faults,
      });
    assert.deepEqual(warnings("from: outside"), []);
    assert.deepEqual(warnings("from: { zone: eu-west-1b }"), []);
    assert.match(
      warnings("from: { zone: eu-west-1a }").join(),
      /^probe pay runs in zone eu-west-1a, where w-1 is to be hit/,
    );
    assert.match(warnings("from: { node: node-1 }").join(), /^probe pay runs on node node-1/);
    // A probe that selects the proxy of a target is meant to measure that target.
    assert.deepEqual(warnings("via: node-local, select: { names: [node-1] }"), []);
  });
});

describe("the load allowed on etcd", () => {
  const refusal = (rates: number[], maxRate?: string): string | undefined => {
    const probes = Object.fromEntries([
      ["writes", { kind: "etcd-write", every: 20 }],
      ...rates.map((rate, index) => [`lies-${index}`, { kind: "etcd-consistency", rate }] as const),
    ]);
    const etcd = { endpoints: ["http://127.0.0.1:2379"], clusterId: "cafe", maxRate };
    return etcdRateRefusal(etcdDemandsOf({ probes }, kinds), environmentSchema.parse({ name: "staging", etcd }));
  };

  it("is 200 operations a second across all probes, unless the environment sets a rate", () => {
    assert.equal(refusal([200]), undefined);
    assert.equal(
      refusal([201]),
      "probe lies-0 would query etcd at 201/s, but etcd.maxRate of environment staging is 200/s; give a lower rate, or raise the limit",
    );
    assert.match(refusal([50], "10/s")!, /would query etcd at 50\/s, but .* is 10\/s;/);
    assert.match(refusal([150, 60])!, /^probe lies-0, probe lies-1 would query etcd at 210\/s together, /);
  });
});
