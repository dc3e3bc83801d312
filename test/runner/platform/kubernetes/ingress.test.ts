import assert from "node:assert/strict";
import { routesOfHttpRoute, routesOfIngress, type HttpRoute } from "../../../../runner/platform/kubernetes/ingress.ts";
import type { IngressRoute } from "../../../../runner/platform/index.ts";

const requestsOf = (routes: readonly IngressRoute[]): string =>
  routes.map((one) => one.unusable ?? [one.host, one.path, ...Object.entries(one.headers)].join(" ").trim()).join("; ");

describe("the request that arrives through an Ingress", () => {
  const backend = { service: { name: "web", port: { name: "http" } } };
  const cases: [path: string, nginx: Record<string, string>, expected: string][] = [
    ["/cart", {}, "www.shop.test /cart"],
    ["/cart/*", {}, "www.shop.test /cart/"],
    ["/cart/.*", {}, "www.shop.test /cart/"],
    ["/api(/|$)(.*)", { "rewrite-target": "/$2" }, "www.shop.test /"],
    ["/api/(.*)", { "rewrite-target": "/v2/$1", "upstream-vhost": "inner" }, "inner /v2/"],
    ["/", { "upstream-vhost": "$service_name.$namespace.svc" }, "web.shop.svc /"],
    ["/", { "upstream-vhost": "$host" }, "www.shop.test /"],
    ["/v1.0/items", { "use-regex": "true" }, "www.shop.test /v1.0/items"],
    ["/orders/[0-9]+", { "use-regex": "true" }, "pattern"],
    ["/(?P<name>a)", { "use-regex": "true" }, "pattern"],
    ["/orders/{id}", {}, "pattern"],
    ["/", { "backend-protocol": "GRPC" }, "not-http"],
  ];
  for (const [path, nginx, expected] of cases)
    it(`for ${path} with ${JSON.stringify(nginx)} is ${expected}`, () => {
      const annotations = Object.fromEntries(
        Object.entries(nginx).map(([key, value]) => [`nginx.ingress.kubernetes.io/${key}`, value]),
      );
      const rules = [{ host: "*.shop.test", http: { paths: [{ path, pathType: "ImplementationSpecific", backend }] } }];
      assert.equal(
        requestsOf(routesOfIngress({ metadata: { namespace: "shop", annotations }, spec: { rules } })),
        expected,
      );
    });

  it("is / for its default backend, and none for a bucket", () => {
    const paths = [{ pathType: "Prefix", backend: { resource: { kind: "Bucket", name: "icons" } } }];
    const spec = { defaultBackend: backend, rules: [{ http: { paths } }] };
    assert.partialDeepStrictEqual(routesOfIngress({ metadata: { namespace: "shop", name: "all" }, spec }), [
      { name: "shop/all", service: "shop/web", port: "http", path: "/" },
    ]);
    assert.equal(routesOfIngress({ spec }).length, 1);
  });
});

describe("the request that arrives through an HTTPRoute", () => {
  const routesOf = (rule: object, rest: Partial<HttpRoute> = {}, parent = "Gateway") =>
    routesOfHttpRoute({
      metadata: { namespace: "edge", name: "public" },
      spec: {
        parentRefs: [{ kind: parent }],
        hostnames: ["*.shop.test", "shop.test"],
        rules: [{ backendRefs: [{ name: "web", namespace: "shop", port: 80 }], ...rule }],
      },
      ...rest,
    });
  const matching = (match: object) => ({ matches: [{ path: { value: "/api" }, ...match }] });
  const rewriting = (urlRewrite: object) => ({ ...matching({}), filters: [{ urlRewrite }] });
  const cases: [rule: object, expected: string][] = [
    [{}, "shop.test /"],
    [matching({ headers: [{ name: "X-Tenant", value: "a" }] }), "shop.test /api x-tenant,a"],
    [matching({ queryParams: [{ name: "v", value: "a b" }] }), "shop.test /api?v=a+b"],
    [matching({ method: "POST" }), "method"],
    [matching({ headers: [{ name: "x-api-key", value: "canary" }] }), "secret-header"],
    [matching({ headers: [{ type: "RegularExpression", name: "x-a", value: ".+" }] }), "pattern"],
    [matching({ path: { type: "RegularExpression", value: "/items(/.*)?" } }), "shop.test /items"],
    [matching({ path: { type: "RegularExpression", value: "/items/\\d+" } }), "pattern"],
    [rewriting({ hostname: "inner", path: { replacePrefixMatch: "" } }), "inner /"],
    [rewriting({ path: { replaceFullPath: "/v2" } }), "shop.test /v2"],
    [{ backendRefs: [{ name: "web", port: 80, weight: 0 }] }, ""],
  ];
  for (const [rule, expected] of cases)
    it(`for ${JSON.stringify(rule)} is ${expected || "none"}`, () =>
      assert.equal(requestsOf(routesOf(rule)), expected));

  it("goes to another namespace, unless that is not granted, the route is rejected, or it is a mesh's", () => {
    const failing = (type: string) => ({ status: { parents: [{ conditions: [{ type, status: "False" }] }] } });
    assert.equal(routesOf({})[0]!.service, "shop/web");
    assert.deepEqual(
      [routesOf({}, failing("ResolvedRefs")), routesOf({}, failing("Accepted")), routesOf({}, {}, "Service")],
      [[], [], []],
    );
  });
});
