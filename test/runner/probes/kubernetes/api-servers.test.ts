import assert from "node:assert/strict";
import type { KubernetesConnection, KubernetesRequest, World } from "../../../../runner/platform/index.ts";
import { ApiServers } from "../../../../runner/probes/kubernetes/kube-api/api-servers.ts";
import { simulatedClock } from "../../simulated-clock.ts";

/** `inService` is undefined if the credentials may not read it. Addresses that begin with 172 are out of reach. */
async function find(cluster: { inDns: string[]; inService?: string[] }) {
  const clock = simulatedClock();
  const connection = {
    server: "https://api.test",
    whyUnreachable: async ({ ip }: { ip: string }) => (ip.startsWith("172.") ? "no answer" : undefined),
    request: async ({ resource }: KubernetesRequest) =>
      resource === "endpointslices"
        ? { ports: [{ port: 6443 }], endpoints: cluster.inService!.map((ip) => ({ addresses: [ip] })) }
        : { status: { allowed: cluster.inService !== undefined } },
  } as unknown as KubernetesConnection;
  const world = { dns: async () => ({ addresses: async () => cluster.inDns }) } as unknown as World;
  const servers = await clock.until(ApiServers.find(connection, { world, clock }));
  const next = (): Promise<string | undefined> =>
    servers.takeTurn(async (server) => server?.name, new AbortController().signal);
  const round = async (): Promise<Set<string | undefined>> =>
    new Set(await Promise.all([next(), next(), next(), next()]));
  return { clock, servers, round };
}

describe("the API servers that kube-api probes", () => {
  it("are the addresses in DNS, and those of the Service that are out of reach are listed", async () => {
    const { servers, round } = await find({ inDns: ["10.0.0.1", "10.0.0.2"], inService: ["172.16.0.1", "172.16.0.2"] });
    assert.deepEqual(await round(), new Set(["10.0.0.1:443", "10.0.0.2:443"]));
    assert.deepEqual(Object.fromEntries(servers.untested), {
      "172.16.0.1:6443": "no answer",
      "172.16.0.2:6443": "no answer",
    });
  });

  it("follow the Service's endpoints when a server is replaced", async () => {
    const cluster = { inDns: ["10.0.0.9"], inService: ["10.0.0.1", "10.0.0.2"] };
    const { clock, round } = await find(cluster);
    cluster.inService = ["10.0.0.2", "10.0.0.3"];
    await clock.advance(2_000);
    await round();
    await clock.advance(10);
    assert.deepEqual(await round(), new Set(["10.0.0.2:6443", "10.0.0.3:6443"]));
  });

  it("need no stream of their own if there is only one", async () => {
    const { servers } = await find({ inDns: ["127.0.0.1", "::1"], inService: ["172.16.0.1"] });
    assert.deepEqual([servers.canBeProbed, servers.untested.size], [false, 0]);
  });

  it("are listed as not checked if the credentials may not read the endpoints", async () => {
    const { servers } = await find({ inDns: ["10.0.0.9"] });
    assert.match(servers.untested.get("the endpoints")!, /may not get endpointslices in namespace default/);
  });
});
