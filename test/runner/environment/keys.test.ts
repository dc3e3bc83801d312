import assert from "node:assert/strict";
import { z } from "zod";
import { environmentKeys } from "../../../runner/environment/declared.ts";
import { keys, keyTree, leavesOf, type Key } from "../../../runner/environment/keys.ts";
import { isSecretName } from "../../../scenarios/passwords.ts";

const undeclared = (tree: Key): string[] => leavesOf(tree).flatMap(([name, { is }]) => (is ? [] : [name]));

describe("the keys of the environment file", () => {
  it("each declare what they are", () => {
    assert.deepEqual(
      undeclared(environmentKeys()),
      [],
      "end each with .register(keys, { is: … }): see runner/environment/keys.ts",
    );
  });

  it("are found undeclared in lists, records, unions, transforms and declared sections", () => {
    const section = z.object({ known: z.string().register(keys, { is: "secret" }).optional(), added: z.string() });
    const schema = z.object({
      list: z.array(section).default([]),
      record: z.record(z.string(), section),
      union: z.union([z.boolean(), section]),
      transform: section.transform((one) => one),
      personal: section.optional().register(keys, { personal: true }),
    });
    assert.deepEqual(undeclared(keyTree(schema)), [
      "list.added",
      "record.*.added",
      "union.added",
      "transform.added",
      "personal.added",
    ]);
  });

  it("are not declared plain if their names say otherwise", () => {
    const suspects = leavesOf(environmentKeys()).filter(
      ([name, { is }]) =>
        is === "plain" &&
        (isSecretName(
          name
            .split(".")
            .at(-1)!
            .replace(/^token(Lifetime|Header)$/, ""),
        ) ||
          /\b(url|endpoints?|image|command|ca|cert|key)$/.test(name)),
    );
    // A URL is a target like a probe's, whose secrets are under `credentials`. A command is only a name.
    assert.deepEqual(
      suspects.map(([name]) => name),
      [
        "roleLookups.*.url",
        "roleLookups.*.command",
        "healthChecks.*.url",
        "healthChecks.*.command",
        "survey.entryUrls.*.url",
      ],
    );
  });
});
