import type { User } from "@kubernetes/client-node";
import { readWhole } from "../../../scenarios/read-file.ts";
import { ExpectedError, messageOf } from "../../core/index.ts";
import type { CredentialPlugin } from "./plugin.ts";

/** A key in PEM is some kilobytes. */
const keyLimitBytes = 256 * 1024;

/** Names of an exec plugin's variables, and of settings of old auth providers, that hold secrets. */
const secretName = /secret|token|pass|key|credential/i;

interface StaticCredentials {
  readonly user: User;
  readonly plugin?: CredentialPlugin | undefined;
  readonly spareToken?: string | undefined;
  readonly proxyUrl: string | undefined;
}

/** Passes each secret that a kubeconfig holds to `hide`. Throws ExpectedError if the client key can't be read. */
export async function hideCredentials(
  { user, plugin, spareToken, proxyUrl: proxy }: StaticCredentials,
  hide: (secret: string | undefined, what: string) => void,
): Promise<void> {
  hide(user.token, "token");
  hide(spareToken, "token");
  hide(user.password, "password");
  if (user.keyData) {
    hide(Buffer.from(user.keyData, "base64").toString(), "client key");
    hide(user.keyData, "client key");
  }
  if (user.keyFile) hide(await keyIn(user.keyFile), "client key");
  for (const { name, value } of plugin?.env ?? []) {
    if (secretName.test(name)) hide(value, `variable ${name}`);
  }
  for (const [name, value] of Object.entries((user.authProvider?.config ?? {}) as Record<string, unknown>)) {
    if (secretName.test(name) && typeof value === "string" && !/file|path|url/i.test(name)) hide(value, name);
  }
  if (proxy && URL.canParse(proxy)) hide(decodeURIComponent(new URL(proxy).password), "password for the proxy");
}

async function keyIn(path: string): Promise<string> {
  try {
    return (await readWhole(path, keyLimitBytes)).toString();
  } catch (error) {
    throw new ExpectedError(`kubeconfig: client-key ${path} ${messageOf(error)}`, undefined, { cause: error });
  }
}
