import { isDeepStrictEqual } from "node:util";
import type { HttpClient } from "../../../../runner/platform/http/client.ts";
import type { HeaderRule, WafClient, WebAcl } from "../../../../runner/platform/aws/waf.ts";

/** An in-memory firewall: one web ACL in front of every endpoint. */
export class FakeWaf {
  readonly acls: readonly WebAcl[] = [
    { name: "shop", id: "acl-1" },
    { name: "edge", id: "acl-2" },
  ];
  /** By web ACL, including other people's. */
  readonly rules = new Map<string, HeaderRule[]>(
    this.acls.map(({ id }) => [id, [{ name: "theirs", header: "x-bad", value: "yes", tags: {} }]]),
  );
  readonly #change: (what: string, effect: () => void) => Promise<void>;
  readonly #told: () => ReadonlyMap<string, readonly HeaderRule[]>;

  /** @param told its rules as a caller sees them now */
  constructor(
    change: (what: string, effect: () => void) => Promise<void>,
    told: () => ReadonlyMap<string, readonly HeaderRule[]>,
  ) {
    this.#change = change;
    this.#told = told;
  }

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
        // A caller with a stale view can change nothing.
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

  /** Requests that aren't blocked get 200. */
  http(): Pick<HttpClient, "sender"> {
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
