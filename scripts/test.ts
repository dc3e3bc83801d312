// Runs every check and every test, and ends with the plain line "N passed, N failed". Each check counts as one.
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, mkdtempSync, openSync, readFileSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fetchKubeAssets, usualRelease, type Release } from "../lab/host/fetch-kube-assets.ts";
import { kubePrograms } from "../lab/kubernetes/assets/programs.ts";
import { all } from "../test/e2e/sample.ts";

interface Counts {
  passed: number;
  failed: number;
  failures?: readonly string[];
  /** What each suite took, hooks and all. */
  suites?: readonly { title: string; tookMs: number }[];
}

interface Section {
  readonly title: string;
  run(output: Output): Promise<Counts>;
}

type Output = number | "inherit";

const root = join(import.meta.dirname, "..");
const scratch = mkdtempSync(join(tmpdir(), "firedrill-test-"));

/** conda-forge's oldest release since 1.26, and its newest. */
const releases: readonly Release[] = [{ version: "1.29.4", condaMegabytes: 73 }, usualRelease];

/** Lists run in turn, a list's sections in parallel: one mostly waits, and the others use its CPU time. */
const sections: readonly (readonly Section[])[] = [
  [
    { title: "Unit tests of the lab", run: (output) => mocha("test:lab", output) },
    { title: "Types", run: (output) => check("typecheck", output) },
    { title: "Format", run: (output) => check("lint:format", output) },
    { title: "Lint", run: (output) => check("lint:code", output) },
    { title: "Import directions", run: (output) => check("lint:imports", output) },
  ],
  [{ title: "Unit and contract tests", run: (output) => mocha("test:unit", output) }],
  [
    {
      title: "End-to-end tests",
      // The tests skipped by default load the machine on purpose, or start kernels.
      run: (output) => mocha("test:e2e", output, all ? [] : ["--jobs", "3", ...without("test/e2e")]),
    },
    {
      title: "Drills in simulated time",
      // The seeds come last, as they can use every core that has become free.
      run: async (output) =>
        sum(await mocha("test:simulation", output), await check("simulate", output, all ? "1000" : "100")),
    },
  ],
  // One lab at a time: on two cores, etcd's members miss their heartbeats beside a second one.
  [{ title: "In the lab", run: (output) => mocha("test:in-lab", output, without("test/in-lab")) }],
  [
    {
      title: "In the lab with Kubernetes",
      run: (output) => mocha("test:in-cluster", output, without("test/in-cluster")),
    },
  ],
  ...(all ? releases : []).map((release) => [
    { title: `On Kubernetes ${release.version}`, run: (output: Output) => onRelease(release, output) },
  ]),
  // Run alone, as these tests depend on timely answers.
  ...(all ? [[{ title: "In the lab, alone", run: (output: Output) => mocha("test:alone", output) }]] : []),
];

/**
 * Only for `npm run test:all`, so that `npm test` finishes within a quarter of an hour: long-running labs, and tests of
 * the lab itself. `npm test` samples long tables (`test/e2e/sample.ts`), and covers killed runs and the catalogue in
 * simulated time.
 */
const onlyWithAll: Readonly<Record<string, readonly string[]>> = {
  "test/e2e": [
    "ci-cancel",
    "ci-change-templates",
    "ci-templates",
    "ci-unattended",
    "clock-skew",
    "contributing",
    "credentials",
    "disk-fill",
    "during",
    "etcd-space",
    "faults-by-every-way",
    "forecast",
    "given-up-services",
    "kubernetes-resize",
    "kubernetes-weather",
    "lab-aws-cli",
    "late-aws",
    "margin-runs",
    "network-slow",
    "observers",
    "own-etcd",
    "own-kernel-ways",
    "package",
    "plugins",
    "pressure",
    "process-kill",
    "service-stop",
    "specimen-mesh",
    "specimen-programs",
    "tutorial",
  ],
  "test/in-lab": [
    "approval",
    "bad-weather",
    "disk-full",
    "during",
    "etcd-auth",
    "etcd-lies",
    "init",
    "killed-midway",
    "killed-runs",
    "lab",
    "lab-life",
    "lab-network",
    "machine-ways",
    "margin",
    "open-limits",
    "partition-without-etcd",
    "prometheus",
    "sweep",
  ],
  "test/in-cluster": [
    "audit-trail",
    "cpu-throttle",
    "during",
    "emit",
    "forecast",
    "gameday",
    "gate",
    "init",
    "kubernetes-assets",
    "kubernetes-bad-weather",
    "kubernetes-faults",
    "killed-midway",
    "kubernetes-lab",
    "kubernetes-permissions",
    "kubernetes-watchdog-job",
    "node-ways",
    "observers",
    "resource-limits",
    "restricted-namespaces",
    "schedule",
    "secrets",
    "static-pods",
    "sweep-kubernetes",
  ],
};

function leftOut(folder: string): string[] {
  return all ? [] : onlyWithAll[folder]!.map((name) => `${folder}/${name}.test.ts`);
}

const without = (folder: string): string[] => leftOut(folder).flatMap((file) => ["--ignore", file]);

/** The client's tests and three drills on one release of Kubernetes, which is fetched the first time. */
async function onRelease(release: Release, output: Output): Promise<Counts> {
  const folder = join(root, `test/programs/kubernetes-${release.version}`);
  const isThere = kubePrograms.every((program) => existsSync(join(folder, program)));
  const failures = isThere ? [] : await fetchKubeAssets({ release, folder, say: (line) => console.log(line) });
  if (failures.length > 0) return { passed: 0, failed: 1, failures };
  return mocha("test:kubernetes", output, [], { KUBEBUILDER_ASSETS: folder });
}

