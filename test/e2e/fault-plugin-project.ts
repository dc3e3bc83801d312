import { existsSync, readdirSync } from "node:fs";
import { basename, join } from "node:path";
import { eventually } from "../eventually.ts";
import { afterTest, put, tempFolder, textAt } from "../scratch.ts";
import { expectEnded, startFiredrill } from "./firedrill.ts";
import { killWatchdogsOf } from "./watchdogs.ts";

export const env = ["--env", "env.yaml"];
export const run = ["run", "drill.yaml", "--yes", ...env];
export const originals = ["on-a", "on-b", "on-c"];

interface Options {
  /** Code for the start of the plugin's functions, and for the end of `inject`. */
  readonly code?: Partial<Record<"targets" | "prepare" | "inject" | "injected" | "isActive" | "undo", string>>;
  /** Members that replace its own. */
  readonly members?: string;
  readonly fault?: string;
  readonly environment?: string;
  readonly plugins?: string;
}

/** Opts in every target of the plugin. */
const allSwitches = "optIn: { labels: { kind: switch } }";

/** A checkout with a plugin that turns switches off. Those are files outside of it, as is the user's state folder. */
export function project(options: Options = {}) {
  const {
    code = {},
    members = "",
    plugins = "off.ts",
    environment = `limits: { external: 2 }\n${allSwitches}`,
  } = options;
  const { fault = "for: 2s, select: { zone: east }" } = options;
  const [cwd, outside] = [tempFolder(), tempFolder()];
  afterTest(() => killWatchdogsOf(cwd));
  for (const name of "abc") put(outside, name, `on-${name}`);
  const plugin = `import { defineFault, z } from "firedrill/plugin";
import fs from "node:fs";
const at = (name) => ${JSON.stringify(outside)} + "/" + name;
const has = (name) => fs.existsSync(at(name));
const read = (name) => fs.readFileSync(at(name), "utf8");
const write = (name, text) => { fs.writeFileSync(at(name + "~"), String(text)); fs.renameSync(at(name + "~"), at(name)); };
const all = [{ name: "a", zone: "east", labels: { chaos: "yes" } }, { name: "b", zone: "east" }, { name: "c", zone: "west" }].map((one) => ({ ...one, labels: { ...one.labels, kind: "switch" } }));
export default defineFault({
  name: "off", noun: "switch", summary: "turns switches off", wording: { participle: "turned off" },
  schema: z.object({ to: z.string().default("off").describe("The position"), password: z.string().optional() }),
  targets() { ${code.targets ?? ""}; return all.filter(({ name }) => has(name)); },
  prepare(settings, { target }) { ${code.prepare ?? ""}; return { was: read(target.name) }; },
  async inject(settings, { target, state, save }) { ${code.inject ?? ""}; write(target.name, settings.to); ${code.injected ?? ""} },
  async isActive(settings, { target, isUndoing }) { const isOff = read(target.name) === settings.to; ${code.isActive ?? ""}; return isOff; },
  async undo(settings, { target, state }) { ${code.undo ?? ""}; write(target.name, state.was); },
  ${members}
});`;
  put(cwd, "off.ts", plugin);
  put(
    cwd,
    "env.yaml",
    `name: ${basename(cwd)}\nplugins: [${plugins}]\ncommands: { ok: { run: ["true"], use: probe } }\n${environment}\n`,
  );
  put(
    cwd,
    "drill.yaml",
    `name: own
title: A fault of our own
why: To see it work.
probes: { ok: { kind: command, run: ok, every: 1s, timeout: 10s } }
baseline: { for: 1s, within: 30s }
faults: [{ id: f, kind: off, ${fault} }]
slos: [{ name: it stays up, probe: ok, longestOutage: 1m }]
recovery: { timeout: ${fault.includes("10m") ? "20m" : "20s"}, stableFor: 1s }
`,
  );
  const variables = { ...process.env, XDG_STATE_HOME: join(outside, "state") };
  const start = (...args: string[]) => {
    const running = startFiredrill(args, { cwd, env: variables });
    afterTest(() => (running.child.kill(), running.ended));
    return running;
  };
  const switches = (): string[] => ["a", "b", "c"].map((name) => textAt(outside, name));
  const runFiles = (): string[] =>
    existsSync(join(cwd, "runs"))
      ? readdirSync(join(cwd, "runs"), { recursive: true, withFileTypes: true }).flatMap((one) =>
          one.isFile() ? join(one.parentPath, one.name) : [],
        )
      : [];
  const journal = (): string =>
    runFiles()
      .filter((path) => path.endsWith("journal.ndjson"))
      .map((path) => textAt(path))
      .join("");
  const until = (what: string, isSo: () => boolean) => eventually(what, isSo, 120_000);
  return {
    cwd,
    outside,
    plugin,
    variables,
    start,
    switches,
    runFiles,
    journal,
    until,
    /** @returns its output, on one line */
    async exits(exitCode: number, ...args: string[]): Promise<string> {
      const { stdout, stderr } = expectEnded(exitCode, args, await start(...args).ended);
      return `${stdout} ${stderr}`.replaceAll(/\s+/g, " ");
    },
    /** Starts a run, and waits until its fault has been seen. */
    async inForce(...args: string[]) {
      const running = start(...run, ...args);
      await until("the effect", () => journal().includes('"fault.effect"'));
      return running;
    },
  };
}
