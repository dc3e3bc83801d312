import { readFile } from "node:fs/promises";
import { X509Certificate } from "node:crypto";
import { ExpectedError } from "../core/index.ts";
import { inCluster, type Environment } from "../environment/index.ts";
import { writtenLogin } from "./kubernetes/config.ts";
import { endOfToken } from "./kubernetes/token-end.ts";

/** Credentials that state their own expiry. */
export interface WrittenCredential {
  /** For people: `the token of context prod in /home/kim/.kube/config`. */
  readonly says: string;
  /** Milliseconds since 1970. */
  readonly endsMs: number;
  /** For a file, which is reread: the time by which it should have been renewed. */
  readonly renewedByMs?: number;
}

/**
 * The static credential of the kubeconfig's user; if there are two, the one that lasts longer.
 *
 * @returns undefined if a plugin, a provider or a token file renews it, or it states no expiry
 */
export async function kubeconfigCredential({
  kubeconfig,
  context,
}: NonNullable<Environment["kubernetes"]>): Promise<WrittenCredential | undefined> {
  const written = kubeconfig === inCluster ? undefined : await orNothing(() => writtenLogin(kubeconfig, context));
  if (!written) return undefined;
  const { token, certData, certFile } = written;
  const whose = `of context ${context} in ${kubeconfig}`;
  const pem = certData === undefined ? certFile : Buffer.from(certData, "base64");
  const shown = [
    ...(token === undefined ? [] : [{ says: `the token ${whose}`, endsMs: endOfToken(token) }]),
    ...(pem === undefined ? [] : [await certificateIn(pem, `the client certificate ${whose}`)]),
  ];
  const last = shown.toSorted((a, b) => (b?.endsMs ?? Infinity) - (a?.endsMs ?? Infinity))[0];
  return last?.endsMs === Infinity ? undefined : last;
}

/** The client certificate for etcd; undefined where there is none. */
export async function etcdCredential({
  tls,
}: NonNullable<Environment["etcd"]>): Promise<WrittenCredential | undefined> {
  return tls?.cert === undefined
    ? undefined
    : certificateIn(tls.cert, `the client certificate for etcd in ${tls.cert}`);
}

/** A certificate in a file is normally renewed while at least this share of its lifetime is left. */
const renewedAtLeft = 1 / 3;

/** @param pem the PEM itself, or the path of its file */
async function certificateIn(pem: Buffer | string, says: string): Promise<WrittenCredential | undefined> {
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
async function orNothing<T>(read: () => Promise<T>): Promise<T | undefined> {
  try {
    return await read();
  } catch (error) {
    if (error instanceof ExpectedError || (error as NodeJS.ErrnoException).code !== undefined) return undefined;
    throw error;
  }
}
