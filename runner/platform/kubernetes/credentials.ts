import { readText } from "../../../scenarios/read-file.ts";
import { ExpectedError, messageOf, type Clock } from "../../core/index.ts";

export interface Credentials {
  readonly token?: string | undefined;
  /** PEM. */
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
}

export interface Given {
  readonly credentials: Credentials;
  /** Wall clock time; undefined if they are valid until the server refuses them. */
  readonly expiresMs: number | undefined;
}

/** Credentials that somebody else renews: a plugin, or whoever writes a file. */
export interface CredentialSource {
  get(): Promise<Credentials>;
  /** Increases each time new credentials are fetched. */
  generation(): number;
  /**
   * Reports that the server refused the credentials of a generation.
   *
   * @returns whether there are newer ones, or a fetch may bring some
   */
  refused(generation: number): boolean;
}

/**
 * New credentials are fetched this long before the old ones expire: on a broken platform, that may take several
 * attempts.
 */
const aheadMs = 60_000;
/**
 * The minimum interval between fetches, if the source fails or its credentials expire at once or keep being refused.
 */
const againMs = 5_000;

/**
 * Calls `fetch` if there are no credentials, before they expire, and after the server refuses them; concurrent callers
 * share one fetch.
 */
export function renewed(fetch: () => Promise<Given>, clock: Clock): CredentialSource {
  let held: Given | undefined;
  let generation = 0;
  let running: Promise<Given> | undefined;
  let failed: { readonly error: unknown; readonly atMs: number } | undefined;
  let triedMs = Number.NEGATIVE_INFINITY;
  let refusedMs = Number.NEGATIVE_INFINITY;

  const renew = async (): Promise<Given> => {
    triedMs = clock.now();
    try {
      const given = await fetch();
      held = { ...given, expiresMs: given.expiresMs && Math.max(given.expiresMs, clock.wall() + againMs) };
      generation += 1;
      failed = undefined;
      return held;
    } catch (error) {
      failed = { error, atMs: clock.now() };
      throw error;
    } finally {
      running = undefined;
    }
  };
  return {
    async get() {
      const leftMs = held && (held.expiresMs ?? Number.POSITIVE_INFINITY) - clock.wall();
      if (held && leftMs! > 0) {
        if (leftMs! < aheadMs && !running && clock.now() - triedMs > againMs) {
          running = renew();
          // The old ones still work; callers that come after they expire get the error.
          running.catch(() => undefined);
        }
        return held.credentials;
      }
      if (!running && failed && clock.now() - failed.atMs < againMs) throw failed.error;
      return (await (running ??= renew())).credentials;
    },
    generation: () => generation,
    refused(of) {
      // Requests that were in flight together are refused together, and all wait for the same fetch.
      if (of !== generation || !held) return true;
      if (clock.now() - refusedMs < againMs) return false;
      refusedMs = clock.now();
      held = undefined;
      return true;
    },
  };
}

const tokenLimitBytes = 64 * 1024;
/** How often kubectl rereads them: service account tokens are renewed long before they expire. */
const tokenFileLastsMs = 60_000 + aheadMs;

/**
 * The token in a file.
 *
 * @param instead the token to use while the file can't be read
 */
export async function tokenIn(file: string, instead: string | undefined, clock: Clock): Promise<Given> {
  let token: string;
  try {
    token = (await readText(file, tokenLimitBytes)).trim();
    if (token === "") throw new Error("is empty");
  } catch (error) {
    if (instead === undefined)
      throw new ExpectedError(`tokenFile ${file} ${messageOf(error)}`, undefined, { cause: error });
    token = instead;
  }
  return { credentials: { token }, expiresMs: clock.wall() + tokenFileLastsMs };
}
