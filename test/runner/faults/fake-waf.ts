import { isDeepStrictEqual } from "node:util";
import type { HttpClient } from "../../../runner/platform/http/client.ts";
import type { HeaderRule, WafClient, WebAcl } from "../../../runner/platform/aws/waf.ts";

/** The firewall of a platform in memory: one web ACL, before everything that can be asked. */
export class FakeWaf {
  readonly acls: readonly WebAcl[] = [
    { name: "shop", id: "acl-1" },
    { name: "edge", id: "acl-2" },
  ];
  /** By web ACL, those of other people included. */
  readonly rules = new Map<string, HeaderRule[]>(
    this.acls.map(({ id }) => [id, [{ name: "theirs", header: "x-bad", value: "yes", tags: {} }]]),
  );
  readonly #change: (what: string, effect: () => void) => Promise<void>;
  readonly #told: () => ReadonlyMap<string, readonly HeaderRule[]>;

  /** @param told its rules as they are told when somebody asks now */
  constructor(
    change: (what: string, effect: () => void) => Promise<void>,
    told: () => ReadonlyMap<string, readonly HeaderRule[]>,
  ) {
    this.#change = change;
    this.#told = told;
  }

  /** Whether some rule is against such a request. */
  blocks(headers: Readonly<Record<string, string>>): boolean {
    return [...this.rules.values()].flat().some(({ header, value }) => headers[header] === value);
  }

  client(): WafClient {
    const of = ({ id }: WebAcl): HeaderRule[] => this.rules.get(id)!;
    return {
      acls: async () => [...this.acls],
      rules: async ({ id }) => structuredClone([...this.#told().get(id)!]),
      addRule: async (acl, rule) => {
        if (!of(acl).some(({ name }) => name === rule.name))
          await this.#change(`UpdateWebACL ${acl.name}`, () => void of(acl).push(rule));
      },
      removeRule: async (acl, name) => {
        const rules = of(acl);
        // Whoever was told of the past can change nothing.
        if (!isDeepStrictEqual(this.#told().get(acl.id), rules)) return false;
        await this.#change(
          `UpdateWebACL ${acl.name}`,
          () =>
            void this.rules.set(
              acl.id,
              rules.filter((one) => one.name !== name),
            ),
        );
        return true;
      },
      close: () => {},
    };
  }

  /** Whoever is not turned away gets 200. */
  http(): HttpClient {
    return {
      sender: ({ headers, expect: { status } }) => ({
        send: (done) => {
          const got = this.blocks(headers) ? 403 : 200;
          done(
            [status].flat().includes(got) || (status === "2xx" && got === 200)
              ? "ok"
              : `${got}, expected ${[status].flat().join(" or ")}`,
          );
          return () => {};
        },
        close: () => {},
      }),
    };
  }
}
