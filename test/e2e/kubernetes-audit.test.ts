import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Change } from "../../runner/platform/changes.ts";
import type { KubernetesClient } from "../../runner/platform/kubernetes/client.ts";
import { connectTo } from "./kubernetes-clients.ts";
import { sharedApiServer, type LocalApiServer } from "./local-api-server.ts";
import { eventually } from "../eventually.ts";

/** From audit.k8s.io/v1. */
interface AuditEvent {
  readonly auditID: string;
  readonly verb: string;
  readonly userAgent: string;
  readonly objectRef: { readonly resource: string; readonly subresource?: string; readonly name: string };
  readonly responseStatus: { readonly code: number };
}

describe("a real API server's audit log has, under the id in our journal,", () => {
  const userAgent = "firedrill/1.2.3 run/r1";
  const told: Change[] = [];
  let server: LocalApiServer;
  let client: KubernetesClient;
  before(async () => {
    server = await sharedApiServer();
    client = await connectTo(server.kubeconfig, { userAgent, changed: (change) => told.push(change) });
  });
  after(() => client.close());

  async function lastLogged(): Promise<unknown[]> {
    const { verb, objectRef, responseStatus, userAgent } = await eventually("the call in the audit log", () =>
      readFileSync(server.auditLog, "utf8")
        .split("\n")
        .slice(0, -1)
        .map((line) => JSON.parse(line) as AuditEvent)
        .findLast(({ auditID }) => auditID === told.at(-1)!.requestId),
    );
    return [verb, objectRef.resource, objectRef.subresource, objectRef.name, responseStatus.code, userAgent];
  }
  const make = (name: string) =>
    client.create({ base: "/api/v1", name: "configmaps" }, "default", { metadata: { name } });

  it("what was changed", async () => {
    await make("one");
    assert.deepEqual(await lastLogged(), ["create", "configmaps", undefined, "one", 201, userAgent]);
  });

  it("what was refused", async () => {
    await make("two");
    await assert.rejects(make("two"));
    assert.deepEqual(await lastLogged(), ["create", "configmaps", undefined, "two", 409, userAgent]);
  });

  it("an exec, whose response has no id", async () => {
    await assert.rejects(client.exec({ namespace: "default", pod: "missing", container: "app", command: ["true"] }));
    assert.deepEqual(await lastLogged(), ["get", "pods", "exec", "missing", 404, userAgent]);
  });
});
