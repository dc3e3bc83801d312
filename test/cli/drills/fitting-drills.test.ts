import assert from "node:assert/strict";
import { parametersHere, drillsFor, type ThingsHere } from "../../../cli/drills/fitting-drills.ts";
import { environmentSchema } from "../../../runner/environment/environment.ts";
import { loadKinds } from "../../../runner/kinds/kinds.ts";

const group = (name: string, desired: number): ThingsHere["groups"][number] => ({
  name,
  desired,
  min: 0,
  max: 9,
  zones: [],
  tags: {},
  roles: [],
  members: [],
  suspended: [],
});
const service = (
  namespace: string,
  name: string,
  ready: number,
  ...workloads: string[]
): ThingsHere["services"][number] => ({ namespace, name, ready, workloads });
const here: ThingsHere = {
  groups: [group("single", 1), group("web", 3)],
  services: [
    service("kube-system", "dns", 2, "deployment/dns"),
    service("store", "db", 1, "statefulset/db"),
    service("store", "all", 4, "deployment/a", "deployment/b"),
    service("store", "api", 3, "deployment/api"),
    service("shop", "web", 1, "deployment/web"),
  ],
  workloads: [],
  namespaces: undefined,
};

describe("a drill's default target on a platform", () => {
  const set = (defaults: Readonly<Record<string, string>>, things = here): string[] =>
    parametersHere(
      {
        parameters: Object.fromEntries(
          Object.entries(defaults).map(([name, value]) => [name, { value, description: "", usedAt: [] }]),
        ),
      },
      things,
    );
  const lacking = { namespace: "lab", workload: "deployment/web", service: "web" };

  it("is a service with a pod to spare", () =>
    assert.deepEqual(set(lacking), ["namespace=store", "workload=deployment/api", "service=api"]));
  it("is a group with a machine to spare", () =>
    assert.deepEqual(set({ "auto-scaling-group": "*" }), ["auto-scaling-group=web"]));
  it("falls back to a workload without a Service, so that the plan says what is missing", () => {
    const workloads = [
      { namespace: "kube-system", name: "dns", ref: "deployment/dns", ready: 2 },
      { namespace: "default", name: "api", ref: "deployment/api", ready: 3 },
    ];
    assert.deepEqual(set(lacking, { ...here, services: [], workloads }), [
      "namespace=default",
      "workload=deployment/api",
      "service=api",
    ]);
  });
  it("is the drill's own default, if that exists", () => assert.deepEqual(set({ ...lacking, namespace: "shop" }), []));
  it("is left unset if drills may hit nothing of that kind", () =>
    assert.deepEqual(set(lacking, { ...here, namespaces: ["shop"] }), []));
  it("is left alone if the drill names something else", () =>
    assert.deepEqual(set({ namespace: "lab", daemon: "daemonset/agent" }), []));
});

const kinds = await loadKinds();
const onlyEtcd = environmentSchema.parse({
  name: "staging",
  etcd: { endpoints: ["https://etcd.example.com:2379"], clusterId: "0" },
});
const chosen = async (names: readonly string[]): Promise<string[]> =>
  (await drillsFor(names, onlyEtcd, kinds, { set: [] })).map(({ name }) => name);

describe("the drills that permissions and doctor cover", () => {
  it("default to the catalogue's drills that the environment can run", async () => {
    const names = await chosen([]);
    assert.ok(names.includes("etcd-out-of-space"));
    assert.ok(!names.includes("pod-kill") && !names.includes("backlog"));
  });

  it("are the named ones, whether it can run them or not", async () => {
    assert.deepEqual(await chosen(["pod-kill"]), ["pod-kill"]);
  });
});
