import assert from "node:assert/strict";
import { constants, createServer, type ServerHttp2Stream } from "node:http2";
import type { Socket } from "node:net";
import { realClock } from "../../../../runner/core/index.ts";
import { lookupBy } from "../../../../runner/platform/network.ts";
import { eventually } from "../../../eventually.ts";
import { afterTest, listen } from "../../../scratch.ts";
import { openSender, resultOf } from "./sending.ts";

const answer = (stream: ServerHttp2Stream): void => stream.respond({}, { endStream: true });

/** @param onStream gets each stream with its number, from 1 */
async function serve(onStream: (stream: ServerHttp2Stream, n: number) => void = answer, maxConcurrentStreams = 100) {
  const sockets: Socket[] = [];
  const streams: ServerHttp2Stream[] = [];
  const server = createServer({ settings: { maxConcurrentStreams } })
    .on("connection", (socket: Socket) => sockets.push(socket))
    .on("stream", (stream: ServerHttp2Stream) =>
      onStream(
        stream.on("error", () => {}),
        streams.push(stream),
      ),
    );
  afterTest(() => (server.close(), sockets.forEach((socket) => socket.destroy())));
  const spec = { url: `http://shop.test:${await listen(server)}/`, http2: true, connection: "keep-alive" };
  return { server, sockets, streams, spec };
}

describe("requests over HTTP/2", () => {
  it("are suggested when the server speaks nothing else", async () =>
    assert.match(await resultOf(openSender({ ...(await serve()).spec, http2: false })), /set http2: true$/));

  it("share a connection up to the server's limit, and never queue", async () => {
    const { spec, sockets, streams } = await serve((stream, n) => n === 1 && answer(stream), 3);
    const sender = openSender(spec);
    await resultOf(sender);
    const results = Promise.all(Array.from({ length: 5 }, () => resultOf(sender)));
    await eventually("all to arrive", () => streams.length === 6);
    streams.slice(1).forEach(answer);
    assert.deepEqual([await results, sockets.length], [Array(5).fill("ok"), 2]);
  });

  it("finish on a connection that is going away, while later ones take a new one", async () => {
    const { spec, sockets, streams } = await serve((stream, n) =>
      n === 1 ? stream.session!.goaway() : answer(stream),
    );
    const sender = openSender({ ...spec, method: "POST" });
    const first = resultOf(sender);
    await eventually("the first to arrive", () => streams[0]);
    assert.match(await resultOf(sender), /ok$/);
    answer(streams[0]!);
    assert.deepEqual([await first, sockets.length, streams.length], ["ok", 2, 2]);
  });

  it("are resent three times at most if the server refuses the stream", async () => {
    const { spec, streams } = await serve((stream) => stream.close(constants.NGHTTP2_REFUSED_STREAM));
    assert.match(await resultOf(openSender({ ...spec, method: "POST" })), /^resent, reset: .*REFUSED_STREAM/);
    assert.equal(streams.length, 4);
  });

  for (const [method, result] of [
    ["GET", /^resent, ok/],
    ["POST", /^reset/],
  ] as const) {
    it(`are resent after a lost connection only if they read: ${method}`, async () => {
      const { spec, sockets } = await serve((stream, n) => (n === 2 ? void sockets[0]!.destroy() : answer(stream)));
      const sender = openSender({ ...spec, method });
      await resultOf(sender);
      assert.match(await resultOf(sender), result);
    });
  }

  for (const [how, cut] of Object.entries<(stream: ServerHttp2Stream, socket: Socket) => void>({
    "a closed connection": (_, socket) => void socket.destroy(),
    "a reset stream": (stream) => void stream.destroy(new Error("crashed")),
    "GOAWAY and a closed connection": (stream) => stream.session!.destroy(),
  })) {
    it(`fail if the response is cut off by ${how}`, async () => {
      const { spec, sockets } = await serve((stream) => {
        stream.respond();
        stream.write("begins", () => stream.session!.ping(() => cut(stream, sockets[0]!)));
      });
      assert.match(await resultOf(openSender(spec)), /^reset/);
    });
  }

  it("leave a connection on which one timed out, even halfway through its body", async () => {
    const { spec, sockets, streams } = await serve((stream, n) => n > 1 && answer(stream));
    const sender = openSender({ ...spec, method: "PUT", body: "x".repeat(5e6) });
    const cancel = sender.send(() => assert.fail());
    await eventually("it to arrive", () => streams[0]);
    cancel();
    assert.equal(await resultOf(sender), "ok");
    await eventually("its connection to close", () => sockets[0]!.destroyed);
  });

  it("fail within a second once the server accepts no new connections", async () => {
    const { spec, server, sockets } = await serve();
    let nowMs = 0;
    const sender = openSender({ ...spec, connection: "mixed" }, { clock: { ...realClock, now: () => nowMs } });
    for (; nowMs < 3_000; nowMs += 100) assert.equal(await resultOf(sender), "ok");
    await eventually("old connections to close", () => sockets.filter(({ destroyed }) => !destroyed).length <= 2);
    server.removeAllListeners("connection").on("connection", (socket: Socket) => socket.destroy());
    for (; nowMs <= 4_000; nowMs += 100) await resultOf(sender);
    for (; nowMs < 5_000; nowMs += 100) assert.match(await resultOf(sender), /^reset/);
  });

  for (const connection of ["mixed", "keep-alive", "close"]) {
    it(`fail at a dead address among several, with connection: ${connection} @linux`, async () => {
      const lookup = lookupBy({ addresses: async () => ["127.0.0.1", "127.0.0.2"] }, realClock);
      const sender = openSender({ ...(await serve()).spec, connection }, { lookup });
      for (let turn = 0; turn < 5; turn += 1) {
        assert.equal(await resultOf(sender), "ok");
        let to = "";
        const outcome = await new Promise((resolve) => void sender.send(resolve, false, (address) => (to = address!)));
        assert.deepEqual([outcome, to], ["refused", "127.0.0.2"]);
      }
    });
  }
});
