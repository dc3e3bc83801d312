import { X509Certificate } from "node:crypto";
import { readFile } from "node:fs/promises";
import type { ConnectionOptions, DetailedPeerCertificate, PeerCertificate, TLSSocket } from "node:tls";
import { readWhole } from "../../scenarios/read-file.ts";
import { asBadFile, ExpectedError, messageOf } from "../core/index.ts";

/** The names used in messages for the two ends of a connection and their certificates. */
interface TlsEnds {
  /** `the member`, `the API server`. */
  readonly server: string;
  /** Where its trusted CAs are configured: `etcd.tls.ca`. */
  readonly ca: string;
  /** Where our own certificate is. */
  readonly cert: string;
}

/** OpenSSL's reasons to refuse a certificate, and those of Node's own TLS. */
const codes =
  /^(EPROTO$|ERR_TLS_|ERR_SSL_|CERT_|CRL_|UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_|INVALID_CA|INVALID_PURPOSE|PATH_LENGTH|HOSTNAME_MISMATCH)/;

export function isOfTls(error: unknown): boolean {
  const { code } = (error ?? {}) as { code?: unknown };
  return typeof code === "string" && codes.test(code);
}

/** A certificate or key is a few kilobytes; a bundle of every CA a few hundred. */
export const pemLimitBytes = 4 * 1024 * 1024;

/** Loaded on first use: nearly every command imports this file, and few need the 2 MB. */
const nodeTls = () => process.getBuiltinModule("node:tls");

export async function readPem(path: string, setting: string, remedy = ""): Promise<Buffer> {
  return readWhole(path, pemLimitBytes).catch(asBadFile(`${setting} is ${path}, which`, remedy));
}

/** Why certificates and a key can't be used with any server; undefined if they can. */
export function whyUnusable({
  ca,
  cert,
  key,
}: Readonly<Partial<Record<"ca" | "cert" | "key", Buffer | string | undefined>>>): string | undefined {
  if (ca !== undefined && !ca.includes("-----BEGIN ")) return "the CA file is not in PEM";
  try {
    nodeTls().createSecureContext({ ca, cert, key });
    return undefined;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === "ERR_OSSL_X509_KEY_VALUES_MISMATCH" || code === "ERR_OSSL_X509_KEY_TYPE_MISMATCH")
      return "the key belongs to a different certificate";
    return /interrupted or cancelled|bad decrypt|bad password/i.test(messageOf(error))
      ? "the key has a passphrase, which cannot be entered here"
      : `certificate or key is not in PEM, or is damaged (${messageOf(error).replace(/^error:\w+:/, "")})`;
  }
}

interface TlsDial extends Pick<ConnectionOptions, "host" | "port" | "servername" | "ALPNProtocols" | "ca" | "key"> {
  readonly cert?: Buffer | string | undefined;
  /** The endpoint is configured without TLS. */
  readonly isPlain?: boolean;
}

/**
 * Why a server can't be reached, if TLS is the cause. Node's errors don't say which certificate has expired, or when,
 * so this opens one more connection, which verifies nothing and sends nothing. Undefined if TLS is fine, or nobody
 * answers.
 */
export async function whyTlsFails(
  { isPlain = false, ...dial }: TlsDial,
  ends: TlsEnds,
  nowMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  if (signal.aborted) return undefined;
  const { promise, resolve } = Promise.withResolvers<string | undefined>();
  const socket = nodeTls().connect({ ...(dial as ConnectionOptions), rejectUnauthorized: false });
  const end = (): void => void socket.destroy();
  signal.addEventListener("abort", end, { once: true });
  socket
    .once("secureConnect", () => {
      const why = isPlain ? `${ends.server} speaks TLS only: give an https address` : whyUntrusted(socket, ends, nowMs);
      if (why !== undefined) resolve(why);
      // With TLS 1.3, the server only checks our certificate now.
      else socket.resume();
    })
    .on("error", (error) => resolve(isPlain ? undefined : whyRefused(error, dial.cert, ends, nowMs)))
    .on("close", () => resolve(undefined));
  try {
    return await promise;
  } finally {
    signal.removeEventListener("abort", end);
    socket.destroy();
  }
}

/** Why Node wouldn't trust the peer of an unverified connection; undefined if it would. */
export function whyUntrusted(socket: TLSSocket, { server, ca }: TlsEnds, nowMs: number): string | undefined {
  // A code, whatever its type says.
  const code = socket.authorizationError as unknown as string | null | undefined;
  if (!code) return undefined;
  const chain = chainOf(socket.getPeerCertificate(true));
  for (const [index, { subject, valid_from: from, valid_to: until }] of chain.entries()) {
    const outside = whenOutside({ fromMs: Date.parse(from), untilMs: Date.parse(until) }, nowMs);
    if (outside !== undefined)
      return index === 0
        ? `the certificate of ${server} ${outside}`
        : `the certificate of ${server} comes from the authority ${named(subject)}, whose own certificate ${outside}`;
  }
  const [own] = chain;
  if (code === "ERR_TLS_CERT_ALTNAME_INVALID")
    return `the certificate of ${server} is for other names: ${own?.subjectaltname?.replaceAll(/(DNS|IP Address):/g, "") ?? "none"}`;
  if (/^(UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_|CERT_UNTRUSTED|CERT_SIGNATURE)/.test(code))
    return `the certificate of ${server} is signed by ${own ? named(own.issuer) : "somebody"}, which is not in ${ca}`;
  return `the certificate of ${server} is not valid (${code})`;
}

