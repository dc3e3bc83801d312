import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { root, textAt } from "../scratch.ts";

const makes =
  /(?<!async )\b(mkdir|mkdirSync|writeFile|writeFileSync|createWriteStream|appendFileSync|appendFile|openSync|open)\((?!.*"r")[^)]/;
/** Calls that create no files, or none for a run. */
const others: readonly (readonly [file: RegExp, line: RegExp, why: string])[] = [
  [/^cli\/schedule\/emit\/emit\.ts$/, /mkdir|writeFile/, "manifests to be committed and applied"],
  [/^cli\/import\/import\.ts$/, /mkdir|writeFile/, "drills to be committed"],
  [/^cli\/approve\/approve\.ts$/, /mkdir|writeFile/, "an approval is for others"],
  [/^cli\/terminal\/step-summary\.ts$/, /appendFile(Sync)?\(summary/, "a file of the CI system"],
  [/./, /\bopen\((name\)|.*constants\.O_RDONLY)/, "files that are read"],
  [/^runner\/core\/own-files\.ts$/, /openSync\(|writeFileSync\(file,/, "private unless its caller says otherwise"],
  [/./, /\b(file|this\.#file)\.appendFile\(/, "a file that is open"],
  [/^runner\/kinds\/plugins\/main\.ts$/, /writeFileSync\(replyFd,/, "a pipe"],
];

const found = globSync("{cli,runner}/**/*.ts", { cwd: root }).flatMap((file) => {
  const text = textAt(root, file);
  if (!/from "node:fs(\/promises)?"/.test(text)) return [];
  // A call whose options begin on its first line continues on the next.
  return text.split("\n").flatMap((first, index, all) => {
    const line = /, \{$/.test(first) ? first + all[index + 1] : first;
    return makes.test(first) ? [{ file, line, at: `${file}:${index + 1} ${first.trim()}` }] : [];
  });
});

describe("what a run writes", () => {
  it("gets a private mode wherever a file or folder is created", () => {
    assert.ok(found.length > 20, "what makes files is found");
    const open = found.filter(
      ({ file, line }) =>
        !/private(File|Folder|Script)/.test(line) &&
        !others.some(([where, what]) => where.test(file) && what.test(line)),
    );
    assert.deepEqual(
      open.map(({ at }) => at),
      [],
    );
  });

  it("never follows a link: a file is new, appended to, or written by replaceFile or writeNamedFile", () => {
    const inOwnFolder =
      /^(runner\/(core\/own-files|journal\/receipts|platform\/machines\/commands)|cli\/(recover\/watchdog|evidence\/folder|approval\/ssh-signature))\.ts$/;
    const isSafe = /mkdir|"wx"|appendHere|O_RDONLY|open\(name\)|file\.appendFile\(|\(summary|\(replyFd/;
    assert.deepEqual(
      found.filter(({ file, line }) => !inOwnFolder.test(file) && !isSafe.test(line)).map(({ at }) => at),
      [],
    );
  });
});
