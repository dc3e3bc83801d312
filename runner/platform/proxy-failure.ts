/** The proxy itself is unreachable, or refuses the connection. */
export class ProxyFailure extends Error {
  override readonly name = "ProxyFailure";
  /** Node's error code, if any: it decides whether the failure is retried. */
  readonly code: string | undefined;
  constructor(message: string, code: string | undefined, options: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
