/**
 * A monitoring service rejects the query or our credentials. Asking again won't help, whatever state the platform is
 * in.
 */
export class QueryRefused extends Error {
  override readonly name = "QueryRefused";
}