/** Why the server, or OpenSSL, refused a connection; undefined if the cause isn't TLS. `cert` is ours. */
export function whyRefused(
  error: Error,
  cert: Buffer | string | undefined,
  ends: TlsEnds,
  nowMs: number,
): string | undefined {
  const { server, cert: ours } = ends;
  const alert = /alert ([a-z ]+)/i.exec(error.message)?.[1];
  if (alert !== undefined && /certificate|unknown ca|access denied|handshake failure/.test(alert)) {
    return cert === undefined
      ? `${server} requires a client certificate (${alert}): give ${ours}`
      : whyOursRefused(cert, ends, nowMs, ` (${alert})`);
  }
  if (/wrong version number|packet length too long|http request|unknown protocol/i.test(error.message))
    return `${server} does not use TLS: give an http address`;
  return isOfTls(error) ? messageOf(error) : undefined;
}

/** @param said the server's reason, as a phrase that follows "refuses our certificate" */
export function whyOursRefused(
  cert: Buffer | string,
  { server, cert: ours }: TlsEnds,
  nowMs: number,
  said = "",
): string {
  const { validFromDate, validToDate } = new X509Certificate(cert);
  const outside = whenOutside({ fromMs: validFromDate.getTime(), untilMs: validToDate.getTime() }, nowMs);
  return outside === undefined
    ? `${server} refuses our certificate, ${ours}${said}: it has to come from an authority that ${server} trusts`
    : `our certificate, ${ours}, ${outside}`;
}

/** The server's own certificate first, then its issuer, and so on. */
function chainOf(own: DetailedPeerCertificate | object): DetailedPeerCertificate[] {
  const chain: DetailedPeerCertificate[] = [];
  for (
    let at = own as DetailedPeerCertificate | undefined;
    at?.valid_to !== undefined && !chain.some(({ fingerprint256 }) => fingerprint256 === at!.fingerprint256);
    at = at.issuerCertificate
  )
    chain.push(at);
  return chain;
}

function named({ CN: name, O: organization }: DetailedPeerCertificate["subject"]): string {
  return [name ?? organization ?? "without a name"].flat().join(", ");
}

/** How a certificate is outside its validity period; undefined if it isn't. */
function whenOutside(
  { fromMs, untilMs }: { readonly fromMs: number; readonly untilMs: number },
  nowMs: number,
): string | undefined {
  const at = (ms: number): string => `${new Date(ms).toISOString().slice(0, 16).replace("T", " ")} UTC`;
  if (untilMs < nowMs) return `expired at ${at(untilMs)}: renew it`;
  return fromMs > nowMs ? `is valid only from ${at(fromMs)}: check the clocks of both machines` : undefined;
}

export interface SeenCertificate {
  readonly of: "api-server" | "kubeconfig" | "etcd" | "etcd-client";
  /** The server of that connection: `10.0.0.1:6443`. */
  readonly at: string;
  /** Its validity period, UTC. */
  readonly from: string;
  readonly until: string;
}

type Side = SeenCertificate["of"];

/**
 * The certificates of both sides of a connection, once the handshake is done.
 *
 * @param sides what to call the server's certificate and ours; undefined if nobody has to renew ours
 */
export function seenOn(
  socket: TLSSocket,
  at: string,
  [theirs, ours]: readonly [Side, Side | undefined],
): SeenCertificate[] {
  const own = ours && socket.getCertificate();
  return [...told(socket.getPeerCertificate(), theirs, at), ...(own ? told(own, ours, at) : [])];
}

/** A side without a certificate is reported as an empty object. */
function told(certificate: PeerCertificate | object, of: Side, at: string): SeenCertificate[] {
  if (!("valid_to" in certificate)) return [];
  const { valid_from: from, valid_to: until } = certificate;
  return [{ of, at, from: new Date(from).toISOString(), until: new Date(until).toISOString() }];
}

/** Credentials that state their own expiry. */
export interface WrittenCredential {
  /** For people: `the token of context prod in /home/kim/.kube/config`. */
  readonly says: string;
  /** Milliseconds since 1970. */
  readonly endsMs: number;
  /** For a file, which is reread: the time by which it should have been renewed. */
  readonly renewedByMs?: number;
}

/** A certificate in a file is normally renewed while at least this share of its lifetime is left. */
const renewedAtLeft = 1 / 3;

/** @param pem the PEM itself, or the path of its file */
export async function certificateIn(pem: Buffer | string, says: string): Promise<WrittenCredential | undefined> {
  return orNothing(async () => {
    const { validFromDate, validToDate } = new X509Certificate(typeof pem === "string" ? await readFile(pem) : pem);
    const [fromMs, endsMs] = [validFromDate.getTime(), validToDate.getTime()];
    return {
      says,
      endsMs,
      ...(typeof pem === "string" && { renewedByMs: endsMs - (endsMs - fromMs) * renewedAtLeft }),
    };
  });
}

/** Unreadable credentials are ignored here: connecting with them reports the problem. */
export async function orNothing<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof ExpectedError || (error as NodeJS.ErrnoException).code !== undefined) return undefined;
    throw error;
  }
}
