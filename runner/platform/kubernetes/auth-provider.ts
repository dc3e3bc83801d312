// The `gcp` and `azure` auth providers of old kubeconfigs. Neither kubectl nor the client library supports them any more.
import { exec } from "node:child_process";
import { ExpectedError, maskForProgram, type Clock } from "../../core/index.ts";

export interface AuthProvider {
  /** The provider's settings, as the kubeconfig has them. */
  readonly config: Readonly<Record<string, unknown>>;
  /** Where its command runs; by default in the working folder. */
  readonly cwd?: string | undefined;
}

const commandTimeoutMs = 5 * 60_000;
/** For a token whose command gives no readable expiry. */
const assumedLifetimeMs = 60_000;

/** When the token in these settings expires. `gcp` writes a date, and `azure` the seconds since 1970. */
export function expiryMs(expiry: unknown, expiresOn?: unknown): number {
  if (expiry) return Date.parse(expiry as string);
  return expiresOn ? Number(expiresOn) * 1_000 : Infinity;
}

/** Returns a function that gets the provider's token, and renews it with the provider's command once it has expired. */
export function authProviderToken({ config, cwd }: AuthProvider, clock: Clock): () => Promise<string> {
  let token = config["access-token"];
  let expiresMs = expiryMs(config["expiry"], config["expires-on"]);
  let renewing: Promise<void> | undefined;

  async function renew(): Promise<void> {
    const { "cmd-path": path, "cmd-args": args, ...keys } = config as Record<string, string | undefined>;
    if (!path) throw new ExpectedError("its token has expired");
    const answer: unknown = JSON.parse(await outputOf(path, args ?? "", cwd));
    token = valueAt(answer, keys["token-key"] ?? "{.access_token}");
    const statedMs = expiryMs(valueAt(answer, keys["expiry-key"] ?? "{.token_expiry}"));
    expiresMs = Number.isFinite(statedMs) ? statedMs : clock.wall() + assumedLifetimeMs;
  }

  return async () => {
    // An expiry that can't be read is NaN, and counts as past.
    const isValid = token && expiresMs > clock.wall();
    if (!isValid) await (renewing ??= renew().finally(() => (renewing = undefined)));
    if (typeof token !== "string") throw new ExpectedError("its command's answer has no token at token-key");
    return token;
  };
}

/** Node's own error is not passed on, because it quotes the arguments, which may hold a secret. */
function outputOf(path: string, args: string, cwd: string | undefined): Promise<string> {
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const child = exec(`"${path}" ${args}`, { cwd, timeout: commandTimeoutMs }, (error, stdout, stderr) => {
    if (!error) return resolve(stdout);
    const said = maskForProgram([args], {}).text(stderr).trim();
    reject(new ExpectedError(said || `${path} ended with ${error.signal ?? `exit code ${error.code}`}`));
  });
  // A command that asks a question gets no answer, instead of waiting for one.
  child.stdin?.end();
  return promise;
}

/** @param path such as `{.credential.access_token}` */
function valueAt(answer: unknown, path: string): unknown {
  const keys = path.match(/[^{}.[\]'"$]+/g) ?? [];
  return keys.reduce((value, key) => (value as Record<string, unknown> | undefined)?.[key], answer);
}
