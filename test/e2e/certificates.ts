import "../../lab/kubernetes/reflect-metadata.ts";
import { webcrypto } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  BasicConstraintsExtension,
  cryptoProvider,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  SubjectAlternativeNameExtension,
  X509CertificateGenerator,
} from "@peculiar/x509";

const algorithm = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
const oneDayMs = 86_400_000;

/** The validity period, in days from now. */
type Days = readonly [from: number, until: number];

/** All as PEM. */
export interface Authority {
  readonly ca: string;
  /** Valid for both servers and clients. */
  issue(
    subject: string,
    names: readonly string[],
    days?: Days,
  ): Promise<{ readonly cert: string; readonly key: string }>;
}

const during = ([from, until]: Days = [-1, 1]) => ({
  notBefore: new Date(Date.now() + from * oneDayMs),
  notAfter: new Date(Date.now() + until * oneDayMs),
  signingAlgorithm: algorithm,
});
const newKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(algorithm, true, ["sign", "verify"]);

export async function createAuthority(caDays?: Days): Promise<Authority> {
  cryptoProvider.set(webcrypto);
  const caKeys = await newKeys();
  const ca = await X509CertificateGenerator.createSelfSigned({
    ...during(caDays),
    name: `CN=authority ${Date.now()}`,
    keys: caKeys,
    extensions: [new BasicConstraintsExtension(true, 0, true)],
  });
  return {
    ca: `${ca.toString("pem")}\n`,
    async issue(subject, names, days) {
      const keys = await newKeys();
      const cert = await X509CertificateGenerator.create({
        ...during(days),
        subject,
        issuer: ca.subject,
        publicKey: keys.publicKey,
        signingKey: caKeys.privateKey,
        extensions: [
          new ExtendedKeyUsageExtension([ExtendedKeyUsage.serverAuth, ExtendedKeyUsage.clientAuth]),
          new SubjectAlternativeNameExtension(
            names.map((value) => ({ type: /^[\d.]+$|:/.test(value) ? ("ip" as const) : ("dns" as const), value })),
          ),
        ],
      });
      const key = Buffer.from(await webcrypto.subtle.exportKey("pkcs8", keys.privateKey)).toString("base64");
      return {
        cert: `${cert.toString("pem")}\n`,
        key: `-----BEGIN PRIVATE KEY-----\n${key.match(/.{1,64}/g)!.join("\n")}\n-----END PRIVATE KEY-----\n`,
      };
    },
  };
}

/** Writes `ca.pem`, `cert.pem` and `key.pem`, with a new CA each time. */
export async function writeCertificates(
  folder: string,
  names: readonly string[],
  days: { readonly ca?: Days; readonly cert?: Days } = {},
): Promise<void> {
  const { ca, issue } = await createAuthority(days.ca);
  for (const [name, pem] of Object.entries({ ca, ...(await issue("CN=etcd", names, days.cert)) }))
    writeFileSync(join(folder, `${name}.pem`), pem);
}
