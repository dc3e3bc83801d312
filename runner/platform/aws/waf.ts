import { z } from "zod";
import type { AwsEnvironment } from "./link.ts";
import { codeOf, readOnlyInWebAcl } from "./api.ts";
import { allPages, ignoring, type AwsHooks } from "./sdk.ts";
import { openDescribed } from "./described-service.ts";

type Tags = Readonly<Record<string, string>>;

export interface WebAcl {
  readonly name: string;
  readonly id: string;
}

interface WebAclRule {
  readonly name: string;
  /** Our tags, decoded from its labels: a rule can't have tags. */
  readonly tags: Tags;
}

/** A rule that blocks requests in which a header has exactly this value. */
export interface HeaderRule extends WebAclRule {
  readonly header: string;
  readonly value: string;
}

export interface WafClient {
  acls(signal?: AbortSignal): Promise<WebAcl[]>;
  /** @returns undefined if the web ACL doesn't exist */
  rules(acl: WebAcl, signal?: AbortSignal): Promise<WebAclRule[] | undefined>;
  /** Adds a rule, and leaves all others as they are. Does nothing if one with that name exists. */
  addRule(acl: WebAcl, rule: HeaderRule, signal?: AbortSignal): Promise<void>;
  /**
   * Removes a rule by name. If it isn't listed, the ACL is written back unchanged: AWS only accepts an update based on
   * the latest version, so that proves the read was current.
   *
   * @returns whether it is gone; false if AWS was still returning stale data
   */
  removeRule(acl: WebAcl, name: string, signal?: AbortSignal): Promise<boolean>;
  close(): void;
}

const rule = z.looseObject({
  Name: z.string(),
  Priority: z.number(),
  RuleLabels: z.array(z.object({ Name: z.string() })).nullish(),
});
const got = z.object({ WebACL: z.looseObject({ Rules: z.array(rule).nullish() }), LockToken: z.string() });
const listed = z.object({
  WebACLs: z.array(z.object({ Name: z.string(), Id: z.string() })).nullish(),
  NextMarker: z.string().nullish(),
});
type Rule = z.output<typeof rule>;

const scope = "REGIONAL";
/** Others may change it between a read and an update. */
const mostTries = 10;

/** A label segment has at most 128 characters, and in hexadecimal it can't contain a word that AWS reserves. */
const longestPart = 120;

/** A rule can carry labels: each holds part of a tag's value. */
export function labelsOf(tags: Tags): { readonly Name: string }[] {
  return Object.entries(tags).flatMap(([key, value]) =>
    (
      Buffer.from(value)
        .toString("hex")
        .match(new RegExp(`.{1,${longestPart}}`, "g")) ?? []
    ).map((part, index) => ({ Name: `${key}:${index}:${part}` })),
  );
}

export function tagsIn(labels: readonly { readonly Name: string }[]): Tags {
  const parts = labels.flatMap(({ Name }) => {
    const [, key, index, part] = /^(firedrill:\w+):(\d+):([\da-f]+)$/.exec(Name) ?? [];
    return key === undefined ? [] : [{ key, index: Number(index), part: part! }];
  });
  const byKey = Map.groupBy(parts, ({ key }) => key);
  return Object.fromEntries(
    [...byKey].map(([key, own]) => [
      key,
      Buffer.from(
        own
          .sort((a, b) => a.index - b.index)
          .map(({ part }) => part)
          .join(""),
        "hex",
      ).toString(),
    ]),
  );
}

export async function connectWaf(aws: AwsEnvironment, hooks: AwsHooks): Promise<WafClient> {
  const settings = { version: "2019-07-29", serviceTarget: "AWSWAF_20190729" };
  const { call, close } = await openDescribed(aws, hooks, { name: "wafv2", protocol: "json1.1", settings });

  /** @param next the desired rules; undefined if no change is needed */
  async function change(
    { name: Name, id: Id }: WebAcl,
    next: (rules: readonly Rule[]) => readonly object[] | undefined,
    signal: AbortSignal | undefined,
  ): Promise<void> {
    for (let tries = 1; ; tries += 1) {
      const { WebACL, LockToken } = await call("GetWebACL", { Name, Id, Scope: scope }, got, signal);
      const Rules = next(WebACL.Rules ?? []);
      if (!Rules) return;
      // A missing description is reported as an empty one, which an update rejects.
      const same = Object.fromEntries(
        Object.entries(WebACL).filter(
          ([key, value]) => !readOnlyInWebAcl.includes(key) && value !== null && value !== "",
        ),
      );
      try {
        return void (await call(
          "UpdateWebACL",
          { ...same, Name, Id, Scope: scope, LockToken, Rules },
          z.object({}),
          signal,
        ));
      } catch (error) {
        if (codeOf(error) !== "WAFOptimisticLockException" || tries === mostTries) throw error;
      }
    }
  }

  return {
    acls: (signal) =>
      allPages(async (NextMarker) => {
        const page = await call("ListWebACLs", { Scope: scope, NextMarker }, listed, signal);
        const found = (page.WebACLs ?? []).map(({ Name: name, Id: id }) => ({ name, id }));
        // It gives a marker with the last page as well.
        return [found, found.length > 0 ? page.NextMarker : undefined];
      }),
    async rules({ name: Name, id: Id }, signal) {
      const found = await ignoring(
        "WAFNonexistentItemException",
        call("GetWebACL", { Name, Id, Scope: scope }, got, signal),
      );
      return found && (found.WebACL.Rules ?? []).map((one) => ({ name: one.Name, tags: tagsIn(one.RuleLabels ?? []) }));
    },
    addRule: (acl, { name, header, value, tags }, signal) =>
      change(
        acl,
        (rules) => {
          if (rules.some(({ Name }) => Name === name)) return undefined;
          // The lowest free number, so that it is evaluated first if the other rules leave room.
          const taken = new Set(rules.map(({ Priority }) => Priority));
          const priority = Array.from({ length: rules.length + 1 }, (_, number) => number).find(
            (number) => !taken.has(number),
          )!;
          return [...rules, blocking({ name, header, value, tags }, priority)];
        },
        signal,
      ),
    async removeRule(acl, name, signal) {
      try {
        await change(acl, (rules) => rules.filter(({ Name }) => Name !== name), signal);
        return true;
      } catch (error) {
        const code = codeOf(error);
        // It is gone with its web ACL.
        if (code === "WAFNonexistentItemException") return true;
        if (code === "WAFOptimisticLockException") return false;
        throw error;
      }
    },
    close,
  };
}

function blocking({ name, header, value, tags }: HeaderRule, Priority: number): object {
  return {
    Name: name,
    Priority,
    Statement: {
      ByteMatchStatement: {
        SearchString: Buffer.from(value).toString("base64"),
        FieldToMatch: { SingleHeader: { Name: header } },
        TextTransformations: [{ Priority: 0, Type: "NONE" }],
        PositionalConstraint: "EXACTLY",
      },
    },
    Action: { Block: {} },
    RuleLabels: labelsOf(tags),
    VisibilityConfig: { SampledRequestsEnabled: false, CloudWatchMetricsEnabled: false, MetricName: name },
  };
}
