import assert from "node:assert/strict";
import { Readable } from "node:stream";
import { addressesIn } from "../../../../runner/campaigns/survey/dependencies/addresses.ts";
import { Directory } from "../../../../runner/campaigns/survey/dependencies/directory.ts";
import { findDependencies } from "../../../../runner/campaigns/survey/dependencies/find.ts";
import { calledIn } from "../../../../runner/campaigns/survey/dependencies/mesh-metrics.ts";
import type { WorkloadService } from "../../../../runner/campaigns/index.ts";
import type { KubernetesClient, V1Pod, V1PodSpec } from "../../../../runner/platform/index.ts";

const directory = new Directory(
  ["shop/web", "shop/db", "shop/cache", "shop/valkey", "bank/ledger"].map((key, index) => {
    const [namespace = "", name = ""] = key.split("/");
    const clusterIP = name === "db" ? "None" : `10.96.0.${index}`;
    return { metadata: { namespace, name }, spec: { clusterIP, clusterIPs: [clusterIP], selector: { app: name } } };
  }),
  [
    {
      addressType: "IPv4",
      metadata: { namespace: "shop", labels: { "kubernetes.io/service-name": "db" } },
      endpoints: [{ addresses: ["10.0.0.7"] }],
    },
  ],
);

describe("dependencies in a setting", () => {
  const cases: [key: string, value: string, ...found: string[]][] = [
    ["A", "cache", "shop/cache"],
    ["A", "valkey:6379,db-0.db:5432", "shop/valkey", "shop/db"],
    ["A", "http://ledger.bank.svc.cluster.local./v1", "bank/ledger"],
    ["A", "dns:///ledger.bank:443", "bank/ledger"],
    ["A", "http://cache,http://db", "shop/cache", "shop/db"],
    ["A", '["http://cache","http://db"]', "shop/cache", "shop/db"],
    ["A", "stock=http://cache/;orders=http://db/", "shop/cache", "shop/db"],
    ["TOKEN_URL", "https://login.example.com/token", "login.example.com 443"],
    ["DB_HOST", "pg.example.com", "pg.example.com"],
    ["A", "mongodb://u:p@a.example.com:1,b.example.com:2/x", "a.example.com 1", "b.example.com 2"],
    ["A", "jdbc:postgresql://db/x?password=s.ecret:12", "shop/db"],
    ["A", "u:s.ecret:12@tcp(db:3306)/x", "shop/db"],
    ["A", "password='a s.ecret:12' host=db port=5432", "shop/db"],
    ["A", "Password=s.ecret:12;Server=tcp:db,1433", "shop/db"],
    ["A", "postgres://u:p@s.ecret@db/x", "shop/db"],
    ["A", "postgres://s.ecret:12/3@db/x", "shop/db"],
    ["A", "postgres://db/x?password=a@s.ecret", "shop/db"],
    ["A", "redis://[fd00::1]:6379", "fd00::1 6379"],
    ["app.yaml", "# http://docs.example.com\nhost: cache\npassword: s.ecret:12\nname: db", "shop/cache"],
    ["nginx.conf", "listen 10.1.1.1:80;\nproxy_pass http://cache;\nserver db:8080;", "shop/cache", "shop/db"],
    ["DB_PASSWORD", "db"],
    ["API_KEY", "s.ecret:12"],
    ["NO_PROXY", "db,cache"],
    ["A", "app.js"],
    ["A", "1.2.3.4"],
    ["A", "s3://my.bucket/x http://localhost:1 0.0.0.0:80 http://169.254.0.1/ 12:30"],
  ];
  for (const [key, value, ...expected] of cases)
    it(`finds ${expected.join(" and ") || "none"} in ${key}=${JSON.stringify(value)}`, () => {
      const found = addressesIn(key, value).flatMap((one) => directory.resolve(one, "shop") ?? []);
      assert.deepEqual(
        found.map((to) => Object.values(to).join(" ")),
        expected,
      );
    });
});

