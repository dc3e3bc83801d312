import { readFileSync } from "node:fs";
import type { Cluster, User } from "@kubernetes/client-node";
import { ExpectedError, messageOf, type Clock, type Mask } from "../../core/index.ts";
import { authProviderToken, type AuthProvider } from "./auth-provider.ts";
import type { Credentials, CredentialSource } from "./credentials.ts";
import type { CredentialPlugin } from "./plugin.ts";
import { hideCredentials } from "./secrets.ts";

/** A kubeconfig's user, with the settings that the library's type lacks. */
export interface Login {
  readonly user: User;
  readonly plugin?: CredentialPlugin | undefined;
  readonly tokenFile?: string | undefined;
  /** The inline token given alongside that file, used while the file can't be read. */
  readonly spareToken?: string | undefined;
  readonly impersonation: Readonly<Record<string, string>>;
}

/** Options of `tls.connect`; certificates and keys are PEM. */
export interface TlsOptions {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly servername?: string;
  readonly rejectUnauthorized?: false;
}

/** How one request identifies its user, and verifies the server. */
export interface Authentication {
  readonly headers: Readonly<Record<string, string>>;
  readonly tls: TlsOptions;
}

interface AuthenticatorOptions {
  readonly context: string;
  readonly mask: Mask;
  readonly clock: Clock;
  readonly credentials: CredentialSource | undefined;
}

/**
 * Returns a function to call before each request, since tokens expire and files are renewed. Every secret is masked
 * before it is used.
 *
 * @throws ExpectedError for a secret that can't be masked; the function also throws it if there are no credentials
 */
export async function authenticator(
  cluster: Cluster,
  login: Login,
  { context, mask, clock, credentials }: AuthenticatorOptions,
): Promise<() => Promise<Authentication>> {
  const { user, plugin, impersonation } = login;
  const hide = (secret: string | undefined, what: string): void => {
    if (secret !== undefined) mask.add(secret, { of: `kubeconfig: the ${what} of the user of context ${context}` });
  };
  await hideCredentials({ ...login, proxyUrl: cluster.proxyUrl }, hide);
  const basic = user.username && Buffer.from(`${user.username}:${user.password}`).toString("base64");
  if (user.password) hide(basic, "password");
  const provider = user.authProvider ? authProviderToken(user.authProvider as AuthProvider, clock) : undefined;

  const current = async (): Promise<{ token: string | undefined; tls: TlsOptions }> => {
    try {
      const renewed = (await credentials?.get()) ?? {};
      const token = user.token ?? renewed.token ?? (await provider?.());
      // A token may end in a newline, which no header may have.
      return { token: token?.trim(), tls: tlsOptions(cluster, user, renewed) };
    } catch (error) {
      // The error quotes the unparsable text, which may be the token.
      const why = error instanceof SyntaxError ? "its answer is not JSON" : messageOf(error).trim().slice(0, 400);
      throw new ExpectedError(
        `Kubernetes: context ${context}: ${plugin ? `exec plugin ${plugin.command}` : "its user"} gave no credentials: ${why}`,
        undefined,
        error instanceof SyntaxError ? {} : { cause: error },
      );
    }
  };
  return async () => {
    const { token, tls } = await current();
    hide(token, "token");
    hide(tls.key, "client key");
    const authorization = token ? `Bearer ${token}` : basic && `Basic ${basic}`;
    return { headers: { ...impersonation, ...(authorization && { Authorization: authorization }) }, tls };
  };
}

function tlsOptions(cluster: Cluster, user: User, renewed: Credentials): TlsOptions {
  const ca = pem(cluster.caFile, cluster.caData);
  const ownCert = pem(user.certFile, user.certData);
  // The kubeconfig's own certificate takes precedence over a plugin's.
  const { cert, key } = ownCert === undefined ? renewed : { cert: ownCert, key: pem(user.keyFile, user.keyData) };
  return {
    ...(ca !== undefined && { ca }),
    ...(cert !== undefined && { cert }),
    ...(key !== undefined && { key }),
    ...(cluster.tlsServerName && { servername: cluster.tlsServerName }),
    ...(cluster.skipTLSVerify && { rejectUnauthorized: false }),
  };
}

/** Synchronous, so that a request never waits for the thread pool, which hung name lookups can fill. */
function pem(file: string | undefined, base64: string | undefined): string | undefined {
  return file === undefined ? base64 && Buffer.from(base64, "base64").toString() : readFileSync(file, "utf8");
}
