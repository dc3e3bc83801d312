import type { Cluster, User } from "@kubernetes/client-node";
import { isIPv6 } from "node:net";
import type { ConfigSnapshot } from "../../../scenarios/config-snapshot.ts";
import { readWhole } from "../../../scenarios/read-file.ts";
import { BadSetting, branchCopyAround, ExpectedError, messageOf, type Clock, type Mask } from "../../core/index.ts";
import { inCluster, type Environment } from "../../environment/index.ts";
import { isLoopback } from "../network.ts";
import { expiryMs, type AuthProvider } from "./auth-provider.ts";
import { readKubeconfig, type Entry } from "./kubeconfig.ts";
import { endOfToken } from "../token.ts";
import { renewed, tokenIn, type CredentialSource } from "./credentials.ts";
import { authenticator, type Authentication, type Login } from "./authentication.ts";
import { askPlugin, pluginOf } from "./plugin.ts";
import { isProxy, proxyByVariables } from "./proxy.ts";
import { openTransport, type Transport } from "./transport.ts";
import type { Variables } from "../proxy.ts";
import { pemLimitBytes } from "../tls.ts";

export type KubernetesEnvironment = NonNullable<Environment["kubernetes"]>;

interface KubeconfigOptions {
  readonly mask: Mask;
  readonly clock: Clock;
  /** This process's variables: for plugins, proxies, and the in-cluster API server address. */
  readonly variables: Variables;
  readonly snapshot?: ConfigSnapshot | undefined;
}

export interface LoadedKubeconfig {
  readonly cluster: Cluster;
  readonly user: User;
  readonly transport: Transport;
  /** @throws ExpectedError if there are no credentials */
  authenticate(): Promise<Authentication>;
  /** Undefined if the credentials are static. */
  readonly credentials: CredentialSource | undefined;
}

/**
 * Reads the kubeconfig and selects the environment's context, regardless of the current one, as kubectl would.
 *
 * @throws ExpectedError with file, line and key for anything invalid
 */
export async function loadKubeconfig(
  { kubeconfig, context }: KubernetesEnvironment,
  { mask, clock, variables, snapshot }: KubeconfigOptions,
): Promise<LoadedKubeconfig> {
  const { cluster: given, login } =
    kubeconfig === inCluster ? ofThisPod(variables) : await chosen(kubeconfig, context, clock.wall(), snapshot);
  const proxyUrl = given.proxyUrl ?? proxyByVariables(new URL(given.server), variables);
  const cluster = { ...given, ...(proxyUrl === undefined ? {} : { proxyUrl }) };
  const { plugin, tokenFile, spareToken } = login;
  const fetch = plugin
    ? () => askPlugin(plugin, variables)
    : tokenFile === undefined
      ? undefined
      : () => tokenIn(tokenFile, spareToken, clock);
  const credentials = fetch && renewed(fetch, clock);
  const authenticate = await authenticator(cluster, login, { context, mask, clock, credentials });
  return { cluster, user: login.user, transport: openTransport(cluster), authenticate, credentials };
}

/**
 * A context's user, if its credentials are static in the kubeconfig; undefined if something else renews them, or it has
 * a password.
 */
export async function writtenLogin(
  kubeconfig: string,
  context: string,
): Promise<Pick<User, "token" | "certData" | "certFile"> | undefined> {
  const { user, plugin, tokenFile } = (await chosen(kubeconfig, context, 0)).login;
  return plugin || tokenFile !== undefined || user.authProvider || user.username !== undefined ? undefined : user;
}

/** @param nowMs tokens that have expired by then are refused */
async function chosen(
  kubeconfig: string,
  context: string,
  nowMs: number,
  snapshot?: ConfigSnapshot,
): Promise<{ cluster: Cluster; login: Login }> {
  const { clusters, users, contexts } = await readKubeconfig(kubeconfig, undefined, snapshot);
  const named = contexts.get(context);
  if (!named)
    throw new BadSetting(
      `${kubeconfig} has no context ${context}; it has ${[...contexts.keys()].join(", ") || "none"}`,
      "check kubernetes.context",
    );
  const at = named.entry("context");
  const clusterName = at?.text("cluster");
  if (clusterName === undefined) throw named.wrong("context", "names no cluster");
  const cluster = clusters.get(clusterName);
  if (!cluster)
    throw new ExpectedError(
      `context ${context} of ${kubeconfig} names cluster ${clusterName}, which that file does not define`,
    );
  const userName = at?.text("user");
  const user = userName === undefined ? undefined : users.get(userName);
  if (userName !== undefined && !user)
    throw new ExpectedError(
      `context ${context} of ${kubeconfig} names user ${userName}, which that file does not define`,
    );
  const server = await clusterOf(clusterName, cluster);
  return {
    cluster: server,
    login: await loginOf(
      userName ?? "nobody",
      user?.entry("user"),
      () => told(cluster.entry("cluster")!, server),
      nowMs,
    ),
  };
}

