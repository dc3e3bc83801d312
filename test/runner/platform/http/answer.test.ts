import assert from "node:assert/strict";
import { request } from "node:http";
import { Duplex } from "node:stream";
import * as fc from "fast-check";
import { AnswerReader, NoHttp } from "../../../../runner/platform/http/answer.ts";

/** An answer's status and body, or how it failed. */
type Read = string;

/** Reads an answer whose connection ends after it. */
function read(parts: readonly string[]): { is: Read; reusableMs: number } {
  const reader = new AnswerReader(() => Infinity);
  // Real connections also share one buffer.
  const memory = Buffer.alloc(65_536);
  try {
    for (const part of [...parts, undefined]) {
      const answer =
        part === undefined ? reader.ended() : reader.read(memory.subarray(0, memory.write(part, "latin1")));
      if (answer) return { is: `${answer.status} ${answer.body}`, reusableMs: answer.reusableMs };
    }
    return { is: "reset", reusableMs: 0 };
  } catch (error) {
    assert.ok(error instanceof NoHttp);
    return { is: "wrong answer", reusableMs: 0 };
  }
}

/** The same with Node's own client, without a network. */
async function readByNode(parts: readonly string[]): Promise<Read> {
  const { promise, resolve } = Promise.withResolvers<Read>();
  const socket = new Duplex({ read: () => {}, write: (_chunk, _encoding, done) => done(), allowHalfOpen: false });
  const asked = request(
    { host: "127.0.0.1", createConnection: () => socket, headers: { connection: "keep-alive" } },
    (answer) => {
      let body = "";
      answer.setEncoding("latin1").on("data", (text: string) => (body += text));
      answer.on("end", () => resolve(`${answer.statusCode} ${body}`)).on("error", () => resolve("reset"));
    },
  );
  asked
    .on("error", ({ code }: NodeJS.ErrnoException) => resolve(code?.startsWith("HPE_") ? "wrong answer" : "reset"))
    .end();
  await new Promise((ready) => asked.once("socket", () => setImmediate(ready)));
  for (const part of parts) socket.emit("data", Buffer.from(part, "latin1"));
  setImmediate(() => socket.emit("end") && socket.emit("close"));
  return promise;
}

const field = fc.constantFrom(
  "Date: Sat",
  "x-a:",
  "X: a\tb",
  "Connection: close",
  "connection: x, Keep-Alive",
  "Keep-Alive: timeout=5",
  "Upgrade: h2c",
);
const body = fc.array(fc.constantFrom("a", "\r", "\n", "0", "\xff", "H"), { maxLength: 12 }).map((all) => all.join(""));
const framing = fc.constantFrom(
  (text: string) => [`Content-Length: ${text.length}\r\n\r\n`, text],
  (text: string) => [
    `transfer-encoding: gzip, Chunked\r\n\r\n`,
    `${text.replaceAll(/[^]{1,4}/g, (part) => `${part.length}\r\n${part}\r\n`)}0\r\n\r\n`,
  ],
  (text: string) => [
    `Transfer-Encoding:chunked \r\n\r\n`,
    `${text && `00${text.length.toString(16)};a="b"\r\n${text}\r\n`}0\r\nx: 1\r\n\r\n`,
  ],
  (text: string) => ["\r\n", text],
);
const answers = fc
  .record({
    before: fc.constantFrom(
      "",
      "",
      "\r\n",
      "HTTP/1.1 100 Continue\r\n\r\n",
      "HTTP/1.1 103 Early Hints\r\nlink: x\r\n\r\n",
    ),
    line: fc.tuple(
      fc.constantFrom("1.1", "1.0"),
      fc.constantFrom(200, 204, 205, 304, 404, 503, 999),
      fc.constantFrom(" OK", " ", ""),
    ),
    fields: fc.array(field, { maxLength: 3 }),
    body,
    framing,
  })
  .map(({ before, line: [version, status, reason], fields, body: text, framing: framed }) => {
    const [end, sent] = framed(text) as [string, string];
    const hasBody = status !== 204 && status !== 304;
    return {
      bytes: `${before}HTTP/${version} ${status}${reason}\r\n${fields.map((one) => `${one}\r\n`).join("")}${end}${hasBody ? sent : ""}`,
      is: `${status} ${hasBody ? text : ""}`,
    };
  });

/** Where a text is cut, as fractions of its length. */
const cuts = fc.oneof(
  fc.constant("everywhere" as const),
  fc.array(fc.double({ min: 0, max: 1, noNaN: true }), { maxLength: 6 }),
);

