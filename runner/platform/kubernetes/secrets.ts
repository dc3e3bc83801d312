import type { KubeConfig } from "@kubernetes/client-node";
import { readWhole } from "../../../scenarios/read-file.ts";
import { ExpectedError, messageOf, type Mask } from "../../core/index.ts";
import type { CredentialPlugin } from "./plugin.ts";

/** A key in PEM is some kilobytes. */
const keyLimitBytes = 256 * 1024;

/** Names of an exec plugin's variables, and of settings of old auth providers, that hold secrets. */
const secretName = /secret|token|pass|key|credential/i;

interface HiddenCredentials {
  readonly context: string;
  readonly mask: Mask;
  readonly plugin: CredentialPlugin | undefined;
  /** The inline token given alongside a token file, which takes precedence. */
  readonly spareToken: string | undefined;
}

/**
 * Masks the current user's token, password and client key, and from now on whatever its exec plugin or token file
 * returns. Throws ExpectedError for a secret that can't be masked.
 */
export async function hideCredentials(
  config: KubeConfig,
  { context, mask, plugin, spareToken }: HiddenCredentials,
): Promise<void> {
  const user = config.getCurrentUser();
  const hide = (secret: string | undefined, what: string): void => {
    if (secret !== undefined) mask.add(secret, { of: `kubeconfig: the ${what} of the user of context ${context}` });
  };
  hide(user?.token, "token");
  hide(spareToken, "token");
  hide(user?.password, "password");
  if (user?.username !== undefined && user.password)
    hide(Buffer.from(`${user.username}:${user.password}`).toString("base64"), "password");
  if (user?.keyData) {
    hide(Buffer.from(user.keyData, "base64").toString(), "client key");
    hide(user.keyData, "client key");
  }
  if (user?.keyFile) hide(await keyIn(user.keyFile), "client key");
  for (const { name, value } of plugin?.env ?? []) {
    if (secretName.test(name)) hide(value, `variable ${name}`);
  }
  for (const [name, value] of Object.entries((user?.authProvider?.config ?? {}) as Record<string, unknown>)) {
    if (secretName.test(name) && typeof value === "string" && !/file|path|url/i.test(name)) hide(value, name);
  }
  const proxy = config.getCurrentCluster()?.proxyUrl;
  if (proxy && URL.canParse(proxy)) hide(decodeURIComponent(new URL(proxy).password), "password for the proxy");
  hideWhatComes(
    config,
    hide,
    `context ${context}: ${plugin === undefined ? "its user" : `exec plugin ${plugin.command}`}`,
  );
}

/** The library's method that fills in a request's credentials. */
type Apply = (options: { headers?: Record<string, unknown>; key?: unknown }) => Promise<void>;

/** Each request gets its credentials from the library again, since plugin tokens expire; this intercepts them. */
function hideWhatComes(
  config: KubeConfig,
  hide: (secret: string | undefined, what: string) => void,
  whose: string,
): void {
  const hooked = config as unknown as { applyOptions: Apply };
  const apply = hooked.applyOptions.bind(config);
  hooked.applyOptions = async (options) => {
    try {
      await apply(options);
    } catch (error) {
      // The error quotes the unparsable text, which may be the token.
      const why = error instanceof SyntaxError ? "its answer is not JSON" : messageOf(error).trim().slice(0, 400);
      throw new ExpectedError(
        `Kubernetes: ${whose} gave no credentials: ${why}`,
        undefined,
        error instanceof SyntaxError ? {} : { cause: error },
      );
    }
    const authorization = options.headers?.["Authorization"];
    if (typeof authorization === "string") {
      hide(authorization.replace(/^\w+ /, ""), "token");
      // A token's file ends in a newline, which no header may have.
      options.headers!["Authorization"] = authorization.trim();
    }
    if (typeof options.key === "string" || Buffer.isBuffer(options.key)) hide(options.key.toString(), "client key");
  };
}

async function keyIn(path: string): Promise<string> {
  try {
    return (await readWhole(path, keyLimitBytes)).toString();
  } catch (error) {
    throw new ExpectedError(`kubeconfig: client-key ${path} ${messageOf(error)}`, undefined, { cause: error });
  }
}
