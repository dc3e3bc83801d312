import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { root, textAt } from "../scratch.ts";

/** The commands that work on a platform or on a folder of runs. */
const name =
  "(?:approve|baseline|doctor|during|gameday|gate|history|margin|permissions|plan|recover|report|run|status|stop|survey)";
const ways = [
  // With a value or a placeholder.
  String.raw`firedrill ${name}(?: [\w-]+)?(?: --[\w-]+)* (?:\$\{|<)`,
  // As the remedy at the end of a sentence.
  String.raw`: firedrill ${name}(?: --?[\w-]+| \w+)?["\x60;]`,
  String.raw`"firedrill",\s+"(?:${name}|list)"`,
];

/** Where a command is written out, and why it needs none of the user's options. */
const exceptions: readonly (readonly [files: RegExp, line: RegExp, why: string])[] = [
  [
    /^(?:cli|reports)\//,
    /firedrill (?:recover|report) \$\{[\w.(]*(?:folder|run\)\} --out)/,
    "a run knows its platform",
  ],
  [/^reports\/words\/(?:marks|stop)\.ts/, /firedrill recover/, "it is for another environment or machine"],
  [
    /^cli\/(?:commands\.ts|reference\/|init\/|schedule\/emit\/|\w+\/command\.ts)/,
    /./,
    "help, or it names its own file",
  ],
  [/^cli\/(?:during|gameday|margin|run|survey)\//, /"firedrill",/, "it repeats the command line, as recorded"],
  [/^cli\/(?:approval|platform\/granting|recover\/)/, /"firedrill",/, "the caller chooses drill and file"],
  [/^cli\/plan\/plan\.ts/, /"firedrill",/, "it has no platform"],
  [/^cli\/approve\//, /\$\{what\} <drill>/, "it shows the order of the arguments"],
  [/^runner\/faults\/aws\/ecs-task-stop\//, /firedrill run/, "a reason for AWS, not a command"],
  [/^(?:cli\/schedule|runner\/campaigns\/gameday)\//, /: firedrill gameday \w+`/, "it names the other subcommand"],
  [/^reports\/words\/coverage\.ts/, /<run>/, "a page's legend"],
];

describe("a command that firedrill tells someone to run", () => {
  it("comes from advice(), which adds their options", () => {
    const written = new RegExp(`^(?!\\s*(?://|/?\\*)).*(?:${ways.join("|")}).*`, "gm");
    const found = globSync("{cli,runner,reports}/**/*.ts", { cwd: root }).flatMap((file) =>
      (textAt(root, file).match(written) ?? [])
        .filter((line) => !exceptions.some(([files, allowed]) => files.test(file) && allowed.test(line)))
        .map((line) => `${file}: ${line.trim()}`),
    );
    assert.deepEqual(found, []);
  });
});
