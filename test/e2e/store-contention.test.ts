import assert from "node:assert/strict";
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { chmodSync } from "node:fs";
import { join } from "node:path";
import { tempFolder } from "../scratch.ts";
import type { Order } from "./lock-contender.ts";
import { all } from "./sample.ts";
import { startSeaweed, startSshd, writer } from "./store-servers.ts";
import { noteUntested } from "../notes.ts";

const [processes, manyRounds, fewRounds] = all ? [20, 100, 20] : [4, 5, 3];

describe(`of ${processes} processes that start at once, exactly one gets the lock`, function () {
  this.timeout("30m");
  let contenders: ChildProcess[];
  before(() => {
    contenders = Array.from({ length: processes }, () =>
      fork(join(import.meta.dirname, "lock-contender.ts"), { execArgv: [] }),
    );
  });
  after(() => contenders.forEach((one) => one.disconnect()));
  const tell = async (one: ChildProcess, order: Order): Promise<unknown> => (
    one.send(order),
    (await once(one, "message"))[0]
  );
  const race = async (rounds: number, keys: object, firstUid?: number): Promise<void> => {
    for (const [index, one] of contenders.entries())
      assert.equal(await tell(one, { keys, uid: firstUid && firstUid + index }), "done");
    for (let round = 1; round <= rounds; round += 1) {
      const answers = (await Promise.all(contenders.map((one) => tell(one, "take")))).map(String);
      assert.deepEqual(answers.toSorted(), ["done", ...Array<string>(processes - 1).fill("refused")], `round ${round}`);
      await tell(contenders[answers.indexOf("done")]!, "release");
    }
  };

  it(`in a bucket, ${manyRounds} times over`, async () => {
    await race(manyRounds, { store: { url: "s3://team/drills", endpoint: await startSeaweed(), credentials: writer } });
  });

  it(`on a host, ${fewRounds} times over`, async () => {
    await race(fewRounds, { ...(await startSshd()), lock: { ssh: { host: "bastion", folder: tempFolder() } } });
  });

  const isRoot = process.getuid?.() === 0;
  if (!isRoot) noteUntested("a store that several users share", "needs root");
  // It comes last, as they can't become root again.
  it(`in a group's folder, ${manyRounds} times over, ${isRoot ? "each as another user" : "as one user"}`, async () => {
    const store = tempFolder();
    chmodSync(store, 0o1770);
    await race(manyRounds, { store }, isRoot ? 61_000 : undefined);
  });
});
