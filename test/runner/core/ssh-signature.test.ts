import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { join } from "node:path";
import { checkSshSignature, signWithSsh } from "../../../runner/core/ssh-signature.ts";
import { scratchFolder } from "../scratch.ts";

describe("an SSH signature @linux", () => {
  const folder = scratchFolder();
  const signed = "what is signed\n";
  before(() => {
    for (const [name, passphrase] of [
      ["ours", ""],
      ["other", ""],
      ["locked", "long enough"],
    ])
      execFileSync("ssh-keygen", ["-q", "-t", "ed25519", "-N", passphrase!, "-f", join(folder, name!)]);
    writeFileSync(
      join(folder, "signers"),
      `ops@example.com namespaces="firedrill" ${readFileSync(join(folder, "ours.pub"), "utf8")}`,
    );
    writeFileSync(
      join(folder, "expired"),
      `ops@example.com valid-before="20200101" ${readFileSync(join(folder, "ours.pub"), "utf8")}`,
    );
  });

  const signedBy = async (key: string): Promise<string> => {
    const path = join(folder, `${key}.sig`);
    writeFileSync(path, await signWithSsh(signed, join(folder, key)));
    return path;
  };
  const fingerprint = (key: string): string =>
    /SHA256:\S+/.exec(execFileSync("ssh-keygen", ["-lf", join(folder, key)], { encoding: "utf8" }))![0];

  it("names the key, and its owner from the allowed signers file", async () => {
    const signature = await signedBy("ours");
    assert.deepEqual(await checkSshSignature(signed, signature), {
      key: fingerprint("ours"),
      signer: null,
    });
    assert.deepEqual(await checkSshSignature(signed, signature, { signers: join(folder, "signers") }), {
      key: fingerprint("ours"),
      signer: "ops@example.com",
    });
  });

  it("by an untrusted key verifies, but has no signer", async () => {
    assert.deepEqual(await checkSshSignature(signed, await signedBy("other"), { signers: join(folder, "signers") }), {
      key: fingerprint("other"),
      signer: null,
    });
  });

  it("verifies only what was signed", async () => {
    const signature = await signedBy("ours");
    for (const signers of [undefined, join(folder, "signers")])
      assert.deepEqual(await checkSshSignature("what is forged\n", signature, { signers }), {
        key: null,
        signer: null,
      });
  });

  it("stays valid after its key expires", async () => {
    const signature = await signedBy("ours");
    const signers = join(folder, "expired");
    assert.equal(
      (await checkSshSignature(signed, signature, { signers, atMs: Date.UTC(2019, 5, 1) })).signer,
      "ops@example.com",
    );
    assert.equal((await checkSshSignature(signed, signature, { signers, atMs: Date.UTC(2021, 5, 1) })).signer, null);
  });

  it("fails with a missing or locked key, without asking for a passphrase", async () => {
    await assert.rejects(
      signWithSsh("", join(folder, "nothing")),
      /cannot sign with the key .*nothing: .*No such file/,
    );
    await assert.rejects(
      signWithSsh("", join(folder, "locked")),
      /cannot sign with the key .*locked: .*passphrase.*ssh-agent/,
    );
    await assert.rejects(
      checkSshSignature("", join(folder, "ours.sig"), { signers: join(folder, "nobody") }),
      /nobody can't be read/,
    );
  });

  it("times out when the agent doesn't answer", async () => {
    const agent = createServer().listen(join(folder, "agent"));
    await once(agent, "listening");
    const before = process.env["SSH_AUTH_SOCK"];
    process.env["SSH_AUTH_SOCK"] = join(folder, "agent");
    try {
      renameSync(join(folder, "other"), join(folder, "elsewhere"));
      await assert.rejects(
        signWithSsh("", join(folder, "other.pub"), { deadlineMs: 500 }),
        /did not answer within 500 ms.*ssh-agent answers/,
      );
    } finally {
      if (before === undefined) delete process.env["SSH_AUTH_SOCK"];
      else process.env["SSH_AUTH_SOCK"] = before;
      agent.close();
    }
  });
});
