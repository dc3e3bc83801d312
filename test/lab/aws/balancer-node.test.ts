import assert from "node:assert/strict";
import { createServer, type Server } from "node:http";
import { createBalancerNode, type BalancerNode } from "../../../lab/aws/load-balancing/node/node.ts";
import { targetKey, type NodeSettings, type TargetSettings } from "../../../lab/aws/load-balancing/node/settings.ts";
import { listen, freePort } from "../../scratch.ts";
import { eventually } from "../../eventually.ts";

const host = "127.0.0.1";
const group = "web";

/** A target that answers with its name, and fails health checks with 503 while unwell. */
interface Web {
  readonly name: string;
  readonly server: Server;
  readonly target: TargetSettings;
  isWell: boolean;
  /** Delays answers until it resolves. */
  held: Promise<void> | undefined;
  /** The client requests that it received. */
  readonly asked: string[];
}

async function startWeb(name: string, zone: string): Promise<Web> {
  const server = createServer((request, response) => {
    if (request.url === "/healthz") return void response.writeHead(web.isWell ? 200 : 503).end();
    web.asked.push(`${request.method} ${request.url}`);
    Promise.resolve(web.held).then(
      () => response.end(`${name} ${String(request.headers["x-forwarded-for"])}`),
      assert.fail,
    );
  });

  const web: Web = {
    name,
    server,
    target: { address: host, port: await listen(server), zone, drains: false },
    isWell: true,
    held: undefined,
    asked: [],
  };
  return web;
}

describe("the node of a load balancer", () => {
  let webs: Web[];
  let node: BalancerNode;
  let port: number;
  beforeEach(async () => {
    webs = await Promise.all(["a", "b", "c"].map((zone) => startWeb(`web-${zone}`, zone)));
    node = createBalancerNode({ host, onHealth: () => {} });
    port = await freePort();
  });
  afterEach(() => {
    node.close();
    for (const { server } of webs) {
      server.close();
      server.closeAllConnections();
    }
  });

  const check = {
    path: "/healthz",
    everyMs: 10,
    timeoutMs: 2_000,
    healthyAfter: 2,
    unhealthyAfter: 2,
    codes: "200-299",
  };
  const settings = (
    more: { targets?: readonly TargetSettings[]; crossesZones?: boolean; keepsDead?: boolean } = {},
  ): NodeSettings => ({
    zone: "a",
    listeners: [{ port, group }],
    groups: {
      [group]: {
        check,
        crossesZones: more.crossesZones ?? true,
        targets: more.targets ?? webs.map(({ target }) => target),
      },
    },
    keepsDead: more.keepsDead ?? false,
  });
  const ask = async (): Promise<string> => {
    const answer = await fetch(`http://${host}:${port}/`);
    return answer.ok ? (await answer.text()).split(" ")[0]! : String(answer.status);
  };
  const askAll = async (): Promise<string[]> => [...new Set(await Promise.all(Array.from({ length: 9 }, ask)))].sort();
  const stateOf = ({ target }: Web): string | undefined => node.health()[targetKey(group, target)]?.state;
  const wellAre = (...names: string[]): Promise<unknown> =>
    eventually(`healthy: ${names.join()}`, () =>
      webs.every((web) => (stateOf(web) === "healthy") === names.includes(web.name)),
    );

  it("sends to healthy targets in turn, with the client's address", async () => {
    await node.apply(settings());
    await wellAre("web-a", "web-b", "web-c");
    assert.deepEqual(await askAll(), ["web-a", "web-b", "web-c"]);
    assert.match(await (await fetch(`http://${host}:${port}/`)).text(), / 127\.0\.0\.1$/);
  });

  it("skips an unhealthy target, unless all are unhealthy", async () => {
    webs[1]!.isWell = false;
    await node.apply(settings());
    await wellAre("web-a", "web-c");
    await eventually(
      "the reason",
      () =>
        node.health()[targetKey(group, webs[1]!.target)]?.description ===
        "Health checks failed with these codes: [503]",
    );
    assert.deepEqual(await askAll(), ["web-a", "web-c"]);
    for (const web of webs) web.isWell = false;
    await wellAre();
    assert.deepEqual(await askAll(), ["web-a", "web-b", "web-c"]);
  });

  it("finishes requests to a draining target, and starts no new ones", async () => {
    await node.apply(settings({ targets: [webs[0]!.target] }));
    await eventually("a healthy target", () => stateOf(webs[0]!) === "healthy");
    const { promise, resolve } = Promise.withResolvers<void>();
    webs[0]!.held = promise;
    const underWay = ask();
    await eventually("the request", () => webs[0]!.asked.length > 0);
    await node.apply(settings({ targets: [{ ...webs[0]!.target, drains: true }, webs[1]!.target] }));
    assert.deepEqual(await askAll(), ["web-b"]);
    resolve();
    assert.equal(await underWay, "web-a");
  });

  it("stays in its zone if cross-zone balancing is off", async () => {
    await node.apply(settings({ crossesZones: false }));
    await wellAre("web-a", "web-b", "web-c");
    assert.deepEqual(await askAll(), ["web-a"]);
  });

  it("answers 502 for a target that refuses, and keeps doing so under the sabotage", async () => {
    await node.apply(settings({ keepsDead: true }));
    await wellAre("web-a", "web-b", "web-c");
    webs[0]!.server.close();
    webs[0]!.server.closeAllConnections();
    await wellAre("web-b", "web-c");
    await node.apply(settings({ keepsDead: true, targets: [webs[1]!.target, webs[2]!.target] }));
    assert.deepEqual(await askAll(), ["502", "web-b", "web-c"]);
    await node.apply(settings({ targets: [webs[1]!.target, webs[2]!.target] }));
    assert.deepEqual(await askAll(), ["web-b", "web-c"]);
  });

  it("rejects what its firewall blocks before it reaches a target", async () => {
    const marked = {
      ByteMatchStatement: {
        SearchString: Buffer.from("flood").toString("base64"),
        FieldToMatch: { SingleHeader: { Name: "x-mark" } },
        TextTransformations: [{ Priority: 0, Type: "NONE" }],
        PositionalConstraint: "EXACTLY",
      },
    };
    const firewall = {
      blocks: false,
      rules: [{ Name: "flood", Priority: 0, Statement: marked, Action: { Block: {} } }],
      ipSets: {},
      nodes: 1,
    };
    await node.apply({ ...settings(), firewall });
    await wellAre("web-a", "web-b", "web-c");
    const statusOf = async (path: string, mark: string, method = "GET"): Promise<number> =>
      (
        await fetch(`http://${host}:${port}${path}`, {
          method,
          headers: { "x-mark": mark },
          ...(method === "POST" ? { body: "a body" } : {}),
        })
      ).status;
    const refused = await Promise.all(
      Array.from({ length: 9 }, (_, n) => statusOf("/refused", "flood", n % 2 === 0 ? "GET" : "POST")),
    );
    assert.deepEqual(new Set(refused), new Set([403]));
    assert.deepEqual(await Promise.all([1, 2, 3].map((n) => statusOf(`/${n}`, "customer"))), [200, 200, 200]);
    assert.deepEqual(webs.flatMap(({ asked }) => asked).toSorted(), ["GET /1", "GET /2", "GET /3"]);
  });

  it("answers by itself without targets", async () => {
    await node.apply(settings({ targets: [] }));
    assert.equal(await ask(), "503");
  });
});
