// The control plane of every test cluster, whether on loopback or beside real kubelets.
import { generateKeyPairSync } from "node:crypto";
import { put } from "./scratch.ts";

export type Flags = Readonly<Record<string, string | number | boolean>>;

export const asArguments = (flags: Flags): string[] =>
  Object.entries(flags).map(([name, value]) => `--${name}=${value}`);

interface ApiServer {
  readonly etcd: readonly string[];
  readonly address: string;
  readonly port: number;
  readonly serviceRange: string;
  readonly tls: { readonly cert: string; readonly key: string };
  readonly users: readonly { readonly token: string; readonly user: string; readonly group?: string }[];
}

/** Writes kube-apiserver's credentials to a folder, and returns its flags. */
export function configureApiServer(
  folder: string,
  { etcd, address, port, serviceRange, tls, users }: ApiServer,
): Flags {
  const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
  const signingKey = put(folder, "service-accounts.pem", privateKey.export({ type: "sec1", format: "pem" }));
  const tokens = users.map(({ token, user, group }) => `${[token, user, user, group].filter(Boolean).join()}\n`);
  return {
    "etcd-servers": etcd.join(),
    "advertise-address": address,
    "secure-port": port,
    "tls-cert-file": put(folder, "cert.pem", tls.cert),
    "tls-private-key-file": put(folder, "key.pem", tls.key),
    "token-auth-file": put(folder, "tokens.csv", tokens.join("")),
    "service-account-issuer": "https://kubernetes.default.svc",
    "service-account-key-file": signingKey,
    "service-account-signing-key-file": signingKey,
    "service-cluster-ip-range": serviceRange,
    "kubelet-preferred-address-types": "InternalIP",
  };
}

/** For the scheduler and the controller manager: there is one of each, and nothing calls them. */
export const singleController: Flags = { "leader-elect": false, "secure-port": 0 };
