import assert from "node:assert/strict";
import { createMask, messageOf, type Mask } from "../../runner/core/index.ts";
import { parseEnvironment } from "../../runner/environment/environment-file.ts";
import { maskSecrets, type Environment } from "../../runner/environment/index.ts";
import { loadKinds } from "../../runner/kinds/index.ts";
import { loadGameday } from "../../scenarios/gameday.ts";
import { loadScenario } from "../../scenarios/load.ts";
import { loadSuite } from "../../scenarios/suite.ts";
import { isSecretName, withoutPasswords } from "../../scenarios/passwords.ts";
import { placesIn } from "../schema-places.ts";

const marked = "marked7788";
/** Longer than the part of a value that a refusal shows. */
const inAddresses = [
  `https://user:${marked}${"x".repeat(60)}@host.example/`,
  `https://host.example/hook?a=b&api_key=${marked}`,
];

const vocabulary = await loadKinds();
const loaders: Readonly<Record<string, (text: string, mask: Mask) => unknown>> = {
  environment: (text, mask) => parseEnvironment(text, "file.yaml", { variables: {}, mask }),
  drill: (text) => loadScenario(text, { file: "file.yaml", vocabulary }),
  suite: (text) => loadSuite(text, "file.yaml"),
  gameday: (text) => loadGameday(text, "file.yaml"),
};

/** A file's refusal as a library caller gets it, and the file as a journal would store it. */
async function written(name: string, file: unknown): Promise<string> {
  const mask = createMask();
  let refusal = "";
  try {
    await loaders[name]!(JSON.stringify(file), mask);
  } catch (error) {
    refusal = messageOf(error);
  }
  return `${refusal}\n${JSON.stringify(mask.data(name === "environment" ? maskSecrets(file as Environment) : file))}`;
}

describe("a marked secret", () => {
  for (const [name, fewest] of Object.entries({ environment: 150, drill: 400, suite: 10, gameday: 25 })) {
    it(`in an address is neither repeated nor recorded, at any key of the schema ${name}`, async () => {
      const places = await placesIn(name);
      assert.ok(places.length >= fewest, `${places.length} keys`);
      const leaks: string[] = [];
      for (const { key, file } of places)
        for (const value of inAddresses)
          if ((await written(name, file(value))).includes(marked))
            leaks.push(`${key}: ${await written(name, file(value))}`);
      assert.deepEqual(leaks, []);
    });
  }

  it("is masked at every environment key that is named like a secret", async () => {
    // Those that are left out say where a secret is or how it is used, and hold none.
    const places = (await placesIn("environment")).filter(
      ({ key }) =>
        isSecretName(key.split(".").at(-1)!) &&
        !/(credentials|token(File|Url|Lifetime|Header)|tokenCommand(\[])?|accessKeyId)$/.test(key),
    );
    assert.ok(places.length >= 9, `${places.length} keys`);
    for (const { key, file } of places) assert.ok(!(await written("environment", file(marked))).includes(marked), key);
  });

  it("is refused in every URL and command of an environment, with advice", async () => {
    const url = `https://user:${marked}@host.example/`;
    assert.match(
      await written("environment", { name: "x", reportUrl: url }),
      /reportUrl contains a user or a password; give only the address/,
    );
    assert.match(
      await written("environment", {
        name: "x",
        traffic: { hosts: ["a"], maxRate: "1/s", maxRequests: 1, urls: [url] },
      }),
      /traffic\.urls\[0\] contains a user or a password/,
    );
    assert.match(
      await written("environment", { name: "x", commands: { a: { run: ["curl", url] } } }),
      /commands\.a\.run\[1\] has a password .* from a variable: \[sh, -c, /,
    );
  });

  for (const [text, masked] of [
    ["postgres://admin@server:hunter22@db/x", "postgres://admin@server:***@db/x"],
    ["https://ops@example.com:hunter22@host/", "https://***@example.com:***@host/"],
    ["https://host/?token=123456:AAHdqTcv: refused", "https://host/?token=***: refused"],
    ["jdbc:postgresql://db/x?password=P@ssw0rd!&ssl=true", "jdbc:postgresql://db/x?password=***&ssl=true"],
  ] as const)
    it(`is masked whole in ${masked}`, () => assert.equal(withoutPasswords(text), masked));

  it("is not found in lookalikes", () => {
    const texts = [
      "http://host:8080/a@b",
      "http://[::1]:80/a@b",
      "docker://nginx:1.27@sha256:ab",
      "ssh://git@host/a",
      "git+ssh://git@host:team/repo@v1",
      "postgres://admin@server:$PASSWORD@db",
      "psql postgres://user:$PASSWORD@db",
      "http://a:2379,http://b:2379 by ada@ops",
      "https://host/?key=color",
    ];
    assert.deepEqual(texts.map(withoutPasswords), texts);
  });
});
