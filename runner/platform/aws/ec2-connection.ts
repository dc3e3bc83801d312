import type { AwsCommand, Service } from "./sdk.ts";

export type Tags = Readonly<Record<string, string>>;
/** Keyed by EC2's filter names: the values of one filter are alternatives, and all filters must match. */
export type FilterMap = Readonly<Record<string, readonly string[]>>;

export interface Ec2Connection extends Service {
  readonly sdk: typeof import("@aws-sdk/client-ec2");
  /** Whether the endpoint is one of AWS's own, as opposed to an emulator or a proxy. */
  readonly isAws: boolean;
  /**
   * Reads all pages of a query, in as many calls as EC2's limit on filter values requires. Results with the same id
   * are returned once: a resource that matches several values can come back in several calls.
   *
   * @param input `MaxResults` is 1000 by default, which is the limit for most queries
   */
  describe<Page extends { readonly NextToken?: string | undefined }, T extends object>(
    this: void,
    Command: new (input: object) => AwsCommand<Page>,
    query: { readonly filters: FilterMap; readonly signal: AbortSignal | undefined; readonly input?: object },
    read: (page: Page) => readonly T[],
  ): Promise<T[]>;
}
