import assert from "node:assert/strict";
import { execFileSync, fork } from "node:child_process";
import { once } from "node:events";
import { chownSync, mkdirSync } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { createMask, realClock } from "../../../../runner/core/index.ts";
import { environmentSchema } from "../../../../runner/environment/index.ts";
import { connect } from "../../../../runner/platform/clients.ts";
import { lockStore, type LockStore } from "../../../../runner/recovery/index.ts";
import { afterTest, root, tempFolder } from "../../../scratch.ts";
import type { Order } from "./contender.ts";

/** The variables of a machine with its own temporary, runtime and state folders. */
export function newMachine(uid?: number): NodeJS.ProcessEnv {
  const folder = tempFolder();
  const own = { TMPDIR: `${folder}/tmp`, XDG_RUNTIME_DIR: `${folder}/login`, XDG_STATE_HOME: `${folder}/state` };
  for (const path of Object.values(own)) mkdirSync(path, { mode: 0o700 });
  if (uid !== undefined) for (const path of [folder, ...Object.values(own)]) chownSync(path, uid, uid);
  return { PATH: process.env["PATH"], ...own };
}

/** The lock of an environment file with these keys, as a machine sees it. */
export function lockOf(keys: object, variables = newMachine()): LockStore {
  const environment = environmentSchema.parse({ name: "staging", ...keys });
  const world = connect(environment, { run: "test", version: "0", clock: realClock, mask: createMask(), variables });
  afterTest(() => world.close());
  return lockStore(environment, world, realClock);
}

export type Contender = (order: Order) => Promise<string>;

/** @param checkout whose code it runs */
export function startContender(checkout = root): Contender {
  const child = fork(join(import.meta.dirname, "contender.ts"), [checkout], { execArgv: ["--no-warnings"] });
  afterTest(() => child.kill("SIGKILL"));
  return async (order) => (child.send(order), String((await once(child, "message"))[0]));
}

/** Has them all take the lock at once, again and again: exactly one gets it each time. */
export async function race(contenders: readonly Contender[], rounds: number): Promise<void> {
  const expected = contenders.map((_, index) => (index === 0 ? "done" : "refused"));
  for (let round = 1; round <= rounds; round += 1) {
    const answers = await Promise.all(contenders.map((tell) => tell({ do: "take" })));
    assert.deepEqual(answers.toSorted(), expected, `round ${round}`);
    assert.equal(await contenders[answers.indexOf("done")]!({ do: "release" }), "done");
  }
}

/** Stalls a contender in the middle of a change, until `meanwhile` is done. @returns its answer */
export async function stalled(tell: Contender, what: "take" | "renew", meanwhile: () => unknown): Promise<string> {
  const stallOn = join(tempFolder(), "pipe");
  execFileSync("mkfifo", [stallOn]);
  const answer = tell({ do: what, stallOn });
  const pipe = await open(stallOn, "w");
  await meanwhile();
  await pipe.close();
  return answer;
}
