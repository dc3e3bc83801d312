import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { readHistory, type HistoryFormat, type ReadHistory } from "../../../runner/consistency/read-history.ts";
import {
  historyVersion,
  noLimit,
  recordLine,
  type HistoryHead,
  type HistoryRecord,
} from "../../../runner/consistency/index.ts";
import { judgePlain } from "../../../runner/consistency/search/judge.ts";
import { jepsenLog, registerHistory } from "./register-log.ts";
import { storeLog } from "./store-log.ts";
import { scratchFolder } from "../scratch.ts";

const head: HistoryHead = { firedrill: "etcd-history", version: historyVersion, members: ["m0", "m1"] };

describe("history formats", () => {
  let folder: string;
  before(() => {
    folder = scratchFolder();
  });

  const read = (text: string, format: HistoryFormat | "auto" = "auto"): Promise<ReadHistory> => {
    const path = join(folder, "history");
    writeFileSync(path, text);
    return readHistory(path, format, noLimit);
  };

  it("firedrill's own is recognised by its first line, and reads back unchanged", async () => {
    const records: HistoryRecord[] = [
      { c: 0, t: [0.125, 1.5], op: "put", k: "b", v: 'x\n"', r: 2 },
      { c: 1, t: [1, null], op: "delete", k: "b", is: "ambiguous", why: "no answer" },
      { c: 1, t: [2, 3], op: "range", k: "a", end: "c", rows: [["b", 'x\n"', 2, 2, 1]], r: 2 },
      { watch: "w", m: "m0", t: 4, events: [["put", "b", "x", 2, 2, 1]] },
      { hash: "1", m: "m0", t: 5, at: 2, compact: 0 },
    ];
    const found = await read([head, ...records].map(recordLine).join(""));
    assert.ok(found.kind === "etcd");
    assert.equal(found.history.length, 3);
    assert.equal(found.history.watches.length + found.history.hashes.length, 2);
    assert.equal(found.history.ret.data[1], Infinity);
    assert.deepEqual(found.history.members.texts, ["m0", "m1"]);
  });

  it("a truncated last line is ignored", async () => {
    const found = await read(
      `${recordLine(head)}${recordLine({ c: 0, t: [0, 1], op: "put", k: "a", v: "x", r: 2 })}{"c":1,"t":[0`,
    );
    assert.ok(found.kind === "etcd");
    assert.equal(found.history.length, 1);
  });

  const bad: readonly [string, string, RegExp][] = [
    [
      "a line that is not JSON",
      `${recordLine(head)}{"c":\n${recordLine({ c: 0, t: [0, 1], op: "put", k: "a", v: "x", r: 2 })}`,
      /history:2 no JSON/,
    ],
    [
      "a success without a revision",
      `${recordLine(head)}{"c":0,"t":[0,1],"op":"put","k":"a","v":"x"}\n`,
      /history:2 "r" is missing/,
    ],
    [
      "a return before the call",
      `${recordLine(head)}{"c":0,"t":[2,1],"op":"get","k":"a","kv":null,"r":1}\n`,
      /history:2 "t" is \[2,1\]/,
    ],
    ["an unknown operation", `${recordLine(head)}{"c":0,"t":[0,1],"op":"move"}\n`, /history:2 "op" is "move"/],
    ["a newer version", '{"firedrill":"etcd-history","version":99}\n', /history:1 "version" is 99/],
    [
      "rows in no order",
      `${recordLine(head)}{"c":0,"t":[0,1],"op":"range","k":"a","end":"z","rows":[["c","x",2,2,1],["b","x",2,2,1]],"r":2}\n`,
      /history:2 the key "b" comes after "c"/,
    ],
    [
      "rows that are none",
      `${recordLine(head)}{"c":0,"t":[0,1],"op":"range","k":"a","end":"z","rows":[7],"r":2}\n`,
      /history:2 "rows" is \[7\]/,
    ],
    ["nothing", "", /no line in a known format/],
    ["prose", "once upon a time\n", /no line in a known format/],
    [
      "a log with an answer to nothing",
      "INFO  jepsen.util - 0\t:ok\t:read\t4\nx\n",
      /history:1 process 0 has an answer/,
    ],
    [
      "a log with a strange operation",
      "INFO  jepsen.util - 0\t:invoke\t:push\t4\nx\n",
      /history:1 its operation is :push/,
    ],
    ["a map without its type", "{:process 0, :f :read}\nx\n", /history:1 has no :type/],
    [
      "a map without its end, and operations behind it",
      "{:process 0, :type :invoke,\n{:process 0, :type :ok, :f :read}\n{:process",
      /an operation in line 1 that does not end/,
    ],
    [
      "a wrong operation on a line without an end",
      "[{:process 0, :type :invoke, :f :read} {:process 1, :type :invoke, :f :push}]",
      /history:1 its operation is :push/,
    ],
    [
      "an operation that is left out by a mark",
      "{:process 0, :type :invoke, :f :read}\n#_{:process 0, :type :ok, :f :read}\n",
      /history:2 leaves a value out/,
    ],
    [
      "operations that were sorted by their clients",
      "{:index 0, :process 0, :type :invoke, :f :read}\n{:index 4, :process 0, :type :ok, :f :read}\n{:index 2, :process 1, :type :invoke, :f :read}\n",
      /history:3 has the :index 2 behind 4/,
    ],
    [
      "the same without their places",
      "{:time 0, :process 0, :type :invoke, :f :read}\n{:time 5000000000, :process 0, :type :ok, :f :read}\n{:time 2000000000, :process 1, :type :invoke, :f :read}\n",
      /history:3 has the :time 2000000000 behind/,
    ],
    [
      "several operations in words on a line",
      "0 :invoke :write 1 0 :ok :write 1\n",
      /history:1 has several operations/,
    ],
    ["brackets without an end", `0 :invoke :write ${"[".repeat(100_000)}\nx\n`, /history:1 is nested too deeply/],
    [
      "a broken map",
      '{:process 0, :type :invoke, :f :put, :key "0", :value "x"}\n{:process 0, :type :sure}\nx\n',
      /history:2 is not an operation/,
    ],
  ];
  for (const [what, text, message] of bad)
    it(`${what}: is reported with file and line`, async () => assert.rejects(read(text), message));

  it("Jepsen's log lines are recognised by their logger, among other lines", async () => {
    const found = await read(
      "INFO  jepsen.core - Starting\nINFO  jepsen.util - 0\t:invoke\t:cas\t[0 3]\nINFO  jepsen.util - 0\t:fail\t:cas\t[0 3]\nINFO  jepsen.util - 1\t:invoke\t:write\t2\nINFO  jepsen.util - 1\t:info\t:write\t:timed-out\n",
    );
    assert.ok(found.kind === "plain");
    assert.deepEqual(
      found.operations.map(({ call, differs, returnMs }) => [call.f, differs ?? false, returnMs]),
      [
        ["cas", true, 2],
        ["write", false, Infinity],
      ],
    );
  });

  const asToday = (clock: string): string =>
    [
      `${clock}\tINFO\t[main] jepsen.cli: Test options: {:nodes ["n1"]}`,
      `${clock}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:invoke\t:write\t4`,
      `${clock}\tINFO\t[jepsen nemesis] jepsen.util: :nemesis\t:info\t:start\t{"n1" [:isolated #{"n2"}]}`,
      `${clock}\tINFO\t[jepsen worker 0] jepsen.util: 0\t:ok\t:write\t4`,
      `${clock}\tWARN\t[jepsen worker 1] jepsen.util: Crashed, and is tried again`,
      `${clock}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:cas\t[4 5]`,
      `${clock}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:fail\t:cas\t[4 5]\t[:timeout "too late"]`,
      `${clock}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:invoke\t:read\tnil`,
      `${clock}\tINFO\t[jepsen worker 1] jepsen.util: 1\t:ok\t:read\t4`,
    ].join("\n");
  const maps = [
    ":index 0, :time 10, :type :invoke, :process 0, :f :write, :value 4",
    ':index 1, :time 11, :type :info, :process :nemesis, :f :start-partition, :value [:isolated {"n1" #{"n2"}}]',
    ":index 2, :time 12, :type :ok, :process 0, :f :write, :value 4",
    ":index 3, :time 13, :type :invoke, :process 1, :f :cas, :value [4 5]",
    ":index 4, :time 14, :type :fail, :process 1, :f :cas, :value [4 5], :error :timeout",
    ":index 5, :time 15, :type :invoke, :process 1, :f :read, :value nil",
    ":index 6, :time 16, :type :ok, :process 1, :f :read, :value 4",
  ];
  const ofToday: readonly [string, string][] = [
    ["jepsen.log in UTC", asToday("2026-05-02 10:00:00,123{UTC}")],
    ["jepsen.log in GMT", asToday("2019-05-02 10:00:00,123{GMT}")],
    ["history.txt", asToday("").replaceAll(/^.*jepsen\.(util|cli): /gm, "")],
    ["history.edn", maps.map((map) => `{${map}}`).join("\n")],
    ["history.edn of records", maps.map((map) => `#jepsen.history.Op{${map}}`).join("\n")],
    ["history.edn as one vector", `[${maps.map((map) => `{${map}}`).join("\n ")}]`],
    ["history.edn on one line", `[${maps.map((map) => `{${map}}`).join(" ")}]`],
  ];
  for (const [what, text] of ofToday) {
    it(`${what} is read as Jepsen writes it, and a wrong read in it is found`, async () => {
      const verdicts = [];
      for (const history of [text, text.replace(/4(\}?\]?)$/, "3$1")]) {
        const found = await read(`${history}\n`);
        assert.ok(found.kind === "plain");
        assert.deepEqual(
          found.operations.map(({ call }) => call.f),
          ["write", "read"],
        );
        verdicts.push(judgePlain(found.operations, found.usual, noLimit).verdict);
      }
      assert.deepEqual(verdicts, ["held", "broken"]);
    });
  }

  describe("a read that is wrong only by its position is found", () => {
    const told = [
      [":invoke", ":write", 1],
      [":ok", ":write", 1],
      [":invoke", ":write", 2],
      [":ok", ":write", 2],
      [":invoke", ":read", "nil"],
      [":ok", ":read", 1],
    ] as const;
    const operations = told.map(([type, f, value]) => `{:process 0, :type ${type}, :f ${f}, :value ${value}}`);
    const inStore = told.map(
      ([type, f, value]) =>
        `{:process 0, :type ${type}, :f ${f === ":read" ? ":get" : ":put"}, :key "k", :value ${value === "nil" ? value : `"${value}"`}}`,
    );
    const inWords = told.map((words) => `0\t${words.join("\t")}`);
    const printed: readonly [string, string][] = [
      ["in a vector on one line", `[${operations.join(" ")}]`],
      ["in a list on one line", `(${operations.join(", ")})\n`],
      ["two on each line", operations.join(" ").replaceAll(/(:ok.*?\}) /g, "$1\n")],
      ["with each key on its own line", `[${operations.join("\n ").replaceAll(", ", ",\n  ")}]\n`],
      ["with comments", operations.join(" ; {:process 0}\n")],
      ["cut short at its end", `${operations.join(" ")} {:process 0, :type :inv`],
      ["of a store on one line", `[${inStore.join(" ")}]`],
      ...Object.entries({ CR: "\r", CRLF: "\r\n" }).flatMap(([name, end]) =>
        [operations, inStore, inWords].map((lines): [string, string] => [
          `with ${name} line ends: ${lines[0]}`,
          lines.join(end) + end,
        ]),
      ),
    ];
    for (const [how, text] of printed) {
      it(how, async () => {
        const found = await read(text);
        assert.ok(found.kind === "plain");
        assert.equal(found.operations.length, 3);
        assert.equal(judgePlain(found.operations, found.usual, noLimit).verdict, "broken");
      });
    }
  });

  it("independent registers are separated by the keys before their values", async () => {
    const found = await read(
      "0 :invoke :write [7 1]\n0 :ok :write [7 1]\n0 :invoke :write [8 2]\n0 :ok :write [8 2]\n0 :invoke :cas [7 [1 3]]\n0 :ok :cas [7 [1 3]]\n1 :invoke :read [7 nil]\n1 :ok :read [7 3]\n1 :invoke :read [8 nil]\n1 :ok :read [8 2]\n",
    );
    assert.ok(found.kind === "plain");
    assert.deepEqual(
      found.operations.map(({ key }) => key),
      ["7", "8", "7", "7", "8"],
    );
    assert.equal(judgePlain(found.operations, found.usual, noLimit).verdict, "held");
  });

  it("a correct log of 170 operations by five clients passes", async () => {
    const found = await read(
      jepsenLog(registerHistory({ seed: 3, operations: 170, clients: 5, values: 5, lost: 0.03 })),
    );
    assert.ok(found.kind === "plain");
    assert.equal(judgePlain(found.operations, found.usual, noLimit).verdict, "held");
  });

  for (const clients of [10, 50]) {
    it(`one lost append is found among 2,000 operations of ${clients} clients, and a correct history passes`, async () => {
      for (let seed = 0; seed < 4; seed += 1) {
        for (const loses of [false, true]) {
          const { text, lost } = storeLog({ seed, operations: 2_000, clients, loses });
          const found = await read(text);
          assert.ok(found.kind === "plain");
          const { verdict, counterexample } = judgePlain(found.operations, found.usual, noLimit);
          assert.equal(verdict, loses ? "broken" : "held", `seed ${seed}`);
          if (loses)
            assert.ok(
              counterexample!.operations.some((operation) => operation.text === `append of ${lost}`),
              JSON.stringify(counterexample),
            );
        }
      }
    });
  }

  it("porcupine's key-value lines are recognised by their braces", async () => {
    const found = await read(
      '{:process 0, :type :invoke, :f :append, :key "1", :value "x 1 \\"y"}\n{:process 0, :type :ok, :f :append, :key "1", :value "x 1 \\"y"}\n{:process 0, :type :invoke, :f :get, :key "1", :value nil}\n{:process 0, :type :ok, :f :get, :key "1", :value "x 1 \\"y"}\n',
    );
    assert.ok(found.kind === "plain");
    assert.equal(judgePlain(found.operations, found.usual, noLimit).verdict, "held");
  });

  it("a history too big for memory is unknown, not an error", async () => {
    const path = join(folder, "large");
    writeFileSync(
      path,
      recordLine(head) + recordLine({ c: 0, t: [0, 1], op: "get", k: "a", kv: null, r: 1 }).repeat(10_000),
    );
    assert.equal((await readHistory(path, "auto", { over: () => false, memoryBytes: 1_000 })).kind, "unknown");
    assert.equal((await readHistory(path, "auto", { over: () => true, memoryBytes: Infinity })).kind, "unknown");
  });

  it("a missing file is reported", async () =>
    assert.rejects(readHistory(join(folder, "none"), "auto", noLimit), /none can't be read: ENOENT/));
});
