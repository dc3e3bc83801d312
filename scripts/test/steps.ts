import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { fetchKubeAssets } from "../../lab/host/fetch-kube-assets.ts";
import { kubePrograms } from "../../lab/kubernetes/assets/programs.ts";
import type { Result } from "./reporter.ts";
import type { ScriptStep, Step, TestStep } from "./shard-types.ts";
import { root } from "./shards.ts";

export interface StepOptions {
  readonly output: number | "inherit";
  readonly env: NodeJS.ProcessEnv;
  /** An empty folder. */
  readonly scratch: string;
}

/** For each test in these folders. Others have the timeout in `.mocharc.json`. */
const timeoutSeconds: Readonly<Record<string, number>> = {
  "test/e2e": 180,
  "test/in-lab": 180,
  "test/in-cluster": 180,
  "test/moto": 180,
  "test/simulation": 300,
  "test/alone": 300,
  "test/kubelets": 300,
  "test/keda": 400,
  "test/karpenter": 400,
  "test/cluster-autoscaler": 400,
  "test/cnpg": 600,
  "test/kubeadm": 600,
  "test/hosts": 600,
  "test/kafka": 600,
};

const nice = ["nice", "-n", "19"];

const failure = (text: string): Result => ({ passed: [], failures: [text], fileMs: {} });

export const runStep = (step: Step, options: StepOptions): Promise<Result> =>
  "script" in step ? runScript(step, options) : runTests(step, options);

export async function succeeds(
  [program, ...args]: readonly string[],
  { output, env }: Pick<StepOptions, "output" | "env">,
): Promise<boolean> {
  const child = spawn(program!, args, { cwd: root, env, stdio: ["ignore", output, output] });
  const [code] = (await once(child, "close")) as [number | null];
  return code === 0;
}

async function runScript({ title, script: [name, ...args] }: ScriptStep, options: StepOptions): Promise<Result> {
  const ok = await succeeds([...nice, "npm", "run", "--silent", name, "--", ...args], options);
  return ok ? { passed: [title], failures: [], fileMs: {} } : failure(`${title}: npm run ${name} failed`);
}

async function runTests(step: TestStep, options: StepOptions): Promise<Result> {
  const env = { ...options.env, ...step.env };
  if (step.kubernetes) {
    const folder = join(root, `test/programs/kubernetes-${step.kubernetes.version}`);
    const isThere = kubePrograms.every((program) => existsSync(join(folder, program)));
    const errors = isThere ? [] : await fetchKubeAssets({ release: step.kubernetes, folder, say: console.log });
    if (errors.length > 0) return failure(errors.join("\n"));
    env.KUBEBUILDER_ASSETS = folder;
  }
  const resultFile = join(options.scratch, "result.json");
  const ok = await succeeds(mochaCommand(step, resultFile), { ...options, env });
  if (!existsSync(resultFile)) return failure(`${step.title}: mocha ended before its tests could be counted`);
  const result = JSON.parse(readFileSync(resultFile, "utf8")) as Result;
  if (result.failures.length > 0) return result;
  const missing = (step.only ?? []).filter((part) => !result.passed.some((title) => title.includes(part)));
  if (missing.length > 0) return { ...result, failures: missing.map((part) => `no test is named “${part}”`) };
  // Not with --fail-zero: in parallel, that fails each file whose tests are all left out.
  if (result.passed.length === 0) return failure(`${step.title}: no test ran`);
  return ok ? result : { ...result, failures: [`${step.title}: mocha failed outside of any test`] };
}

function mochaCommand({ files, jobs = 1, only, without = [], lowPriority }: TestStep, resultFile: string): string[] {
  const seconds = Math.max(...files.map((file) => timeoutSeconds[dirname(file)] ?? 0));
  const pattern = only?.map((part) => part.replaceAll(/[$()*+./?[\\\]^{|}]/g, String.raw`\$&`)).join("|");
  return [
    ...(lowPriority ? nice : []),
    join(root, "node_modules/.bin/mocha"),
    "--reporter=scripts/test/reporter.ts",
    `--reporter-option=result=${resultFile}`,
    // No colours in logs: mocha would turn them on in any CI it knows.
    ...(process.stdout.isTTY ? [] : ["--no-color"]),
    ...(seconds > 0 ? [`--timeout=${seconds}s`, "--slow=20s"] : []),
    ...(jobs > 1 ? ["--parallel", `--jobs=${jobs}`] : []),
    `--grep=/^${without.map((tag) => `(?![^]*${tag})`).join("")}[^]*(${pattern ?? ""})/`,
    ...files,
  ];
}
