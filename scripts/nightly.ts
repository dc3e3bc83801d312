// Prints the jobs of .github/workflows/nightly.yml as JSON, or with --left-out, what they don't test.
import { execFileSync } from "node:child_process";
import { leftOut, shardsLeftOut } from "./test/left-out.ts";
import { programsFor } from "./test/programs.ts";
import { root, shardsNamed } from "./test/shards.ts";

function jobs(): { name: string; command: string }[] {
  const benchmarks = execFileSync(process.execPath, ["bench/main.ts", "--list"], { cwd: root, encoding: "utf8" });
  const setUp = `sh scripts/setup.sh ${programsFor.benchmarks.join(" ")}`;
  return [
    ...shardsNamed("all")
      .filter((name) => !(name in shardsLeftOut))
      .map((name) => ({ name, command: `npm test -- ${name}` })),
    ...benchmarks
      .trim()
      .split("\n")
      .map((name) => ({ name: `bench-${name}`, command: `${setUp} && npm run bench -- ${name}` })),
    { name: "package", command: ".ci/fresh-clone --all" },
    { name: "audit", command: "npm audit --omit=dev" },
  ];
}

if (process.argv.includes("--left-out")) console.log(["## Not tested", ...leftOut].join("\n- "));
else console.log(JSON.stringify(jobs()));
