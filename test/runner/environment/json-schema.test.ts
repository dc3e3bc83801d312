import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse } from "yaml";
import { environmentJsonSchema } from "../../../cli/reference/schema.ts";
import { keysOf } from "../../../scenarios/keys.ts";
import { violations } from "../../scenarios/json-schema-validator.ts";

const root = resolve(import.meta.dirname, "../../..");
const schema = JSON.parse(JSON.stringify(environmentJsonSchema())) as Record<string, unknown>;
const problems = (text: string): string[] => violations(schema, parse(text));

describe("the JSON Schema of environment files", () => {
  it("describes every key", () => {
    assert.deepEqual(
      keysOf(environmentJsonSchema()).filter(({ description }) => description.length < 5),
      [],
    );
  });

  const page = readFileSync(join(root, "docs/reference/environments.md"), "utf8");
  const shown = [...page.matchAll(/^```yaml\n(# environments\/.*?)^```/gms)].map(([, text = ""]) => text);
  const files = globSync(["deploy/kubernetes/config/environment.yaml", "test/released/environments/*.yaml"], {
    cwd: root,
  });
  const texts: [name: string, text: string][] = [
    ...shown.map((text): [string, string] => [text.split("\n")[0]!, text]),
    ...files.map((path): [string, string] => [path, readFileSync(join(root, path), "utf8")]),
  ];
  for (const [name, text] of texts) it(`accepts ${name}`, () => assert.deepEqual(problems(text), []));

  it("accepts a reference in place of a secret, however short", () => {
    const text =
      'name: x\nnotify: { webhooks: { hook: { url: "https://example.com", secret: "${env:HOOK}" } }, slack: { day: { url: "https://example.com", token: "${file:t}" } } }\n';
    assert.deepEqual(problems(text), []);
    assert.match(
      problems(text.replace("${env:HOOK}", "too-short"))[0] ?? "accepted",
      /^\/notify\/webhooks\/hook\/secret: anyOf/,
    );
  });

  const refused: [what: string, text: string, where: RegExp][] = [
    [
      "an unknown key",
      'name: x\naws: { region: r, accountId: "123456789012", acount: 1 }\n',
      /^\/aws\/acount is not allowed/,
    ],
    ["an account without quotes", "name: x\naws: { region: r, accountId: 123456789012 }\n", /^\/aws\/accountId: type/],
    ["a missing key", "name: x\nkubernetes: { kubeconfig: k }\n", /^\/kubernetes: required context/],
    [
      "a day that is none",
      'name: x\ntimeZone: UTC\nwindows: [{ days: [monday], from: "09:00", to: "10:00" }]\n',
      /^\/windows\/0\/days\/0: enum/,
    ],
  ];
  for (const [what, text, where] of refused)
    it(`refuses ${what}`, () => assert.match(problems(text)[0] ?? "accepted", where));
});