/** Runs a program with its output passed on; true when it exits with 0. */
async function runs(
  program: string,
  args: string[],
  output: Output,
  variables: NodeJS.ProcessEnv = {},
): Promise<boolean> {
  const child = spawn(program, args, {
    cwd: root,
    env: { ...process.env, ...variables },
    stdio: ["ignore", output, output],
  });
  const [code] = (await once(child, "close")) as [number | null];
  return code === 0;
}

const sum = (a: Counts, b: Counts): Counts => ({
  passed: a.passed + b.passed,
  failed: a.failed + b.failed,
  failures: [...(a.failures ?? []), ...(b.failures ?? [])],
  suites: [...(a.suites ?? []), ...(b.suites ?? [])],
});

/** An npm script that counts as one test. It needs only CPU time, and takes what the tests leave. */
async function check(script: string, output: Output, ...args: string[]): Promise<Counts> {
  const ok = await runs("nice", ["-n", "19", "npm", "run", "--silent", script, "--", ...args], output);
  return ok ? { passed: 1, failed: 0 } : { passed: 0, failed: 1 };
}

/** A run that leaves no counts, or counts nothing, has failed. */
async function mocha(
  script: string,
  output: Output,
  args: readonly string[] = [],
  variables: NodeJS.ProcessEnv = {},
): Promise<Counts> {
  const countsFile = join(mkdtempSync(join(scratch, "counts-")), "counts.json");
  // No colours in logs: mocha would turn them on in any CI it knows.
  const colour = process.stdout.isTTY ? [] : ["--no-color"];
  const reporter = ["--reporter", "scripts/reporter.ts", "--reporter-option", `counts=${countsFile}`];
  const ok = await runs("npm", ["run", "--silent", script, "--", ...reporter, ...colour, ...args], output, variables);
  const counts = readCounts(countsFile);
  if (!counts) return { passed: 0, failed: 1 };
  const failedOtherwise = counts.failed === 0 && (!ok || counts.passed === 0);
  return failedOtherwise ? { ...counts, failed: 1 } : counts;
}

function readCounts(path: string): Counts | undefined {
  try {
    return JSON.parse(readFileSync(path, "utf8")) as Counts;
  } catch (error) {
    console.error(
      `the test run ended before it could be counted: ${error instanceof Error ? error.message : String(error)}`,
    );
    return undefined;
  }
}

/** This many of the slowest suites are listed at the end. */
const slowestNamed = 12;

const startedAt = performance.now();
const slow: { title: string; tookMs: number }[] = [];
const summary: string[] = [];
const failed: string[] = [];
const total: Counts = { passed: 0, failed: 0 };

async function runSection({ title, run }: Section, output: Output): Promise<void> {
  const headline = `\n── ${title} ${"─".repeat(60 - title.length)}\n`;
  if (output === "inherit") process.stdout.write(headline);
  else writeSync(output, headline);
  const startedAt = performance.now();
  const counts = await run(output);
  total.passed += counts.passed;
  total.failed += counts.failed;
  failed.push(...(counts.failures ?? []));
  slow.push(...(counts.suites ?? []));
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  summary.push(
    `${counts.failed === 0 ? "✔" : "✘"} ${title.padEnd(28)}${`${counts.passed} passed, ${counts.failed} failed`.padEnd(24)}${seconds.padStart(7)} s`,
  );
}

/** The first one's output is shown live, the others' at the end. */
async function runTogether([first, ...others]: readonly Section[]): Promise<void> {
  const files = others.map((_, index) => join(scratch, `output-${index}`));
  await Promise.all([
    runSection(first!, "inherit"),
    ...others.map(async (section, index) => {
      const output = openSync(files[index]!, "w");
      await runSection(section, output);
      closeSync(output);
    }),
  ]);
  for (const file of files) process.stdout.write(readFileSync(file));
}

try {
  for (const section of sections) await runTogether(section);
} finally {
  rmSync(scratch, { recursive: true });
}

if (failed.length > 0) console.log(`\n── Failed ${"─".repeat(54)}\n${failed.join("\n")}`);
const slowest = slow.sort((a, b) => b.tookMs - a.tookMs).slice(0, slowestNamed);
console.log(
  `\n── Slowest ${"─".repeat(53)}\n${slowest.map(({ title, tookMs }) => `${(tookMs / 1000).toFixed(1).padStart(7)} s  ${title}`).join("\n")}`,
);
const left = [...Object.keys(onlyWithAll).flatMap(leftOut), ...(all ? [] : ["test/alone/"])];
if (left.length > 0) console.log(`\n── Only with npm run test:all ${"─".repeat(35)}\n${left.join("\n")}`);
console.log(`\n── Summary ${"─".repeat(53)}\n${summary.join("\n")}\n`);
const minutes = ((performance.now() - startedAt) / 60_000).toFixed(1);
console.log(
  all
    ? `All tests there are, in ${minutes} minutes.`
    : `The same tests every time, in ${minutes} minutes; two cores should need 15 at most.`,
);
console.log(`${total.passed} passed, ${total.failed} failed`);
process.exitCode = total.failed === 0 ? 0 : 1;
