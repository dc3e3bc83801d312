import assert from "node:assert/strict";
import { globSync } from "node:fs";
import { root, textAt } from "../scratch.ts";

/** Calls that write a file, an object of a store or a lock's record, or that send a notification. */
const sinks =
  /(?<!function |async |\w)(?:replaceFile|writeNamedFile|writeFile|writeFileSync|appendFile|appendFileSync|createWriteStream|copyFile|copyFileSync|sendOtlp|saveAnnotation|post|(?:#?objects|#store)\.put|lock\.mayBreak|PutObjectCommand)\(/g;

/** Files that write without `writeRecord()`, how often, and why that keeps every private value where it belongs. */
const others: Readonly<Record<string, readonly [calls: number, why: string]>> = {
  "runner/core/own-files.ts": [2, "the calls that writers use"],
  "runner/journal/journal-file.ts": [2, "the file behind the journal's append()"],
  "runner/campaigns/schedule/state-file.ts": [1, "the file behind the state's append()"],
  "runner/platform/aws/s3-store.ts": [1, "a store's transport"],
  "runner/platform/folder-store.ts": [1, "a store's transport"],
  "runner/platform/store.ts": [1, "a store's transport"],
  "runner/platform/swap-file.ts": [1, "the transport of stores and locks"],
  "runner/recovery/lock/object-store.ts": [4, "a lock's transport"],
  "runner/recovery/lock/take-places.ts": [1, "hands a record that was written to each of the locks"],
  "runner/history/store/run-store.ts": [3, "uploads records that were written, and their summaries"],
  "runner/recovery/started-runs.ts": [2, "uploads a journal, which has to keep its hashes"],
  "runner/recovery/run-copy.ts": [3, "copies of a journal, and where they came from"],
  "runner/journal/read-once.ts": [1, "a cache of what was read from journals"],
  "cli/store/download.ts": [1, "copies of stored records"],
  "cli/evidence/folder.ts": [3, "copies of journals, and hashes"],
  "runner/journal/receipts.ts": [2, "hashes and signatures"],
  "cli/approval/ssh-signature.ts": [1, "a signature, for ssh-keygen"],
  "cli/store/upload.ts": [1, "the sizes of uploaded files"],
  "cli/trust/agreements.ts": [1, "an empty file, named by a hash"],
  "cli/platform/observer-pool.ts": [1, "how this campaign's runs reach its observers"],
  "runner/platform/machines/commands.ts": [1, "a process id, and the ownership tags that the journal has"],
  "scenarios/config-snapshot.ts": [1, "the private copy that an undo needs"],
  "runner/platform/programs/copies.ts": [1, "a private copy of a login, for the programs that a run starts"],
  "runner/recovery/undo-files.ts": [1, "the private copy that an undo needs"],
  "runner/environment/recorded-scripts.ts": [1, "the private copy that an undo needs"],
  "runner/kinds/plugins/faults/code.ts": [1, "the private copy that an undo needs"],
  "runner/kinds/plugins/faults/markers.ts": [1, "the private copy that an undo needs"],
  "cli/trust/branch-packages.ts": [1, "a private copy of a branch's files"],
  "runner/execution/observers/thread.ts": [1, "an observer's own files"],
  "runner/kinds/plugins/main.ts": [1, "a plugin's pipe to firedrill"],
  "runner/platform/credentials/oauth2.ts": [1, "a login, which is meant to send its secret"],
  "cli/init/init.ts": [1, "the user's environment file, which has references in place of secrets"],
  "cli/import/import.ts": [1, "the user's drill, which has parameters in place of what it sends"],
  "cli/schedule/emit/emit.ts": [1, "copies of the user's files, private if they hold private values"],
};

/** The offsets of the calls in this code that are outside the arguments of `writeRecord()`. */
function bypasses(code: string): number[] {
  const spans = [...code.matchAll(/\bwriteRecord\(/g)].map(({ index, 0: call }) => {
    let [end, depth] = [index + call.length, 1];
    for (; depth > 0 && end < code.length; end += 1) depth += { "(": 1, ")": -1 }[code[end]!] ?? 0;
    return [index, end] as const;
  });
  return [...code.matchAll(sinks)].flatMap(({ index }) =>
    spans.some(([start, end]) => start < index && index < end) ? [] : index,
  );
}

describe("what is stored or sent", () => {
  it("goes through writeRecord(), except where a reason is given", () => {
    const found = globSync("{cli,runner,reports,scenarios}/**/*.ts", { cwd: root }).flatMap((file) => {
      const { length } = bypasses(textAt(root, file));
      return length > 0 ? [[file, length] as const] : [];
    });
    assert.deepEqual(
      Object.fromEntries(found),
      Object.fromEntries(Object.entries(others).map(([file, [calls]]) => [file, calls])),
      "pass the record through writeRecord() of runner/core/writer.ts, or saveRecord() in a command",
    );
  });

  it("is found if it is written beside writeRecord()", () => {
    assert.equal(bypasses("writeRecord(text, mask, (safe) => replaceFile(path, safe));").length, 0);
    assert.equal(bypasses("writeRecord(text, mask, (safe) => safe); replaceFile(path, text);").length, 1);
    assert.equal(bypasses("await this.#objects.put(key, body); await post(url, message);").length, 2);
  });
});
