import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { homedir, tmpdir } from "node:os";
import { join } from "node:path";
import { checkSshSignature, hasCode, privateFile, signWithSsh } from "../../runner/core/index.ts";
import { approvalRule, type Environment } from "../../runner/environment/index.ts";
import { textOrEmpty } from "../../scenarios/read-file.ts";

const agentDeadlineMs = 30_000;
const limitBytes = 1024 * 1024;

export interface Signer {
  /** Their name in the allowed signers file; undefined if there is no such file or it doesn't list the key. */
  readonly name?: string;
  readonly key?: string;
  readonly doubt?: string;
}

const ofApprovals = "firedrill-approval";
const ofJournals = "firedrill";

/**
 * Approvals have their own signing namespace, so that a key for journals can't approve. The journals' namespace is
 * accepted only if journals aren't signed and the signers file doesn't mention the other.
 */
export async function approvalNamespace(environment: Environment): Promise<string> {
  const { signers } = approvalRule(environment) ?? {};
  const isShared =
    environment.signingKey === undefined &&
    signers !== undefined &&
    !(await textOrEmpty(signers, limitBytes)).includes(ofApprovals);
  return isShared ? ofJournals : ofApprovals;
}

/** According to `ssh-keygen`. Without an allowed signers file, only the key is known. */
export async function signerOf(text: string, signature: string, environment: Environment): Promise<Signer> {
  const { signers } = approvalRule(environment) ?? {};
  const wanted = await approvalNamespace(environment);
  return withFile(signature, async (file) => {
    for (const namespace of [ofApprovals, ofJournals]) {
      const { key } = await checkSshSignature(text, file, { namespace });
      if (key === null) continue;
      if (signers === undefined) return { key };
      if (namespace === ofJournals && wanted === ofApprovals)
        return { key, doubt: `it is signed for journals, not for ${ofApprovals}; have it approved again` };
      const { signer } = await checkSshSignature(text, file, { signers, namespace });
      return signer === null
        ? {
            key,
            doubt: `${signers} doesn't allow key ${key} to approve; an approver's line there has namespaces="${ofApprovals}"`,
          }
        : { key, name: signer };
    }
    return { doubt: "its signature does not match its text; the file was changed, or signed for something else" };
  });
}

async function withFile<T>(signature: string, use: (file: string) => Promise<T>): Promise<T> {
  const folder = await mkdtemp(join(tmpdir(), "firedrill-signature-"));
  try {
    const file = join(folder, "signature");
    await writeFile(file, signature, privateFile);
    return await use(file);
  } finally {
    await rm(folder, { recursive: true });
  }
}

/** The fingerprints of this user's known keys: those in the agent and in `~/.ssh`. */
export async function ownKeys(variables: NodeJS.ProcessEnv): Promise<ReadonlySet<string>> {
  const inAgent = variables["SSH_AUTH_SOCK"] ? await agentKeys() : "";
  const keys = [inAgent, ...(await keyFilesIn(join(homedir(), ".ssh")))].flatMap(publicKeysIn);
  return new Set(keys.map(fingerprintOf));
}

/** Finds a key's fingerprint by signing with it: the `.pub` file next to it may belong to another key. */
export async function keyThatSigns(key: string): Promise<string> {
  const text = "whose key is this?";
  return withFile(await signWithSsh(text, key), async (file) => (await checkSshSignature(text, file)).key!);
}

/** An agent that has no keys or doesn't answer exits with an error: its keys are unknown then. */
function agentKeys(): Promise<string> {
  return new Promise((resolve) =>
    execFile("ssh-add", ["-L"], { timeout: agentDeadlineMs }, (_error, stdout) => resolve(stdout)),
  );
}

async function keyFilesIn(folder: string): Promise<string[]> {
  try {
    const files = await Promise.all(
      (await readdir(folder)).map(async (name) => ({ name, text: await textOrEmpty(join(folder, name), limitBytes) })),
    );
    // Others, such as authorized_keys, list the keys of other people.
    return files.flatMap(({ name, text }) => (name.endsWith(".pub") || text.startsWith("-----BEGIN") ? [text] : []));
  } catch (error) {
    if (hasCode(error, "ENOENT", "ENOTDIR", "EACCES")) return [];
    throw error;
  }
}

/**
 * From lines such as `ssh-ed25519 AAAA…`, or from a private key, which holds its public half in the clear (OpenSSH's
 * PROTOCOL.key).
 */
function publicKeysIn(text: string): Buffer[] {
  const [, body] = /^-----BEGIN OPENSSH PRIVATE KEY-----([^-]+)/.exec(text) ?? [];
  if (body === undefined)
    return [...text.matchAll(/^\s*(?:ssh|ecdsa|sk)-[\w@.-]+ ([\w+/]+=*)(?=\s|$)/gm)].map(([, key]) =>
      Buffer.from(key!, "base64"),
    );
  let rest = Buffer.from(body, "base64").subarray("openssh-key-v1\0".length);
  const lengthAt = (offset: number): number => (rest.length < offset + 4 ? 0 : rest.readUInt32BE(offset));
  // Cipher, key derivation and its options; then the number of keys, and the first one.
  for (let field = 0; field < 3; field += 1) rest = rest.subarray(4 + lengthAt(0));
  return [rest.subarray(8, 8 + lengthAt(4))];
}

function fingerprintOf(key: Buffer): string {
  return `SHA256:${hash("sha256", key, "base64").replace(/=+$/, "")}`;
}
