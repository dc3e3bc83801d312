import type { IncomingHttpHeaders } from "node:http";
import { BlockList } from "node:net";

export interface FieldToMatch {
  readonly SingleHeader?: { readonly Name: string };
  readonly UriPath?: object;
  readonly QueryString?: object;
  readonly Method?: object;
}

export interface Statement {
  readonly ByteMatchStatement?: {
    /** Base64. */
    readonly SearchString: string;
    readonly FieldToMatch: FieldToMatch;
    readonly TextTransformations: readonly { readonly Priority: number; readonly Type: string }[];
    readonly PositionalConstraint: string;
  };
  readonly IPSetReferenceStatement?: { readonly ARN: string };
  readonly RateBasedStatement?: {
    readonly Limit: number;
    readonly EvaluationWindowSec?: number;
    readonly ScopeDownStatement?: Statement;
  };
  readonly AndStatement?: { readonly Statements: readonly Statement[] };
  readonly OrStatement?: { readonly Statements: readonly Statement[] };
  readonly NotStatement?: { readonly Statement: Statement };
}

export interface FirewallRule {
  readonly Name: string;
  readonly Priority: number;
  readonly Statement: Statement;
  /** One of Allow, Block and Count. */
  readonly Action: Readonly<Record<string, object>>;
}

export interface FirewallSettings {
  readonly blocks: boolean;
  readonly rules: readonly FirewallRule[];
  /** Ranges of addresses, by the ARNs of IP sets. */
  readonly ipSets: Readonly<Record<string, readonly string[]>>;
  /** How many nodes share the requests: each counts its own. */
  readonly nodes: number;
}

export interface Judged {
  readonly method: string;
  readonly url: string;
  readonly headers: IncomingHttpHeaders;
  readonly address: string;
}

/** How a text is changed before it is compared; unlisted transformations change nothing. */
const transformations: Readonly<Record<string, (text: string) => string>> = {
  LOWERCASE: (text) => text.toLowerCase(),
  URL_DECODE: (text) =>
    text.replaceAll(/%([\da-f]{2})/gi, (_all, code: string) => String.fromCharCode(Number.parseInt(code, 16))),
};

const positions: Readonly<Record<string, (text: string, wanted: string) => boolean>> = {
  EXACTLY: (text, wanted) => text === wanted,
  STARTS_WITH: (text, wanted) => text.startsWith(wanted),
  ENDS_WITH: (text, wanted) => text.endsWith(wanted),
  CONTAINS: (text, wanted) => text.includes(wanted),
};
export const known = {
  transformations: ["NONE", ...Object.keys(transformations)],
  positions: Object.keys(positions),
} as const;

const usualWindowSeconds = 300;

/** The web application firewall of one node. It remembers each address's request rate, even when its rules change. */
export class Firewall {
  readonly #now: () => number;
  readonly #came = new Map<string, number[]>();
  #settings: FirewallSettings | undefined;
  #ipSets = new Map<string, BlockList>();

  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  apply(settings: FirewallSettings | undefined): void {
    this.#settings = settings;
    this.#ipSets = new Map(Object.entries(settings?.ipSets ?? {}).map(([arn, ranges]) => [arn, listOf(ranges)]));
    const names = new Set(settings?.rules.map(({ Name }) => Name));
    for (const key of this.#came.keys()) if (!names.has(key.split(" ")[0]!)) this.#came.delete(key);
  }

  blocks(request: Judged): boolean {
    if (!this.#settings) return false;
    for (const { Name, Statement, Action } of this.#settings.rules) {
      if (this.#matches(Name, Statement, request) && !("Count" in Action)) return "Block" in Action;
    }
    return this.#settings.blocks;
  }

  #matches(rule: string, statement: Statement, request: Judged): boolean {
    const {
      ByteMatchStatement: bytes,
      IPSetReferenceStatement: set,
      RateBasedStatement: rate,
      AndStatement: and,
      OrStatement: or,
      NotStatement: not,
    } = statement;
    if (bytes) {
      const text = fieldOf(request, bytes.FieldToMatch);
      if (text === undefined) return false;
      const changed = bytes.TextTransformations.toSorted((a, b) => a.Priority - b.Priority).reduce(
        (now, { Type }) => transformations[Type]?.(now) ?? now,
        text,
      );
      return positions[bytes.PositionalConstraint]!(
        changed,
        Buffer.from(bytes.SearchString, "base64").toString("latin1"),
      );
    }
    if (set) return this.#ipSets.get(set.ARN)?.check(request.address) ?? false;
    if (rate)
      return (
        (rate.ScopeDownStatement === undefined || this.#matches(rule, rate.ScopeDownStatement, request)) &&
        this.#isTooOften(rule, rate, request)
      );
    if (and) return and.Statements.every((one) => this.#matches(rule, one, request));
    if (or) return or.Statements.some((one) => this.#matches(rule, one, request));
    return not !== undefined && !this.#matches(rule, not.Statement, request);
  }

  #isTooOften(
    rule: string,
    { Limit, EvaluationWindowSec = usualWindowSeconds }: NonNullable<Statement["RateBasedStatement"]>,
    { address }: Judged,
  ): boolean {
    const key = `${rule} ${address}`;
    const came = this.#came.get(key) ?? [];
    this.#came.set(key, came);
    const now = this.#now();
    came.push(now);
    const since = came.findIndex((at) => now - at < EvaluationWindowSec * 1_000);
    came.splice(0, since);
    // More of them change nothing.
    if (came.length > Limit + 1) came.shift();
    return came.length * this.#settings!.nodes > Limit;
  }
}

function fieldOf(
  { method, url, headers }: Judged,
  { SingleHeader, UriPath, QueryString }: FieldToMatch,
): string | undefined {
  if (SingleHeader) return [headers[SingleHeader.Name.toLowerCase()]].flat()[0];
  const [path, query = ""] = url.split("?", 2);
  if (UriPath) return path;
  return QueryString ? query : method;
}

function listOf(ranges: readonly string[]): BlockList {
  const list = new BlockList();
  for (const range of ranges) {
    const [address = "", bits] = range.split("/");
    list.addSubnet(address, Number(bits));
  }
  return list;
}
