import assert from "node:assert/strict";
import { z } from "zod";
import { environmentFor, inPlaceOfFaults, scenarioFor } from "../../../cli/during/scenario.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { defineFault, loadKinds } from "../../../runner/kinds/index.ts";
import { namespacesHit } from "../../../runner/planning/target-policy.ts";

const known = await loadKinds();
const command = defineFault({
  name: "during",
  schema: z.strictObject({}),
  selects: [],
  inject: async () => {},
});
const kinds = { ...known, faults: { ...known.faults, during: command } };
const etcd = { endpoints: ["http://127.0.0.1:2379"], clusterId: "a1" };
const kubernetes = { kubeconfig: "/k", context: "c", namespaces: ["shop", "bank"] };
const of = (environment: object, given: Partial<Parameters<typeof scenarioFor>[0]> = {}) =>
  scenarioFor(
    { work: { command: "terraform apply -auto-approve" }, probes: [], objectives: [], ...given },
    environmentSchema.parse({ name: "staging", ...environment }),
    kinds,
  );

describe("the drill around a command", () => {
  it("shares the allowed requests among the Services, and keeps an objective if they are left out", () => {
    const traffic = { hosts: ["*.shop.svc"], maxRate: "100/s", maxRequests: 250_000 };
    const given = { defaultServices: ["shop/cart", "shop/web"], isNamespaced: true, objectives: ["always"] };
    const { probes, slos } = of({ kubernetes, traffic }, given);
    assert.partialDeepStrictEqual(probes["web-in-shop"], { service: "shop/web", rate: 5, optional: true });
    assert.equal(probes["nodes"], undefined);
    assert.ok(slos.some(({ probe, always }) => probe === "workloads-in-shop" && always));
  });

  it("takes a Service, and a check that a new pod can start", () => {
    const given = {
      services: ["shop/web:81/a/b"],
      podStarts: ["shop/deployment/web"],
      probes: ["tcp service=shop/db"],
    };
    assert.partialDeepStrictEqual(of({ kubernetes }, given).probes, {
      tcp: { service: "shop/db" },
      "web-in-shop": { service: "shop/web:81", path: "/a/b" },
      "new-pod-in-shop": { once: "after-recovery", select: { namespace: "shop", owner: "deployment/web" } },
    });
    assert.throws(() => of({ kubernetes }, { services: ["web"] }), /--service is "web"; give namespace\/name/);
  });

  it("watches what suits the environment, and allows each ten minutes of downtime", () => {
    const { name, probes, slos } = of({ etcd, kubernetes });
    assert.equal(name, "during-terraform-apply");
    assert.deepEqual(
      Object.entries(probes).map(([probe, { kind, select }]) => `${probe}: ${kind} ${select?.namespace ?? ""}`.trim()),
      [
        "writes: etcd-write",
        "members: etcd-members",
        "nodes: nodes-ready",
        "workloads-in-shop: workload-available shop",
        "workloads-in-bank: workload-available bank",
      ],
    );
    assert.ok(slos.every(({ longestOutage }) => longestOutage === 600_000));
  });

  it("takes a probe's address and further keys, and applies objectives to all that act as clients", () => {
    const probes = ["tcp mail:465 tls=true expect=220", "http http://shop/?a=b", "dns db.test", "etcd-members"];
    const drill = of({ etcd }, { probes, objectives: ["longestOutage: 5s"] });
    assert.partialDeepStrictEqual(drill.probes, {
      mail: { address: "mail:465", tls: true, expect: "220" },
      "shop-2": { url: "http://shop/?a=b" },
    });
    assert.deepEqual(
      drill.slos.map(({ longestOutage }) => longestOutage),
      [5000, 5000, 5000, 600_000],
    );
    assert.throws(() => of({}, { probes: ["grpc"] }), /give 'grpc <address>'/);
    assert.throws(() => of({}, { probes: ["tcp mail"] }), /give a host and a port/);
  });

  it("takes the fields of a probe's key after a dot", () => {
    const probes = ["http http://shop/ expect.status=302 headers.x-tenant=a headers.x-region=b"];
    assert.partialDeepStrictEqual(of({}, { probes }).probes, {
      shop: { expect: { status: 302 }, headers: { "x-tenant": "a", "x-region": "b" } },
    });
  });

  it("watches the environment's URLs, and its groups that have a role", () => {
    const traffic = {
      hosts: ["*.example.com"],
      maxRate: "50/s",
      maxRequests: 250_000,
      urls: ["https://shop.example.com/health", "https://pay.example.com/health"],
    };
    const roles = { etcd: { app: "etcd" }, "Web servers": { app: "web" }, broker: { app: "nats" } };
    const groups = [{ roles: ["etcd"] }, { roles: [] }, { roles: ["Web servers"] }, { roles: ["etcd"] }];
    const { probes } = of({ traffic, roles }, { groups });
    assert.deepEqual(
      Object.entries(probes).map(([probe, { kind, select, url }]) => [probe, kind, select?.role ?? url]),
      [
        ["shop-example-com", "http", "https://shop.example.com/health"],
        ["pay-example-com-2", "http", "https://pay.example.com/health"],
        ["groups-of-etcd", "asg-capacity", "etcd"],
        ["groups-2", "asg-capacity", "Web servers"],
      ],
    );
    assert.deepEqual(
      Object.keys(of({}, { groups }).probes),
      ["groups"],
      "all groups, where the environment tells of no roles",
    );
    assert.deepEqual(
      Object.keys(of({ traffic, roles }, { groups, probes: ["etcd-write"] }).probes),
      ["etcd-write"],
      "only what was named",
    );
  });

  it("applies an objective to client-facing probes, or to all if there are none", () => {
    const asked = (environment: object, probes: string[] = []) =>
      of(environment, { probes, objectives: ["longestOutage: 5s"] }).slos.flatMap(({ probe, longestOutage }) =>
        longestOutage === 5_000 ? [probe] : [],
      );
    assert.deepEqual(asked({ etcd, kubernetes }), ["writes"]);
    assert.deepEqual(asked({ kubernetes: { ...kubernetes, namespaces: undefined } }), ["nodes", "workloads"]);
    assert.deepEqual(asked({ etcd }, ["http https://shop.example.com/health", "etcd-members"]), ["shop-example-com"]);
  });

  it("names a probe after its host, even an IP address", () => {
    const { probes } = of(
      {},
      {
        probes: [
          "http http://10.200.1.10:8099/",
          "http https://[2001:db8::1]/health",
          "http https://shop.example.com/health",
        ],
      },
    );
    assert.deepEqual(Object.keys(probes), ["http-10-200-1-10", "http-2001-db8-1-2", "shop-example-com-3"]);
  });

  it("has no fault when it only observes, and lasts the given time", () => {
    const { name, faults, observe } = of({ etcd }, { work: { forMs: 7_200_000 } });
    assert.deepEqual({ name, faults, observe }, { name: "observe", faults: [], observe: 7_200_000 });
  });

  it("keeps an objective's name when its limit changes, so that runs can be compared", () => {
    const names = (...objectives: string[]) =>
      of({ etcd }, { objectives })
        .slos.map(({ name }) => name)
        .toSorted();
    assert.deepEqual(names("longestOutage: 5s"), names("longestOutage: 9s"));
    assert.deepEqual(names("longestOutage: 5s"), names());
    assert.ok(names("availability: 99%").includes("writes: downtime"));
  });

  it("takes a drill's outage limits, but not those that count from a fault", () => {
    const scenario = {
      ...of({ etcd }),
      slos: [
        { name: "back", probe: "writes", recoversWithin: 5_000, from: "zone" },
        { name: "kept", probe: "writes", always: true as const, during: "fault" as const },
      ],
    };
    assert.deepEqual(inPlaceOfFaults(scenario, { forMs: 1 }).slos, [
      { name: "back", probe: "writes", longestOutage: 5_000 },
      { name: "kept", probe: "writes", always: true },
    ]);
  });

  it("leaves out a drill's responses", () => {
    const respond = [{ id: "shift", kind: "zonal-shift", after: "zone" }];
    for (const work of [{ forMs: 1 }, { command: "true" }])
      assert.equal(inPlaceOfFaults({ ...of({ etcd }), respond }, work).respond, undefined);
  });

  it("keeps optIn and deny for probes that start pods or run on machines", () => {
    const deny = { names: ["ledger"] };
    const environment = environmentSchema.parse({ name: "staging", kubernetes, deny });
    const denyWith = (probe: object) =>
      environmentFor({ ...of({ etcd }), probes: { one: { kind: "any", ...probe } } }, environment, kinds).deny;
    assert.deepEqual(denyWith({ kind: "pod-starts" }), deny);
    assert.deepEqual(denyWith({ observers: { machines: { role: "web" } } }), deny);
    assert.equal(denyWith({ kind: "pods-ready" }), undefined);
  });

  it("needs no pods of other namespaces for its command, whatever is denied", () => {
    const environment = environmentSchema.parse({ name: "staging", kubernetes, deny: { names: ["ledger"] } });
    const scenario = of({ kubernetes }, { podStarts: ["shop/deployment/web"] });
    assert.deepEqual(namespacesHit(scenario, kinds, environment), []);
  });

  it("explains bad options", () => {
    assert.throws(() => of({}), /has nothing to watch.*--probe 'http/);
    assert.throws(() => of({ etcd }, { probes: ["http"] }), /--probe is "http"; give 'http <url>'/);
    assert.throws(() => of({ etcd }, { probes: ["etcd-rite"] }), /is "etcd-rite"; did you mean etcd-write\?$/);
    assert.throws(() => of({ etcd }, { objectives: ["longestOutge: 5s"] }), /5s"; did you mean longestOutage\?$/);
    assert.throws(() => of({}, { probes: ["https://shop/"] }), /put its kind first: 'http https:\/\/shop\/'$/);
    assert.throws(() => of({ etcd }, { objectives: ["longestOutage: 5"] }), { message: /^slos.* its unit is missing/ });
    for (const objective of ["longestOutage 5s", "longestOutage=5s"])
      assert.throws(() => of({ etcd }, { objectives: [objective] }), /with a colon: 'longestOutage: 5s'$/);
  });
});
