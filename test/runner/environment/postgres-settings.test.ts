import assert from "node:assert/strict";
import { createMask } from "../../../runner/core/index.ts";
import { parseEnvironment } from "../../../runner/environment/index.ts";
import { unverifiedLinks } from "../../../runner/platform/index.ts";

async function parse(main: object) {
  const mask = createMask();
  const text = JSON.stringify({ name: "bank", postgres: { main } });
  return { mask, environment: await parseEnvironment(text, "env.yaml", { mask, variables: { PW: "canary@word" } }) };
}

describe("the postgres section of an environment file", () => {
  for (const written of ["canary%40word", "canary@word", "${env:PW}"]) {
    it(`takes the password ${written} out of a URL, and masks it`, async () => {
      const { environment, mask } = await parse({ url: `postgres://kim:${written}@a:1,[::1]/db` });
      assert.deepEqual(environment.postgres, {
        main: { url: "postgres://a:1,[::1]/db", username: "kim", password: "canary@word" },
      });
      assert.doesNotMatch(mask.text("canary@word"), /canary/);
    });
  }

  const mistakes: [object, RegExp][] = [
    [{ url: "postgres://kim@a/db?sslmode=require&password=canary-word" }, /in place of sslmode, add the key tls/],
    [{ url: "host=a password=canary-word" }, /give hosts and a database/],
    [{ url: "postgres://kim:canary-word@a:99999/db" }, /give hosts and a database/],
    [{ url: "postgres://a/db" }, /username/],
    [{ url: "postgres://kim:canary-word@a/db", password: "another-word" }, /also in the URL/],
    [{ url: "postgres://kim:postgres@a/db" }, /contains one of this file's secrets|own words/],
    [{ url: "postgres://kim@a/db", tls: { cert: "cert.pem" } }, /both cert and key/],
  ];
  for (const [settings, expected] of mistakes) {
    it(`explains what is wrong with ${JSON.stringify(settings)}, without the password`, () =>
      assert.rejects(parse(settings), ({ message }: Error) => {
        assert.match(message, expected);
        assert.doesNotMatch(message, /canary/);
        return true;
      }));
  }

  it("counts each remote host as unverified, only with tls: false", async () => {
    const linksOf = async (settings: object) => {
      const { environment } = await parse({ url: "postgres://kim@localhost:1,db.example.com:2/db", ...settings });
      return (await unverifiedLinks({ environment, kubernetes: () => assert.fail() }, {})).map(({ says }) => says);
    };
    assert.deepEqual(await linksOf({ tls: false }), ["postgres.main.url is db.example.com:2, without TLS"]);
    assert.deepEqual(await linksOf({}), []);
    assert.deepEqual(await linksOf({ tls: {} }), []);
  });
});