async function clusterOf(name: string, named: Entry): Promise<Cluster> {
  const entry = named.entry("cluster");
  const given = entry?.text("server");
  if (!entry || given === undefined)
    throw named.wrong("cluster", "has no server; give its address, such as https://api.example.com:6443");
  const skipTLSVerify = entry.flag("insecure-skip-tls-verify");
  const ca = await pemOf(entry, "certificate-authority");
  const scheme = /^\w+:\/\//.test(given) ? "" : skipTLSVerify || ca.data || ca.file ? "https://" : "http://";
  const server = URL.parse(`${scheme}${given}`);
  if (!server || !/^https?:$/.test(server.protocol))
    throw entry.wrong("server", "is not an address; give one such as https://api.example.com:6443");
  if (server.protocol === "http:" && !skipTLSVerify) {
    throw entry.wrong(
      "server",
      `does not use TLS (${server.origin}); give an https address, or insecure-skip-tls-verify: true if that is intended`,
    );
  }
  const proxyUrl = entry.text("proxy-url");
  if (proxyUrl !== undefined && !isProxy(proxyUrl))
    throw entry.wrong(
      "proxy-url",
      "is not a usable proxy; give one such as http://proxy.example.com:3128 or socks5://…",
    );
  const tlsServerName = entry.text("tls-server-name");
  return {
    name,
    server: `${scheme}${given}`.replace(/\/+$/, ""),
    skipTLSVerify,
    ...(ca.data && { caData: ca.data }),
    ...(ca.file && { caFile: ca.file }),
    ...(tlsServerName === undefined ? {} : { tlsServerName }),
    ...(proxyUrl === undefined ? {} : { proxyUrl }),
  };
}

/**
 * Why the server's identity isn't verified. A `tls-server-name` is fine: the certificate is verified against that name.
 * So is plain http to this machine, as with `kubectl proxy`, unless a proxy takes it elsewhere.
 */
export function whyUnverified({ server, skipTLSVerify, proxyUrl }: Cluster): string | undefined {
  const url = new URL(server);
  if (url.protocol === "http:")
    return proxyUrl === undefined && isLoopback(url) ? undefined : `leads to ${url.origin}, without TLS`;
  return skipTLSVerify ? "says insecure-skip-tls-verify: true" : undefined;
}

async function told(
  entry: Entry,
  { server, skipTLSVerify, caData, caFile, tlsServerName, proxyUrl }: Cluster,
): Promise<object> {
  const ca = caData ?? (caFile && (await readWhole(caFile, pemLimitBytes)).toString("base64"));
  const own = entry.entries("extensions").find((one) => one.text("name") === "client.authentication.k8s.io/exec");
  const facts = {
    server,
    "tls-server-name": tlsServerName,
    "insecure-skip-tls-verify": skipTLSVerify || undefined,
    "certificate-authority-data": ca,
    "proxy-url": proxyUrl,
    config: own?.raw("extension"),
  };
  return Object.fromEntries(Object.entries(facts).filter(([, value]) => value !== undefined));
}

/**
 * The cloud auth providers of old kubeconfigs. kubectl has replaced them with plugins, but their tokens work until they
 * expire.
 */
const plugins: Readonly<Record<string, string>> = {
  gcp: "install gke-gcloud-auth-plugin, and regenerate the kubeconfig: gcloud container clusters get-credentials",
  azure: "install kubelogin, and convert the kubeconfig: kubelogin convert-kubeconfig",
};

function requireToken(provider: Entry, name: string, nowMs: number): void {
  const config = provider.entry("config");
  if (config?.text("cmd-path") !== undefined) return;
  const endsMs = expiryMs(config?.raw("expiry"), config?.raw("expires-on"));
  if (config?.text("access-token") !== undefined && endsMs > nowMs) return;
  throw provider.wrong(
    "name",
    `is ${name}, which has moved into a plugin, and there is no valid token left: ${plugins[name]}`,
  );
}

/**
 * kubectl renews the token with a refresh token that may be single-use, and stores both in the kubeconfig: doing the
 * same here could lock kubectl out.
 */
function idTokenOf(provider: Entry, nowMs: number): string {
  const token = provider.entry("config")?.text("id-token");
  if (token !== undefined && endOfToken(token) > nowMs) return token;
  throw provider.wrong(
    "config",
    `${token === undefined ? "has no id-token" : "has an id-token that has expired"}; any kubectl command with this context renews it`,
  );
}

