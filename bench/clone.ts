/**
 * A fresh clone of the last commit, with the system's Node and an empty npm cache, until `npm start` has written its
 * report. The drill itself is the bare minimum.
 */
import { execFileSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import { printFigures } from "./figures.ts";
import { root, scratch, start } from "./measure.ts";

const cwd = join(scratch, "clone");
execFileSync("git", ["clone", "--quiet", root, cwd], { stdio: "pipe" });
const PATH = process.env["PATH"]!.split(delimiter)
  .filter((folder) => !folder.includes("node_modules"))
  .join(delimiter);
const env = { ...process.env, PATH, npm_config_cache: join(scratch, "npm") };
const system = (await start("node", ["--version"], { env }).ended).stdout.trim();
const { seconds } = await start("npm", ["start"], { cwd, env }).ended;
const [journal] = globSync(join(cwd, "{*,.*}/*/journal.ndjson"));
const { t } = JSON.parse(readFileSync(journal!, "utf8").trimEnd().split("\n").at(-1)!) as { t: number };
printFigures([
  {
    what: `npm start in a fresh clone, with Node ${system}`,
    measured: seconds,
    unit: "s",
    maxRatio: 3.5,
    beside: { what: "the drill alone", measured: t / 1e3 },
  },
]);
