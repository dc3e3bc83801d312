// A stand-in for firedrill that needs no platform: the drill's name decides what it plans and how it ends.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { writeErrorFile } from "../../../cli/terminal/error-file.ts";
import { ErrorWithHints, ExpectedError, FailedAfterStart, Refused } from "../../../runner/core/errors.ts";
import { answers, JournalBuilder } from "../../runner/journal-builder.ts";

const [command, drill, ...options] = process.argv.slice(2);
const option = (name: string): string => options[options.indexOf(name) + 1]!;

function fail(error: ExpectedError): never {
  writeErrorFile(option("--error-file"), error);
  process.exit(error.exitCode);
}

// Nothing that it prints may be taken for its result.
process.stderr.write(`refused: ${command} ${drill} ${options.join(" ")}\n`);

if (command === "plan") {
  if (drill === "no-platform") fail(new ExpectedError("the platform could not be read: no answer", 4));
  const refusals = drill === "refused" ? ["zones: 2 would be lost, 1 may be"] : [];
  process.stdout.write(JSON.stringify({ hash: "1-abc", plan: { faults: [] }, refusals, warnings: [] }));
  process.exit(refusals.length > 0 ? 3 : 0);
}

const journal = new JournalBuilder();
let written = 0;
const write = (tail = ""): void => {
  const folder = join(option("--out"), option("--id"));
  mkdirSync(folder, { recursive: true });
  const text =
    journal.entries
      .slice(written)
      .map((entry) => `${JSON.stringify(entry)}\n`)
      .join("") + tail;
  writeFileSync(join(folder, "journal.ndjson"), text, { flag: "a" });
  written = journal.entries.length;
};

if (drill === "interrupted") {
  process.on("SIGINT", () => {
    journal.end(1_000, 2_000, "interrupted", "interrupted by SIGINT");
    write();
    process.exit(130);
  });
  write();
  await sleep(60_000);
} else if (drill === "killed") {
  journal.fault(0, "zone", [], { record: 1 });
  write('{"seq":99,"at":"20');
  process.kill(process.pid, "SIGKILL");
} else if (drill === "refused") {
  const cause = new Refused(["another run holds the lock", "to allow it, run:\nkubectl apply"]);
  fail(new ErrorWithHints(cause, ["what this platform can run: pod-kill"]));
} else if (drill === "loses-journal") {
  fail(new FailedAfterStart("there is no journal"));
} else if (drill === "crashes") {
  process.exit(4);
} else {
  journal.fault(0, "zone").observe("writes", answers(-5_000, 10_000)).end(1_000, 10_000);
  write();
}