async function loginOf(
  name: string,
  entry: Entry | undefined,
  cluster: () => Promise<object>,
  nowMs: number,
): Promise<Login> {
  if (!entry) return { user: { name }, impersonation: {} };
  const cert = await pemOf(entry, "client-certificate");
  const key = await pemOf(entry, "client-key");
  const hasCert = cert.data !== undefined || cert.file !== undefined;
  if (hasCert && !key.data && !key.file)
    throw entry.wrong("client-key", "is missing for the client certificate; give it, or client-key-data");
  const token = entry.text("token");
  const tokenFile = entry.path("tokenFile") ?? entry.path("token-file");
  const [username, password] = [entry.text("username"), entry.text("password")];
  const isWritten = token !== undefined || tokenFile !== undefined || username !== undefined;
  const exec = entry.entry("exec");
  const provider = entry.entry("auth-provider");
  if (exec && provider) throw entry.wrong("auth-provider", "is set together with exec; use only one of them");
  const providerName = provider?.text("name");
  if (provider && providerName !== "oidc" && !Object.hasOwn(plugins, providerName ?? ""))
    throw provider.wrong("name", `${providerName ?? "is missing"}: is not known; use exec with a credential plugin`);
  const isOidc = providerName === "oidc" && !isWritten;
  if (provider && !isWritten && !isOidc) requireToken(provider, providerName!, nowMs);
  const shown = isOidc ? idTokenOf(provider!, nowMs) : token;
  return {
    user: {
      name,
      ...(cert.data && { certData: cert.data }),
      ...(cert.file && { certFile: cert.file }),
      ...(key.data && { keyData: key.data }),
      ...(key.file && { keyFile: key.file }),
      ...(shown === undefined || tokenFile !== undefined ? {} : { token: shown }),
      // A token takes precedence over a password, and both over a plugin or auth provider.
      ...(username === undefined || token !== undefined || tokenFile !== undefined
        ? {}
        : { username, password: password ?? "" }),
      ...(provider && !isWritten && !isOidc ? { authProvider: authProviderOf(provider) } : {}),
    },
    tokenFile,
    spareToken: tokenFile === undefined ? undefined : token,
    plugin: exec && !isWritten ? pluginOf(exec, exec.flag("provideClusterInfo") ? await cluster() : {}) : undefined,
    impersonation: impersonationOf(entry),
  };
}

/** With `--env-from`, the working folder is a pull request's checkout, so the command runs in the copy of the branch. */
function authProviderOf(provider: Entry): AuthProvider {
  return { config: { ...(provider.raw("config") as object | undefined) }, cwd: branchCopyAround(provider.folder) };
}

function impersonationOf(entry: Entry): Readonly<Record<string, string>> {
  const as = entry.text("as");
  const uid = entry.text("as-uid");
  const groups = entry.texts("as-groups");
  const extra = entry.entry("as-user-extra");
  const rest = { "as-uid": uid !== undefined, "as-groups": groups.length > 0, "as-user-extra": extra !== undefined };
  const alone = Object.entries(rest).find(([, isThere]) => isThere && as === undefined);
  if (alone) throw entry.wrong(alone[0], "is set without as; name the user too");
  // Each group needs its own header, but our HTTP client would join them into one.
  if (groups.length > 1)
    throw entry.wrong(
      "as-groups",
      "names several groups, but firedrill can only impersonate one; use a user that has these groups",
    );
  const headers: Record<string, string> = {};
  if (as !== undefined) headers["Impersonate-User"] = as;
  if (uid !== undefined) headers["Impersonate-Uid"] = uid;
  if (groups[0] !== undefined) headers["Impersonate-Group"] = groups[0];
  for (const key of extra?.keys() ?? []) {
    const [value, ...more] = extra!.texts(key);
    if (more.length > 0) throw extra!.wrong(key, "has several values, but firedrill can only send one");
    if (value !== undefined) headers[`Impersonate-Extra-${encodeURIComponent(key)}`] = value;
  }
  return headers;
}

/**
 * PEM in a file, or as base64 in `<key>-data`, which takes precedence. A file is reread for each connection, since it
 * may be renewed.
 */
async function pemOf(entry: Entry, key: string): Promise<{ readonly data?: string; readonly file?: string }> {
  const data = entry.text(`${key}-data`);
  if (data !== undefined) {
    if (isPem(Buffer.from(data, "base64"))) return { data };
    throw entry.wrong(`${key}-data`, "is not the base64 of a PEM file");
  }
  const file = entry.path(key);
  if (file === undefined) return {};
  let bytes: Buffer;
  try {
    bytes = await readWhole(file, pemLimitBytes);
  } catch (error) {
    throw entry.wrong(key, `is ${file}, which ${messageOf(error)}`);
  }
  if (isPem(bytes)) return { file };
  throw entry.wrong(key, `is ${file}, which is not a PEM file`);
}

function isPem(bytes: Buffer): boolean {
  return bytes.includes("-----BEGIN ");
}

const serviceAccount = "/var/run/secrets/kubernetes.io/serviceaccount";

/** From the files and variables that every pod has. */
function ofThisPod(variables: Variables): { cluster: Cluster; login: Login } {
  const { KUBERNETES_SERVICE_HOST: host, KUBERNETES_SERVICE_PORT: port } = variables;
  if (!host || !port)
    throw new ExpectedError(
      "kubernetes.kubeconfig is in-cluster, but this is not a pod with a service account; give the path of a kubeconfig",
    );
  return {
    cluster: {
      name: inCluster,
      server: `https://${isIPv6(host) ? `[${host}]` : host}:${port}`,
      skipTLSVerify: false,
      caFile: `${serviceAccount}/ca.crt`,
    },
    login: { user: { name: "service account" }, tokenFile: `${serviceAccount}/token`, impersonation: {} },
  };
}
