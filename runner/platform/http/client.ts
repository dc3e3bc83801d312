import { FileRefused, readText } from "../../../scenarios/read-file.ts";
import { ExpectedError, type Clock } from "../../core/index.ts";
import type { Environment } from "../../environment/index.ts";
import type { DnsClient } from "../dns.ts";
import { lookupBy } from "../lookup.ts";
import type { RequestSpec } from "./request.ts";
import { httpSender } from "./sender.ts";
import type { Patterns } from "../patterns.ts";
import type { Sender } from "./outcome.ts";

/** A bundle of every CA is a few hundred kilobytes. */
const certificatesLimitBytes = 4 * 1024 * 1024;

export interface HttpClient {
  /**
   * A sender for requests of this kind, with its own connections. The caller closes it.
   *
   * @param hears whether it reports each response, not just its outcome
   */
  sender(spec: RequestSpec, hears?: boolean): Sender;
}

export interface HttpClientOptions {
  readonly dns: DnsClient;
  readonly clock: Clock;
  readonly userAgent: string;
  readonly patterns: Patterns;
}

/**
 * Sends requests only to hosts that the environment lists: the guard has already refused any others.
 *
 * @throws ExpectedError when the certificates can't be read
 */
export async function connectHttp(
  { ca }: NonNullable<Environment["traffic"]>,
  { dns, clock, userAgent, patterns }: HttpClientOptions,
): Promise<HttpClient> {
  const trusted = ca === undefined ? undefined : await readCertificates(ca);
  const lookup = lookupBy(dns, clock);
  return {
    sender: (spec, hears = false) => httpSender(spec, { lookup, userAgent, patterns, clock, ca: trusted, hears }),
  };
}

async function readCertificates(file: string): Promise<string> {
  try {
    return await readText(file, certificatesLimitBytes);
  } catch (error) {
    if (!(error instanceof FileRefused)) throw error;
    throw new ExpectedError(`environment: traffic.ca is ${file}, which ${error.message}`, undefined, { cause: error });
  }
}
