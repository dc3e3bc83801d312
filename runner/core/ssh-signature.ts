import { spawn } from "node:child_process";
import { once } from "node:events";
import { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { pipeline } from "node:stream/promises";
import { time } from "./durations.ts";
import { ExpectedError, hasCode, messageOf } from "./errors.ts";

/** The signature namespace, so that a signature made for git or a login is not valid here. */
const usualNamespace = "firedrill";

/** An agent that waits for confirmation may never answer, and a run has to end. */
const usualDeadlineMs = 60_000;

export type Signed = string | Readable;

interface How {
  readonly namespace?: string;
  readonly asks?: boolean;
  readonly deadlineMs?: number;
}

interface SignatureCheck {
  /** The fingerprint of the signing key, `SHA256:…`; null if the signature doesn't match the data. */
  readonly key: string | null;
  /** The signer according to the allowed signers file; null if it isn't listed, or there is no file. */
  readonly signer: string | null;
}

/**
 * Signs as `ssh-keygen -Y sign -n firedrill` does, and returns the signature.
 *
 * @param key a private key, or a public key whose private key is in the SSH agent
 * @param how `asks`: a person is present and may be prompted for a passphrase
 */
export async function signWithSsh(signed: Signed, key: string, how: How = {}): Promise<string> {
  const { code, output, errors } = await sshKeygen(
    ["-Y", "sign", "-n", how.namespace ?? usualNamespace, "-f", key],
    signed,
    how,
  );
  if (code === 0) return output;
  const why =
    errors.split(/[\r\n]+/).findLast((line) => line !== "" && !line.startsWith("Signing data")) ??
    `ssh-keygen exited with code ${code}`;
  throw new ExpectedError(
    `cannot sign with the key ${key}: ${why.replace("Enter passphrase: ", "")}; give an SSH key without a passphrase, or a public key whose private key is in ssh-agent`,
  );
}

/**
 * Finds out who signed something.
 *
 * @param signature the signature's path
 * @param signers a file of allowed signers, in git's format; without it, any key is accepted and the signer is unknown
 * @param atMs when it was signed: keys that have expired since were valid then
 * @throws ExpectedError when ssh-keygen or one of the files is missing
 */
export async function checkSshSignature(
  signed: Signed,
  signature: string,
  {
    signers,
    atMs,
    namespace = usualNamespace,
  }: { readonly signers?: string | undefined; readonly atMs?: number | undefined; readonly namespace?: string } = {},
): Promise<SignatureCheck> {
  const when = atMs === undefined ? [] : [`-Overify-time=${localTime(atMs)}`];
  const trusted = signers === undefined ? [] : ["-f", signers];
  let signer: string | undefined;
  if (signers !== undefined) {
    const found = await sshKeygen(["-Y", "find-principals", ...when, "-s", signature, ...trusted], "");
    const unreadable = /^Unable to open allowed keys file.*/m.exec(found.errors);
    if (unreadable)
      throw new ExpectedError(
        `${signers} can't be read: ${unreadable[0]}; give an allowed signers file, as used by git`,
      );
    signer = found.code === 0 ? found.output.split("\n")[0] : undefined;
  }
  const how = signer === undefined ? ["check-novalidate"] : ["verify", ...when, ...trusted, "-I", signer];
  const { code, output } = await sshKeygen(["-Y", ...how, "-n", namespace, "-s", signature], signed);
  const [key = null] = code === 0 ? (/SHA256:\S+/.exec(output) ?? []) : [];
  return { key, signer: key === null ? null : (signer ?? null) };
}

async function sshKeygen(
  words: readonly string[],
  input: Signed,
  { asks = false, deadlineMs = usualDeadlineMs }: How = {},
): Promise<{ code: number; output: string; errors: string }> {
  // In its own session it has no terminal to prompt for a passphrase, which would hang an unattended run.
  const child = spawn("ssh-keygen", words, { detached: !asks, stdio: ["pipe", "pipe", "pipe"], timeout: deadlineMs });
  try {
    const ended = once(child, "close") as Promise<[number | null]>;
    const [[code], output, errors] = await Promise.all([
      ended,
      text(child.stdout),
      text(child.stderr),
      feed(input, child.stdin),
    ]);
    if (code === null) throw new Error(`it did not answer within ${time(deadlineMs)}`);
    return { code, output, errors };
  } catch (error) {
    throw new ExpectedError(
      `signatures need OpenSSH's ssh-keygen, which failed: ${messageOf(error)}; check that it is installed and that ssh-agent answers`,
      undefined,
      { cause: error },
    );
  }
}

/** ssh-keygen stops reading if it rejects the key; the reason is in its output. */
async function feed(input: Signed, stdin: NodeJS.WritableStream): Promise<void> {
  try {
    await pipeline(typeof input === "string" ? Readable.from([input]) : input, stdin);
  } catch (error) {
    if (!hasCode(error, "EPIPE", "ECONNRESET", "ERR_STREAM_PREMATURE_CLOSE")) throw error;
  }
}

/** The format that ssh-keygen expects, in this machine's time zone: `20261123101500`. */
function localTime(atMs: number): string {
  const at = new Date(atMs);
  return [at.getFullYear(), at.getMonth() + 1, at.getDate(), at.getHours(), at.getMinutes(), at.getSeconds()]
    .map((part) => String(part).padStart(2, "0"))
    .join("");
}