function cut(text: string, where: "everywhere" | readonly number[]): string[] {
  if (where === "everywhere") return [...text];
  const ends = [...where.map((part) => Math.round(part * text.length)), text.length].sort((a, b) => a - b);
  return ends.map((end, index) => text.slice(ends[index - 1] ?? 0, end)).filter((part) => part !== "");
}

const damage = fc.record({
  /** Whether it is at the beginning of a line. */
  isField: fc.boolean(),
  at: fc.double({ min: 0, max: 1, noNaN: true }),
  takes: fc.constantFrom(0, 0, 1, 1, 2, 1_000),
  puts: fc.constantFrom(
    "",
    "",
    "\r",
    "\n",
    "\r\n",
    "\r\n\r\n",
    " ",
    ":",
    "0",
    "9",
    "a",
    ",",
    "\x00",
    "\x7f",
    "chunked",
    "HTTP/1.1 ",
  ),
  field: fc.constantFrom(
    "Content-Length: 3\r\n",
    "Transfer-Encoding: gzip\r\n",
    "transfer-encoding: chunked\r\n",
    "Connection: close\r\n",
  ),
});

function damaged(
  text: string,
  damages: readonly (typeof damage extends fc.Arbitrary<infer One> ? One : never)[],
): string {
  return damages.reduce((all, { isField, at, takes, puts, field: line }) => {
    const index = Math.round(at * all.length);
    const lineAt = all.indexOf("\r\n", index) + 2;
    return isField
      ? all.slice(0, lineAt) + line + all.slice(lineAt)
      : all.slice(0, index) + puts + all.slice(index + takes);
  }, text);
}

/**
 * Node's client accepts HTTP/0.9, 2.0 and a status below 100, which we reject. It rejects a length after the last
 * chunk, which is meaningless.
 */
const isOtherwise = /HTTP\/(?!1\.[01] [1-9]|1\.?\d?$)|\r\n0+\r\n[^]*content-length/i;

describe("the HTTP response parser", () => {
  it("reads what a server has written, wherever it is cut", async () => {
    await fc.assert(
      fc.property(answers, cuts, ({ bytes, is }, where) => assert.equal(read(cut(bytes, where)).is, is)),
      { numRuns: 3_000 },
    );
  });

  for (const [answer, reusableMs] of [
    ["HTTP/1.1 200 OK\r\ncontent-length: 0\r\n\r\n", Infinity],
    ["HTTP/1.1 200 OK\r\ncontent-length: 0\r\nconnection: x, Close\r\n\r\n", 0],
    ["HTTP/1.1 200 OK\r\ncontent-length: 0\r\nkeep-alive: timeout=5, max=9\r\n\r\n", 4_000],
    ["HTTP/1.1 200 OK\r\n\r\nends with its connection", 0],
    ["HTTP/1.1 204 No Content\r\n\r\n", Infinity],
    ["HTTP/1.0 200 OK\r\ncontent-length: 0\r\n\r\n", 0],
    ["HTTP/1.0 200 OK\r\ncontent-length: 0\r\nconnection: Keep-Alive\r\n\r\n", Infinity],
    ["HTTP/1.1 204 No Content\r\n\r\nHTTP/1.1 204 for nobody", 0],
  ] as const) {
    it(`reuses a connection for ${reusableMs} ms after ${JSON.stringify(answer)}`, () =>
      assert.equal(read([answer]).reusableMs, reusableMs));
  }

  for (const text of [
    "220 smtp.example.com",
    "HTTP/1.1 2000",
    "HTTP/1.1 200 OK\r\nno field",
    "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n0x",
  ]) {
    it(`refuses ${JSON.stringify(text)} at once, though more may come`, () =>
      void assert.throws(() => new AnswerReader(() => 0).read(Buffer.from(text)), NoHttp));
  }

  it("accepts and rejects damaged responses as Node's client does", async () => {
    await fc.assert(
      fc.property(
        answers,
        fc.array(damage, { minLength: 1, maxLength: 3 }),
        cuts,
        async ({ bytes }, damages, where) => {
          const text = damaged(bytes, damages);
          fc.pre(!isOtherwise.test(text));
          const parts = cut(text, where);
          const { is } = read(parts);
          const byNode = await readByNode(parts);
          // Node may reject an endless line sooner.
          if (is !== "reset" || byNode !== "wrong answer") assert.equal(is, byNode);
        },
      ),
      { numRuns: 3_000 },
    );
  });
});
