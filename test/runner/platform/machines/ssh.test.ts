import assert from "node:assert/strict";
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { realClock } from "../../../../runner/core/clock.ts";
import { reachBySsh } from "../../../../runner/platform/machines/ssh.ts";
import type { MachineWay } from "../../../../runner/platform/machines/way.ts";
import { eventually } from "../../../eventually.ts";
import { scratchFolder } from "../../scratch.ts";
import { simulatedClock } from "../../simulated-clock.ts";

const machine = { id: "i-1", name: "peer-1", address: "192.0.2.1" };

describe("ssh failures", () => {
  let folder: string;
  beforeEach(() => (folder = scratchFolder()));

  /** With a script in place of `ssh`. */
  const wayBy = (does: string, patienceMs?: number, clock = realClock): MachineWay => {
    writeFileSync(join(folder, "ssh"), `#!/bin/sh\n${does}\n`, { mode: 0o755 });
    return reachBySsh(
      { by: "address", user: "admin" },
      {
        variables: { PATH: `${folder}:${process.env.PATH}`, FIREDRILL_RUNTIME_DIR: folder },
        clock,
        ...(patienceMs === undefined ? {} : { patienceMs }),
      },
    );
  };

  const whenSsh = async (does: string, patienceMs?: number, clock = realClock): Promise<unknown> => {
    const way = wayBy(does, patienceMs, clock);
    try {
      return await way.run(machine, "true");
    } finally {
      await way.close!();
    }
  };

  it("report a login shell that runs no commands", async () => {
    const [clock, said] = [simulatedClock(), join(folder, "said")];
    const running = whenSsh(`echo "loading your tools" >&2; : > ${said}; exec sleep 60`, 300, clock);
    await eventually("the shell's output", () => existsSync(said));
    await assert.rejects(
      Promise.all([running, clock.advance(300)]),
      /192\.0\.2\.1 did not start a command over ssh within 300 ms, and said: loading your tools; this command must finish by itself:\n\tssh -l admin 192\.0\.2\.1 true\n$/,
    );
  });

  it("say what to do about an unknown host key", async () => {
    await assert.rejects(
      whenSsh('echo "Host key verification failed." >&2; exit 255'),
      /can't be reached by ssh: Host key verification failed; connect once by hand, and compare the host key:\n\tssh -l admin 192\.0\.2\.1\n$/,
    );
  });

  it("say what has to work when the login is denied", async () => {
    await assert.rejects(
      whenSsh('echo "admin@192.0.2.1: Permission denied (publickey)." >&2; exit 255'),
      /this must work without a prompt:\n\tssh -l admin 192\.0\.2\.1\n$/,
    );
  });

  it("don't close the connection that replaced an abandoned one, even if that ends late", async () => {
    const [connections, begun, ends] = ["connections", "begun", "ends"].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ];
    const way = wayBy(`echo one >> ${connections}; exec /bin/sh`);
    try {
      const stopping = new AbortController();
      const givenUp = way.run(
        machine,
        `exec sh -c 'echo $$ > ${begun}; until [ -e ${ends} ]; do sleep 0.01; done'`,
        stopping.signal,
      );
      // In its own session, as the connection's shell is busy.
      await way.run(machine, `until [ -s ${begun} ]; do sleep 0.01; done`);
      stopping.abort(new Error("enough"));
      await assert.rejects(givenUp, /enough/);
      const before = readFileSync(connections, "utf8").length;
      await way.run(machine, `touch ${ends}; while kill -0 $(cat ${begun}) 2> /dev/null; do sleep 0.01; done`);
      for (let more = 0; more < 3; more += 1) await way.run(machine, "true");
      assert.equal(
        readFileSync(connections, "utf8").length,
        before + "one\n".length,
        "one connection for all that came after",
      );
    } finally {
      await way.close!();
    }
  });
});
