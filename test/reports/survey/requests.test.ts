import assert from "node:assert/strict";
import { surveyJunit } from "../../../reports/survey/junit.ts";
import { surveyMarkdown } from "../../../reports/survey/markdown.ts";
import { surveyPage } from "../../../reports/survey/page.ts";
import { surveyPlanText, surveyText } from "../../../reports/survey/text.ts";
import type { SurveyCell, WorkloadService } from "../../../runner/campaigns/index.ts";
import { dependency, row, surveyOf } from "./sample.ts";

const at = (endpoint: object): Partial<WorkloadService> => ({
  endpoint: { service: "web", port: 80, protocol: "http", path: "/", ...endpoint },
});
const surveyWith = (cell: object, service: Partial<WorkloadService>, rest = {}) => {
  const answered = { requests: { sent: 600, failed: 0 }, ...cell } as Partial<SurveyCell>;
  return surveyOf([row("web", { "*": answered }, service)], rest);
};
const routed = at({ path: "/api", headers: { host: "shop.test" }, route: { kind: "Ingress", name: "shop/front" } });
const database = { ...at({ protocol: "tcp", port: 5432 }), measures: "connections" } as const;
const paid = (failed: number) => [{ name: "pay", sent: 90, failed, statuses: { 201: 90 - failed } }];

describe("a survey's row", () => {
  const cases: [cell: object, service: Partial<WorkloadService>, label: string, asked: string][] = [
    [{}, routed, "✓ 0 failed", "GET shop.test/api (Ingress front) → 200"],
    [{ statuses: { 401: 600 } }, routed, "○ only 401", "GET shop.test/api (Ingress front) → 401"],
    [{ statuses: { 404: 600 } }, at({}), "○ only 404", "GET / → 404"],
    [{ statuses: { 301: 600 } }, at({}), "○ only 301", "GET / → 301"],
    [{ statuses: undefined }, at({}), "○ maybe 404", "GET /"],
    [{}, at({ path: "/ping", isHealthCheck: true }), "○ health check", "GET /ping (health check) → 200"],
    [{ statuses: undefined }, at({ protocol: "grpc", isHealthCheck: true }), "○ health check", "gRPC health check"],
    [{ statuses: undefined }, database, "○ TCP only", "TCP connections to port 5432 only"],
    [{ requests: undefined }, { measures: "replicas" }, "○ recovered", "replicas only"],
    [{ statuses: undefined, entryUrls: paid(0) }, database, "✓ 0 failed", "entry URL pay → 201"],
    [
      { statuses: undefined, entryUrls: paid(3), state: "broken" },
      database,
      "✗ 3 failed",
      "pay → 201, and sometimes no response",
    ],
  ];
  for (const [cell, service, label, asked] of cases)
    it(`is ${label} for ${asked}, in every format`, () => {
      const result = surveyWith(cell, service);
      assert.ok(surveyText(result).includes(`\nweb       ${label} `));
      for (const format of [surveyText, surveyMarkdown, surveyPage, surveyJunit])
        assert.ok(
          format(result)
            .replaceAll(/<wbr>|\\|\u200b|\u2060/g, "")
            .includes(asked),
          format.name,
        );
      assert.equal(/class="outcome qualified" title/.test(surveyPage(result)), label.startsWith("○"));
    });

  it("says how to get more than a 404, also before any request was sent", () => {
    assert.match(surveyText(surveyWith({ statuses: { 404: 600 } }, at({}))), /only got 404.*web\.path=.*web\.host=/);
    assert.match(surveyPlanText(surveyWith({ statuses: undefined }, at({}))), /even a 404 counts as good/);
  });

  it("says why a route isn't followed, and which can't be read", () => {
    const route = { kind: "HTTPRoute", name: "shop/pay", unused: "method" };
    assert.match(surveyPlanText(surveyWith({}, at({ route }))), /don't follow HTTPRoute shop\/pay: it takes no GET/);
    assert.match(surveyPlanText(surveyWith({}, at({}), { unreadRoutes: ["httproutes"] })), /list httproutes/);
  });

  it("doesn't let a soft dependency hide that users' requests failed without it", () => {
    const result = surveyOf([row("web")], { dependencies: [dependency("web", "db", "soft")] });
    const cells = result.cells.map((cell) => (cell.id === "web/without-db" ? { ...cell, entryUrls: paid(40) } : cell));
    assert.match(surveyText({ ...result, cells }), /Users need db: .* requests to pay failed/);
  });
});

describe("the plan of a survey", () => {
  it("warns of an autoscaler whose target is missing", () => {
    const orphanedAutoscalers = [{ ref: "hpa/web", target: "shop/deployment/wbe" }];
    assert.match(surveyPlanText(surveyWith({}, at({}), { orphanedAutoscalers })), /hpa\/web scales nothing/);
  });
});
