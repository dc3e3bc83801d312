// A stand-in for `firedrill` under a scheduler: `plan` prints a plan, `run` writes a journal and exits after a while or
// on SIGINT.
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { sampleEnvironment } from "../../runner/sample-platform.ts";
import { sampleScenario } from "../../runner/sample-scenario.ts";

const [command, drill = "", ...words] = process.argv.slice(2).filter((word) => word !== "--json");
const option = (name: string): string => words[words.indexOf(name) + 1] ?? "";
const seed = Number(option("--seed"));
const target = {
  kind: "instance",
  name: "peer-1",
  id: "i-1",
  zone: "a",
  roles: [],
  group: "peer-1",
  etcdMember: undefined,
};

if (command === "plan") {
  const refusals = process.env["STAND_IN_REFUSES"] === undefined ? [] : ["too many zones"];
  for (const why of refusals) process.stderr.write(`refused: ${why}\n`);
  process.stdout.write(
    JSON.stringify({
      hash: `${seed}-cafe`,
      refusals,
      plan: {
        faults: [
          { id: "f", kind: "instance-terminate", when: "0s", says: "", undo: null, objections: [], targets: [target] },
        ],
      },
    }),
  );
  process.exitCode = refusals.length > 0 ? 3 : 0;
} else {
  // This comes first: a test may send SIGINT as soon as it sees the start.
  process.on("SIGINT", () => setTimeout(() => end(130), 100));
  const out = option("--out");
  // Records what it was started for, however it ends.
  appendFileSync(join(out, "started.log"), `${seed} ${drill} ${option("--plan")}\n`);
  const run = option("--id");
  mkdirSync(join(out, run));
  const journal = join(out, run, "journal.ndjson");
  let seq = 0;
  const write = (type: string, body: object): void =>
    appendFileSync(journal, `${JSON.stringify({ seq: seq++, at: new Date().toISOString(), t: seq, type, ...body })}\n`);
  writeFileSync(journal, "");
  write("run.started", {
    version: 1,
    run,
    firedrill: "0",
    node: "24",
    command: "firedrill run",
    seed,
    scenario: sampleScenario({}),
    source: drill,
    environment: sampleEnvironment(),
  });
  write("fault.intent", {
    fault: "f",
    kind: "instance-isolate",
    says: "cut peer-1 off",
    sum: "",
    targets: [target],
    undo: { group: "x" },
  });
  write("fault.injected", { fault: "f" });
  const end = (code: number): void => {
    write("fault.undone", { fault: "f", verified: true, said: "back" });
    write("run.ended", { outcome: code === 0 ? "finished" : "interrupted", reason: "" });
    process.exit(code);
  };
  setTimeout(() => end(0), Number(process.env["STAND_IN_TAKES_MS"] ?? 400));
}
