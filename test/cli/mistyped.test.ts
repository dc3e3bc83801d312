import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { dirname, join } from "node:path";
import { makeProgram } from "../../cli/program.ts";
import { claim, socketOf } from "../../lab/host/registry.ts";
import { processRef } from "../../lab/procfs.ts";
import { recoveryWords } from "../../reports/words/left-runs.ts";
import { realClock } from "../../runner/core/index.ts";
import { environmentSchema } from "../../runner/environment/index.ts";
import { lockStore, takeLock, type Lock } from "../../runner/recovery/index.ts";
import { root } from "../e2e/firedrill.ts";
import { tempFolder } from "../scratch.ts";

const run = "20261123T100000Z-pod-kill-ab12";
const typo = "20261123T100000Z-pod-kil-ab12";
const staging = { name: "staging", etcd: { endpoints: ["http://127.0.0.1:1"], clusterId: "1a" } };

const files = {
  "environments/staging.yaml": JSON.stringify(staging),
  "suites/nightly.yaml":
    "name: nightly\nenvironments: { ireland: { lab: a } }\ndrills: [{ drill: pod-kill, in: ireland, tags: [quick] }]",
  "friday.yaml": "",
  signers: "",
  "known.baseline.json": "",
  "writes.ndjson": "",
  kubeconfig: "contexts: [{ name: staging, context: {} }]",
};

/** What is typed, and the name that is offered. */
const mistakes = [
  [`report ${typo}`, run],
  [`report runs/${typo}`, `runs/${run}`],
  [`report rusn/${run}`, `runs/${run}`],
  [`report ${run} --format markdwon`, "markdown"],
  [`verify ${typo}`, run],
  [`recover ${typo}`, run],
  [`history --compare ${run} ${typo}`, run],
  [`baseline update ${typo}`, run],
  [`gameday report ${typo}`, `runs/${run}`],
  [`gameday run --yes --resume runs/${typo}`, `runs/${run}`],
  [`stop --run ${typo}`, run],
  [`status --break-lock ${typo}`, run],
  ["history --trend pod-kil", "pod-kill"],
  ["verify --signers singers", "signers"],
  ["verify --out rusn", "runs"],
  ["evidence --runs rusn", "runs"],
  ["evidence --since 2020-01-01 --until 2120-01-01 --env lba", "lab"],
  ["lab down --lab practise", "practice"],
  ["doctor --lab practise", "practice"],
  ["stop --lab practise", "practice"],
  ["gate suites/nightly.yaml --lab ireland=practise", "practice"],
  ["lab logs per-3 --lab practice", "peer-3"],
  ["lab exec --machine per-3 --lab practice true", "peer-3"],
  ["lab sabotage api-dwon:10 on --lab practice", "api-down"],
  ["doctor --env environments/stagng.yaml", "environments/staging.yaml"],
  ["doctor --env environment/staging.yml", "environments/staging.yaml"],
  ["doctor --env staging", "environments/staging.yaml"],
  ["trust environments/stagng.yaml", "environments/staging.yaml"],
  ["permissions pod-kil", "pod-kill"],
  ["permissions pod-kill --set namespce=a", "namespace"],
  ["gate suites/nighty.yaml", "suites/nightly.yaml"],
  ["gate suites/nightly.yaml --only quik", "quick"],
  ["gate suites/nightly.yaml --lab irland=practice", "ireland"],
  ["gameday run --yes firday.yaml", "friday.yaml"],
  ["gameday schedule firday.yaml", "friday.yaml"],
  ["import firday.yaml", "friday.yaml"],
  ["baseline show knwon.baseline.json", "known.baseline.json"],
  ["check wirtes.ndjson", "writes.ndjson"],
  ["init --kubeconfig kubeconfg", "kubeconfig"],
  ["init --kubeconfig kubeconfig --context stagng", "staging"],
  ["forecast --kubeconfig kubeconfig --context stagng", "staging"],
  ["explain pod-kil", "pod-kill"],
  ["explain mesh-slow-request", "mesh-slow-requests"],
  ["completion bsh", "bash"],
] as const;

describe("a mistyped name is answered with the nearest one, and nothing else: @linux", () => {
  const [cwd, variables] = [process.cwd(), { ...process.env }];
  const answers: Record<string, object> = {
    "/status": { members: [{ name: "peer-3" }] },
    "/sabotage": [{ name: "api-down" }],
  };
  const lab = createServer(({ url }, response) => {
    const answer = answers[url!.split("?")[0]!];
    response.writeHead(answer ? 200 : 400).end(JSON.stringify(answer ?? { code: "unknown-instance", message: "" }));
  });
  let folder: string;
  let lock: Lock;

  before(async () => {
    process.chdir((folder = tempFolder()));
    process.env.FIREDRILL_RUNTIME_DIR = join(folder, "runtime");
    cpSync(join(root, "test/released/stored/pod-kill"), join("runs", run), { recursive: true });
    for (const [path, text] of Object.entries(files)) {
      mkdirSync(dirname(path), { recursive: true });
      writeFileSync(path, text);
    }
    claim({ name: "practice", timing: "fast", kubernetes: false, process: processRef(process.pid)!, createdAt: "" });
    await once(lab.listen(socketOf("practice")), "listening");
    const environment = environmentSchema.parse({ name: staging.name });
    lock = await takeLock({
      words: recoveryWords,
      environment,
      store: lockStore(environment, { variables: process.env } as never, realClock),
      run,
      folder,
      clock: realClock,
    });
  });
  after(async () => {
    await lock.release();
    lab.close();
    process.chdir(cwd);
    if (variables.FIREDRILL_RUNTIME_DIR === undefined) delete process.env.FIREDRILL_RUNTIME_DIR;
    else process.env.FIREDRILL_RUNTIME_DIR = variables.FIREDRILL_RUNTIME_DIR;
  });

  for (const [typed, meant] of mistakes) {
    it(typed, async () => {
      const answer = new Promise((resolve) =>
        makeProgram((work) => resolve(work.run())).parse(typed.split(" "), { from: "user" }),
      );
      const message = new RegExp(`^[^;\\n]+; did you mean ${meant}\\?$`);
      await assert.rejects(answer, { message, exitCode: 2 });
    });
  }
});
