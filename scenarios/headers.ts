/** Which header values may be recorded. A list of secret names would always miss one, so this lists the harmless ones. */
import { parseHeaders } from "./traffic.ts";

/** Standard headers that say where a message goes, how it is encoded or cached, or what a browser may do with it. */
const harmless = new Set([
  "accept",
  "accept-charset",
  "accept-encoding",
  "accept-language",
  "access-control-allow-origin",
  "cache-control",
  "connection",
  "content-encoding",
  "content-language",
  "content-length",
  "content-type",
  "dtab-local",
  "expect",
  "host",
  "l5d-ctx-dtab",
  "l5d-dst-override",
  "l5d-dtab",
  "origin",
  "pragma",
  "range",
  "server",
  "strict-transport-security",
  "te",
  "transfer-encoding",
  "upgrade",
  "user-agent",
  "vary",
  "x-cache",
  "x-content-type-options",
  "x-forwarded-host",
  "x-forwarded-proto",
  "x-frame-options",
]);

/** Whether a header's value has to stay out of all records. One that is only a placeholder has nothing to hide. */
export function isSecretHeader(name: string, value: string): boolean {
  return !harmless.has(name.toLowerCase()) && !/^(?:\{\{(?:uuid|n|id)\}\})?$/.test(value);
}

/** A list such as `host: shop, x-tenant: acme` as records may have it. It is unchanged if it has no secret. */
export function maskHeaderList(text: string): string {
  const headers = Object.entries(parseHeaders(text));
  if (!headers.some(([name, value]) => isSecretHeader(name, value))) return text;
  return headers
    .map(([name, value]) => `${name && `${name}: `}${isSecretHeader(name, value) ? "***" : value}`)
    .join(", ");
}

/**
 * The parts of a secret header's value that are keys by their form: what follows an authentication scheme, UUIDs, and
 * long generated words. Only these can be searched for in any text, as other values may also be the name of a zone or a
 * workload.
 */
export function keysIn(value: string): string[] {
  const afterScheme = /^(?:basic|bearer|token|api-?key) +(\S{10,})$/i.exec(value)?.[1];
  if (afterScheme !== undefined) return [afterScheme];
  return (value.match(/[\w.~+/-]{16,}={0,2}/g) ?? []).filter(
    (word) => /^[\da-f]{8}(?:-[\da-f]{4}){3}-/i.test(word) || word.split(/[^a-z\d]/i).some(isGenerated),
  );
}

/** Names are made of words and numbers, and rarely alternate between letters and digits, or between cases. */
function isGenerated(part: string): boolean {
  const changes = part.match(/\d(?=[a-z])|[a-z](?=\d)/gi)?.length ?? 0;
  const capitals = part.match(/[a-z][A-Z]/g)?.length ?? 0;
  return part.length >= 20 || (part.length >= 12 && changes + capitals >= 3);
}
