import { readFileSync } from "node:fs";
import { join } from "node:path";
import { paths } from "../mounts.ts";
import type { ClusterUser } from "./names.ts";

/** Created when the world starts and bound into each machine, as an operator would hand them out through a bucket. */
export interface ClusterSecrets {
  /** PEM. */
  readonly ca: string;
  /** Of the API servers, and of the kubelets. */
  readonly serverCertificate: string;
  readonly serverKey: string;
  readonly tokens: Readonly<Record<ClusterUser, string>>;
  /** What tokens of service accounts are signed with; PEM. */
  readonly serviceAccountKeys: { readonly privateKey: string; readonly publicKey: string };
}

export const secretsFolder = join(paths.tools, "kubernetes");
export const secretsFile = join(secretsFolder, "secrets.json");

export const readSecrets = (): ClusterSecrets => JSON.parse(readFileSync(secretsFile, "utf8")) as ClusterSecrets;

interface KubeconfigFacts {
  readonly name: string;
  readonly server: string;
  /** PEM. */
  readonly ca: string;
  readonly token: string;
}

/** A kubeconfig with one context, as text; JSON is YAML. */
export function kubeconfigText({ name, server, ca, token }: KubeconfigFacts): string {
  const config = {
    apiVersion: "v1",
    kind: "Config",
    clusters: [{ name, cluster: { server, "certificate-authority-data": Buffer.from(ca).toString("base64") } }],
    users: [{ name, user: { token } }],
    contexts: [{ name, context: { cluster: name, user: name } }],
    "current-context": name,
  };
  return `${JSON.stringify(config, null, 2)}\n`;
}
