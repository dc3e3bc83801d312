/**
 * How a call through a mesh's proxy can fail, besides with a status such as `503` or `gRPC UNAVAILABLE`. Journals
 * record these.
 */
export const callFailures = {
  /** The caller gave up, or is still waiting. */
  noResponse: "no response",
  /** The timeout of a route. */
  timeout: "timeout",
  /** The proxy had no route for a new connection. */
  noRoute: "no route",
  /** A stream was reset, or failed in another way without a status. */
  proxyError: "proxy error",
  /** Of opaque TCP. */
  connection: "connection error",
} as const;
