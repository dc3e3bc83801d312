/** Why a request failed: its kind, the words of the server, of TLS or of the system, and what to do. */
import { isSecretName } from "../../../scenarios/passwords.ts";
import { masked, type Mask, type Quote } from "../../core/index.ts";
import { isLocalShortage } from "../network.ts";
import { isOfTls } from "../tls.ts";
import { bodyOf } from "./body.ts";
import type { Outcome, RequestSpec } from "./request.ts";
import { headerOf, type Failure, type HttpResponse } from "./transport.ts";

const outcomes: Readonly<Record<string, Outcome>> = {
  ECONNREFUSED: "refused",
  EHOSTUNREACH: "unreachable",
  ENETUNREACH: "unreachable",
  EHOSTDOWN: "unreachable",
  ETIMEDOUT: "timeout",
  ENOTFOUND: "dns",
  EAI_AGAIN: "dns",
  ERR_HTTP2_ERROR: "wrong answer",
};

export const closedEarly: Failure = {
  outcome: "reset",
  error: new Error("the server hung up before its response was complete"),
};

/** Classifies an error of Node's. Anything that broke an established connection is `reset`. */
export function failureOf(error: NodeJS.ErrnoException): Failure {
  if (error.code === "ERR_HTTP2_STREAM_CANCEL" && error.cause instanceof Error) return failureOf(error.cause);
  if (isLocalShortage(error)) return { outcome: "unknown", error };
  return { outcome: outcomes[error.code ?? ""] ?? (isOfTls(error) ? "tls" : "reset"), error };
}

const useHttp2 = "if the server speaks only HTTP/2, set http2: true";
const useHttp1 = "if the server speaks only HTTP/1.1, remove http2";
const useHttps = "the port expects TLS, so use https://";
const giveCertificate = "check the client certificate for this host under credentials in the environment file";

/** By an error's code and message. A server that is down needs no remedy: that may be the drill's point. */
const remedies: readonly (readonly [RegExp, string])[] = [
  [/^(?:UNABLE_TO_|SELF_SIGNED_|DEPTH_ZERO_)/, "give its CA as traffic.ca in the environment file"],
  [/^ERR_TLS_CERT_ALTNAME|unrecognized name/, "set serverName to a name on the certificate"],
  [/^CERT_(?:HAS_EXPIRED|NOT_YET_VALID)/, "renew the server's certificate, or check this machine's clock"],
  [/alert (?:[a-z ]*certificate|unknown ca|handshake failure)/, giveCertificate],
  [/wrong version number|packet length too long/, "if the port has no TLS, use http://"],
  [/^E[MN]FILE/, "raise the limit of open files (ulimit -n), or lower the rate"],
  [/^EADDRNOTAVAIL/, "if this machine has run out of ports, lower the rate or reuse connections"],
];

export function explainFailure(
  { outcome, error, received }: Failure,
  { http2 }: Pick<RequestSpec, "http2">,
  mask: Pick<Mask, "text">,
  quote: Quote,
): string {
  if (received !== undefined) {
    // The first frame of HTTP/2 is short, and a TLS alert is record type 21.
    if (received.startsWith("\0\0")) return `the response is not HTTP/1.1; ${useHttp2}`;
    if (received.startsWith("\u0015\u0003")) return `the response is not HTTP/1.1; ${useHttps}`;
    return error?.message || `the response is not valid HTTP/1.1: “${quote(excerpt(received.split("\n")[0]!, mask))}”`;
  }
  const { code = "", message = outcome } = (error ?? {}) as Partial<NodeJS.ErrnoException>;
  // OpenSSL wraps its reason in thread ids and source lines, and Node appends advice on its own flags.
  const reason = /:SSL routines:[^:]*:([^:]+)/.exec(message)?.[1] ?? message.replace(/; if the root CA.*/s, "");
  const isOtherProtocol = outcome === "wrong answer" || reason.includes("no application protocol");
  const remedy = isOtherProtocol
    ? http2
      ? useHttp1
      : useHttp2
    : remedies.find(([pattern]) => pattern.test(`${code} ${reason}`))?.[1];
  return withRemedy(excerpt(reason, mask), remedy);
}

export function explainStatus(response: HttpResponse, mask: Pick<Mask, "text">, quote: Quote): string {
  const { status } = response;
  // The query of a redirect to a login often has a ticket.
  const location = status < 400 && status >= 300 && headerOf(response, "location")?.replace(/[?#].*/, "");
  if (location)
    return `${status} to ${quote(excerpt(location, mask))}; redirects are not followed, so use that URL or set expect.status`;
  const body = bodyOf(response);
  // The body of a success is the service's data, and no error message.
  const text = "text" in body && status >= 300 ? body.text : "";
  const said = excerpt(text || (headerOf(response, "www-authenticate") ?? ""), mask);
  return withRemedy(said ? `${status} “${quote(said)}”` : `${status}`, remedyForStatus(status, said));
}

function remedyForStatus(status: number, said: string): string | undefined {
  if (status === 505 || (status === 403 && said.includes("ALPN"))) return useHttp2;
  if (status === 400 && /SSL certificate/i.test(said)) return giveCertificate;
  if (status === 400 && /HTTPS (?:port|server)/.test(said)) return useHttps;
  if (status === 401 || status === 403) return "check this host's credentials in the environment file";
  if (status === 404 || status === 405) return "check path and method";
  return status === 429 ? "lower the rate" : undefined;
}

const withRemedy = (error: string, remedy: string | undefined): string => (remedy ? `${error}; ${remedy}` : error);

const maxScanned = 4_096;
const maxShown = 200;

/** The start of a server's text on one line, without markup or secrets. */
export function excerpt(text: string, mask: Pick<Mask, "text">): string {
  const start = truncate(mask.text(text), maxScanned);
  const plain = (/^\s*</.test(start) ? start.replaceAll(/<(head|style|script)\b.*?<\/\1>|<[^<>]*>/gis, " ") : start)
    .replaceAll(/("([\w.-]{1,60})"\s*:\s*")(?:[^"\\]|\\.)*/g, (all, before: string, name: string) =>
      isSecretName(name) ? before + masked : all,
    )
    .replaceAll(/[\s\p{Cc}]+/gu, " ");
  return truncate(plain.trim(), maxShown);
}

/** Cuts between words: an observer doesn't know every secret, and half of one couldn't be masked later. */
function truncate(text: string, length: number): string {
  if (text.length <= length) return text;
  return `${text.slice(0, Math.max(0, ...[" ", "\n", '"', "<"].map((end) => text.lastIndexOf(end, length))))}…`;
}
