import { BadSetting, messageOf } from "../../core/index.ts";
import { isOfTls } from "../tls.ts";

/** An error and all that it wraps, outermost first. */
export function causesOf(error: unknown): Error[] {
  if (!(error instanceof Error)) return [];
  const inner: unknown[] = error instanceof AggregateError ? error.errors : [error.cause];
  return [error, ...inner.flatMap(causesOf)];
}

/**
 * @param key the part of the environment file, such as `events.kafka`
 * @param ofDefault the advice if TLS was only used by default
 */
export function tlsRefusal(error: unknown, server: string, key: string, ofDefault?: string): BadSetting | undefined {
  const cause = causesOf(error).find(isOfTls);
  if (!cause) return undefined;
  const message = messageOf(cause);
  const alert = /alert ([a-z ]+)/i.exec(message)?.[1];
  const [problem, advice] =
    alert !== undefined
      ? [`${server} requires a client certificate that it trusts (${alert})`, `check ${key}.tls.cert`]
      : message.includes("altnames")
        ? [`the certificate of ${server} is for other names (${message})`, `check the addresses under ${key}`]
        : message.includes("certificate")
          ? [`the certificate of ${server} is not trusted (${message})`, `check ${key}.tls.ca`]
          : [`the TLS handshake with ${server} failed (${message.trim()})`, `check ${key}.tls`];
  return new BadSetting(ofDefault === undefined ? problem : `${problem}; ${ofDefault}`, advice, undefined, { cause });
}
