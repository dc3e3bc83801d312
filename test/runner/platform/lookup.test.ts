import assert from "node:assert/strict";
import { promisify } from "node:util";
import type { LookupFunction } from "node:net";
import type { DnsClient } from "../../../runner/platform/dns.ts";
import { lookupBy } from "../../../runner/platform/lookup.ts";
import { simulatedClock, type SimulatedClock } from "../simulated-clock.ts";

describe("the lookup of names for connections", () => {
  let clock: SimulatedClock;
  let questions: PromiseWithResolvers<string[]>[];
  let ask: () => Promise<string>;
  beforeEach(() => {
    clock = simulatedClock();
    questions = [];
    const dns: DnsClient = {
      addresses() {
        const question = Promise.withResolvers<string[]>();
        questions.push(question);
        return question.promise;
      },
    };
    const lookup: LookupFunction = lookupBy(dns, clock);
    ask = () =>
      promisify<string>((tell) => lookup("bank.test", {}, (error, address) => tell(error, address as string)))();
  });

  it("asks once for connections that begin together, and gives each the next address", async () => {
    const asked = [ask(), ask(), ask()];
    await clock.advance(2_000);
    asked.push(ask());
    assert.equal(questions.length, 1);
    questions[0]!.resolve(["10.0.0.1", "10.0.0.2"]);
    assert.deepEqual((await Promise.all(asked)).toSorted(), ["10.0.0.1", "10.0.0.1", "10.0.0.2", "10.0.0.2"]);
  });

  it("says of which family an address is", async () => {
    const lookup = lookupBy({ addresses: async () => ["fd00::1"] }, clock);
    const told = (all: boolean): Promise<unknown[]> =>
      new Promise((tell) => lookup("six.test", { all }, (...answer) => tell(answer)));
    assert.deepEqual(await told(false), [null, "fd00::1", 6]);
    assert.deepEqual(await told(true), [null, [{ address: "fd00::1", family: 6 }]]);
  });

  it("keeps an answer for a second from when it was asked for", async () => {
    const first = ask();
    questions[0]!.resolve(["10.0.0.1"]);
    await first;
    await clock.advance(999);
    await ask();
    assert.equal(questions.length, 1);
    await clock.advance(1);
    const second = ask();
    questions[1]!.resolve(["10.0.0.2"]);
    assert.equal(await second, "10.0.0.2");
  });

  it("asks again at once after a name server was silent", async () => {
    const first = ask();
    questions[0]!.reject(new Error("queryA ETIMEOUT"));
    await assert.rejects(first, { code: "ENOTFOUND", message: /bank\.test: queryA ETIMEOUT/ });
    const second = ask();
    questions[1]!.resolve(["10.0.0.1"]);
    assert.equal(await second, "10.0.0.1");
  });
});
