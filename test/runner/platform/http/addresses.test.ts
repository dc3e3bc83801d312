import assert from "node:assert/strict";
import { realClock } from "../../../../runner/core/index.ts";
import { findRequestOutages, OpenWindow, rawWindow, readWindow } from "../../../../runner/judging/traffic/window.ts";
import { httpSender } from "../../../../runner/platform/http/client.ts";
import { valueOfWindow, type Outcome, type Sender } from "../../../../runner/platform/http/request.ts";
import { lookupBy } from "../../../../runner/platform/network.ts";
import { requestSchema } from "../../../../scenarios/traffic.ts";
import { ownPatterns } from "../own-patterns.ts";
import { withLogin } from "./sending.ts";
import { startServer, type TestServer } from "./server.ts";

describe("requests to a name with several addresses @linux", () => {
  const [alive, dead] = ["127.0.0.1", "127.0.0.2"];
  const patterns = ownPatterns();
  let server: TestServer;
  let addresses: string[];
  let nowMs = 0;
  const clock = { ...realClock, now: () => realClock.now() + nowMs };
  const senders: Sender[] = [];
  before(async () => void (server = await startServer((_, response) => void response.end("ok"))));
  afterEach(() => senders.splice(0).forEach((sender) => sender.close()));
  after(() => server.close());

  function openTwo(connection: string): void {
    const options = {
      lookup: lookupBy({ addresses: async () => addresses }, clock),
      userAgent: "test",
      patterns,
      ...withLogin(),
      clock,
    };
    const spec = requestSchema.parse({ url: `http://shop.test:${server.port}/`, connection });
    senders.push(httpSender(spec, options), httpSender(spec, options));
  }

  /** Where each sender's requests fail, out of twenty in two seconds. */
  async function failures(): Promise<string[][]> {
    const failed = senders.map((): string[] => []);
    for (let count = 0; count < 20; count += 1, nowMs += 100) {
      for (const [index, sender] of senders.entries()) {
        let to = "";
        const outcome = await new Promise<Outcome>(
          (resolve) => void sender.send(resolve, false, (address) => (to = address!)),
        );
        if (outcome !== "ok") failed[index]!.push(to);
      }
    }
    return failed;
  }

  for (const connection of ["mixed", "keep-alive", "close"]) {
    it(`fail for every probe at a dead address until it leaves DNS, with connection: ${connection}`, async () => {
      addresses = [alive, dead];
      openTwo(connection);
      assert.deepEqual(await failures(), Array(2).fill(Array(10).fill(dead)));
      addresses = [alive];
      await failures();
      assert.deepEqual(await failures(), [[], []]);
    });

    it(`don't fail over IPv6 if the server only ever had IPv4, with connection: ${connection}`, async () => {
      addresses = ["::1", alive];
      openTwo(connection);
      assert.deepEqual(await failures(), [[], []]);
    });
  }

  for (const perWindow of [1, 2, 5]) {
    it(`show one outage for as long as one address of three is dead, at ${perWindow * 10} a second`, () => {
      const spacingMs = 100 / perWindow;
      const windows = Array.from({ length: 140 }, (_, index) => {
        const open = new OpenWindow(100 * index, 100 * (index + 1));
        for (let n = index * perWindow; n < (index + 1) * perWindow; n += 1) {
          const dueMs = n * spacingMs;
          const request = open.add(dueMs, 0);
          open.sentTo(request, `10.0.0.${n % 3}`);
          open.settle(request, n % 3 === 0 && dueMs > 1_810 && dueMs < 11_990 ? "refused" : "ok", dueMs + 1);
        }
        const window = readWindow(open.fromMs, open.toMs, rawWindow(open.close()!, Number), Number);
        return { window, value: valueOfWindow(window, 0).value };
      });
      const { outages } = findRequestOutages(windows, spacingMs);
      assert.deepEqual(
        outages.map(({ why }) => why),
        ["refused at 10.0.0.0"],
      );
      const { min, max } = outages[0]!.length;
      assert.ok(9_500 < min && min <= 10_180 && 10_180 <= max && max < 10_800, `${min} to ${max}`);
    });
  }
});
