import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { AUTHORITATIVE_ANSWER, decode, encode } from "dns-packet";
import { connectDns } from "../../../runner/platform/dns.ts";

const nameNotFound = 3;

describe("the DNS client", () => {
  const addresses = new Map<string, string[]>();
  const silent = "silent.test";
  /** Names for which the first datagrams are lost, and how many. */
  const lost = new Map([["lossy.test", 2]]);
  const socket = createSocket("udp4", (message, from) => {
    const { id, questions = [] } = decode(message);
    const name = questions[0]?.name ?? "";
    if (name === silent) return;
    const toLose = lost.get(name) ?? 0;
    lost.set(name, toLose - 1);
    if (toLose > 0) return;
    const found = addresses.get(name);
    const flags = AUTHORITATIVE_ANSWER | (found ? 0 : nameNotFound);
    const answers = (found ?? [])
      .map((data) => ({ type: data.includes(":") ? ("AAAA" as const) : ("A" as const), name, ttl: 300, data }))
      .filter(({ type }) => type === questions[0]?.type);
    socket.send(
      encode({ type: "response", ...(id === undefined ? {} : { id }), flags, questions, answers }),
      from.port,
      from.address,
    );
  });
  let server: string;
  before(async () => {
    socket.bind(0, "127.0.0.1");
    await once(socket, "listening");
    server = `127.0.0.1:${socket.address().port}`;
  });
  after(() => socket.close());

  it("asks the server of the environment file anew each time, whatever the record allows to be kept", async () => {
    const dns = connectDns(server);
    addresses.set("peer-1.test", ["10.0.0.2", "10.0.0.1"]);
    assert.deepEqual(await dns.addresses("peer-1.test"), ["10.0.0.1", "10.0.0.2"]);
    addresses.set("peer-1.test", ["10.0.0.9"]);
    assert.deepEqual(await dns.addresses("peer-1.test"), ["10.0.0.9"]);
  });

  it("gives the addresses of IPv6 where a name has no other", async () => {
    addresses.set("six.test", ["fd00::2", "fd00::1"]);
    assert.deepEqual(await connectDns(server).addresses("six.test"), ["fd00::1", "fd00::2"]);
    addresses.set("both.test", ["fd00::3", "10.0.0.3"]);
    assert.deepEqual(await connectDns(server).addresses("both.test"), ["10.0.0.3"]);
  });

  it("gives nothing for a name that does not exist", async () => {
    assert.deepEqual(await connectDns(server).addresses("nobody.test"), []);
  });

  it("asks again when datagrams get lost", async () => {
    addresses.set("lossy.test", ["10.0.0.3"]);
    assert.deepEqual(await connectDns(server).addresses("lossy.test"), ["10.0.0.3"]);
    assert.equal(lost.get("lossy.test"), -1);
  });

  it("says which name it was when the server stays silent", async () => {
    await assert.rejects(connectDns(server).addresses(silent), /silent\.test/);
  });

  it("stops when it is told to", async () => {
    const controller = new AbortController();
    const asking = connectDns(server).addresses(silent, controller.signal);
    controller.abort(new Error("enough"));
    await assert.rejects(asking, /enough/);
  });

  it("takes an address for what it is", async () => {
    assert.deepEqual(await connectDns(undefined).addresses("10.1.2.3"), ["10.1.2.3"]);
  });

  it("finds the system's own names when the environment file names no server", async () => {
    assert.ok((await connectDns(undefined).addresses("localhost")).length > 0);
  });
});
