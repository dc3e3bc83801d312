/**
 * A fresh clone of the last commit, with the system's Node and an empty npm cache, until `npm start` has written its
 * report. The drill mostly waits, and takes as long on any host. The rest depends on the host's CPU, disk and registry,
 * so it is compared with npm installing one fixed package.
 */
import "../test/isolation/script.ts";
import { execFileSync } from "node:child_process";
import { globSync, mkdtempSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { printFigures } from "./figures.ts";
import { mean, root, scratch, start } from "./measure.ts";
import { outside } from "../test/isolation/network.ts";

/** It has about 4,800 files and no dependencies, so installing it is always the same work. */
const referencePackage = "date-fns@3.6.0";

const PATH = process.env["PATH"]!.split(delimiter)
  .filter((folder) => !folder.includes("node_modules"))
  .join(delimiter);
const withEmptyCache = () => ({ ...process.env, PATH, npm_config_cache: mkdtempSync(join(scratch, "npm-")) });

async function installReference(): Promise<number> {
  const folder = mkdtempSync(join(scratch, "reference-"));
  const args = ["install", "--prefix", folder, "--ignore-scripts", "--no-audit", "--no-update-notifier"];
  return (await start(...outside("npm", ...args, referencePackage), { cwd: folder, env: withEmptyCache() }).ended)
    .seconds;
}

const cwd = join(scratch, "clone");
execFileSync("git", ["clone", "--quiet", root, cwd], { stdio: "pipe" });
const env = withEmptyCache();
const system = (await start("node", ["--version"], { env }).ended).stdout.trim();
const before = [await installReference(), await installReference()];
// `npm start` begins with this. Only the install may use the network, and the drill stays isolated.
const installed = await start(...outside("sh", "scripts/setup.sh"), { cwd, env }).ended;
const seconds = installed.seconds + (await start("npm", ["start"], { cwd, env }).ended).seconds;
const after = [await installReference(), await installReference()];
const [journal] = globSync(join(cwd, "{*,.*}/*/journal.ndjson"));
const { t } = JSON.parse(readFileSync(journal!, "utf8").trimEnd().split("\n").at(-1)!) as { t: number };
printFigures([
  {
    what: `npm start in a fresh clone, with Node ${system}`,
    measured: seconds,
    unit: "s",
    beside: { what: "the drill alone", measured: t / 1e3 },
  },
  {
    what: "… without the drill",
    measured: seconds - t / 1e3,
    unit: "s",
    maxRatio: 12.5,
    beside: { what: `npm install ${referencePackage}`, measured: mean([...before, ...after]) },
  },
]);