describe("the search for a workload's dependencies", () => {
  const maps: Record<string, object> = {
    vars: { STORE: "db" },
    files: { "a.yaml": "url: http://ledger.bank", "b.yaml": "http://valkey" },
  };
  async function search(spec: V1PodSpec, { sockets = "local_address", metrics = "", dependencies = "" } = {}) {
    const client = {
      find: async ({ name }: { name: string }) => ({ data: maps[name] ?? assert.fail("forbidden") }),
      exec: async () => ({ output: sockets }),
      connection: {
        request: async () => ({ status: { allowed: true } }),
        stream: async () => Readable.from([metrics]),
      },
    } as unknown as KubernetesClient;
    const service = {
      id: "web",
      name: "web",
      kind: "workload",
      namespace: "shop",
      settings: { dependencies },
    } as unknown as WorkloadService;
    const pod: V1Pod = { metadata: { namespace: "shop", name: "web-1", labels: { app: "web" } }, spec };
    const { found, unread } = await findDependencies(service, [pod], client, directory);
    return [
      ...found.map(({ name, foundIn }) => `${name} in ${foundIn.map(({ where }) => where).join()}`),
      ...unread.map(({ source, code }) => `${source}: ${code}`),
    ];
  }
  const meshed = { containers: [{ name: "app" }, { name: "linkerd-proxy", securityContext: { runAsUser: 2102 } }] };

  it("reads arguments, and ConfigMaps by reference or mounted", async () => {
    const app = {
      name: "app",
      args: ["--self=web", "--password", "valkey", "--cache", "cache:6379"],
      env: [{ name: "X", valueFrom: { configMapKeyRef: { name: "vars", key: "STORE" } } }],
      volumeMounts: [{ name: "v", mountPath: "/a", subPath: "a.yaml" }],
    };
    assert.deepEqual(await search({ containers: [app], volumes: [{ name: "v", configMap: { name: "files" } }] }), [
      "cache in args",
      "db in $X",
      "ledger.bank in configmap/files:a.yaml",
    ]);
  });

  it("names each source that it couldn't read", async () => {
    const envFrom = [{ configMapRef: { name: "hidden" } }, { secretRef: { name: "login" } }];
    assert.deepEqual(
      await search({ containers: [{ name: "app", envFrom }, { name: "linkerd-proxy" }] }, { sockets: "" }),
      ["configuration: failed", "configuration: secret", "mesh: no-metrics", "connections: no-program"],
    );
  });

  it("maps outbound connections and Linkerd's counters to Services, without callers or the proxy's own", async () => {
    const row = (local: string, remote: string, state = "01", uid = 0) =>
      `  0: ${local} ${remote} ${state} 0:0 00:0 0  ${uid} 0 1`;
    const sockets = [
      "sl local_address",
      row("00000000:1F90", "00000000:0000", "0A"),
      row("0100000A:1F90", "0900000A:C000"),
      row("0100000A:C001", "0700000A:1538"),
      row("0100000A:C002", "0800000A:1F96", "01", 2102),
      row("0000000000000000FFFF00000100000A:C003", "0000000000000000FFFF00000200600A:0050"),
      row("0100000A:C004", "0300600A:0050", "06"),
    ].join("\n");
    const metrics = `request_total{direction="inbound",authority="shop.example.com"} 3
tcp_open_total{direction="outbound",peer="dst",target_addr="10.0.9.9:80",dst_namespace="bank",dst_service="ledger"} 1`;
    assert.deepEqual(await search(meshed, { sockets, metrics }), [
      "cache in web-1",
      "db in web-1",
      "ledger.bank in web-1",
    ]);
  });

  it("takes only a workload's own calls from the proxy of an Istio node", () => {
    const series = (reporter: string, from: string, to: string) =>
      `istio_tcp_connections_opened_total{reporter="${reporter}",source_workload="${from}",source_workload_namespace="shop",destination_service="${to}"} 1\n`;
    const metrics =
      series("source", "web", "db.shop.svc") +
      series("source", "web", "unknown") +
      series("source", "api", "a.b") +
      series("destination", "web", "c.d");
    assert.deepEqual(calledIn(metrics, { namespace: "shop", name: "web" }), [{ host: "db.shop.svc" }]);
  });

  it("adds what the user lists, and drops what they ignore", async () => {
    const dependencies = "db:5432, bank/ledger 10.1.0.0/24,-cache";
    assert.deepEqual(await search({ containers: [{ name: "app", args: ["db", "cache"] }] }, { dependencies }), [
      "10.1.0.0/24 in dependencies",
      "db:5432 in dependencies,args",
      "ledger.bank in dependencies",
    ]);
  });
});
