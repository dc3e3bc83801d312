import { posix } from "node:path";
import { findCycles, type Edge } from "./import-cycles.ts";
import type { Import } from "./read-imports.ts";
import type { Sentence } from "./read-sentences.ts";

export interface SourceFile {
  path: string;
  imports: Import[];
  sentences: Sentence[];
}

export interface Violation {
  file: string;
  line: number;
  message: string;
}

/** The definitions on which the runner and the reports must agree. */
const SHARED_WITH_REPORTS = [
  "runner/core/advice.ts",
  // What a kind was in an older run.
  "runner/core/recorded-traits.ts",
  // The status in a failure's key.
  "runner/core/call-outcomes.ts",
  // Which cells of a survey pass.
  "runner/core/survey-cells.ts",
  // What counts as slow.
  "runner/core/slowdowns.ts",
  // The format of the ids of fault steps and of workloads.
  "runner/core/fault-step.ts",
  "runner/core/workload-ref.ts",
  // How far `firedrill stop` reaches.
  "runner/environment/lock-places.ts",
];

/** The product's folders: which of our other folders each may import, and why no others. */
const FOLDERS: Record<string, { mayImport: string[]; why: string }> = {
  scenarios: {
    mayImport: [],
    why: "scenarios/ is the drill language and knows nothing of how a drill is run, so that a drill can be checked anywhere",
  },
  runner: {
    mayImport: ["scenarios"],
    why: "data flows scenarios → runner → reports; runner/ must not know the lab, the terminal or a report format, so that a drill runs in staging as it does in the lab",
  },
  reports: {
    mayImport: ["runner"],
    why: "a report is a pure function of a judged run: it knows the types of runner/, how units are written, and nothing else of ours",
  },
  lab: {
    mayImport: [],
    why: "the lab speaks the wire protocols of the real platform and shares no code with the instrument that tests it",
  },
  cli: {
    mayImport: ["scenarios", "runner", "reports", "lab"],
    why: "cli/ ties the product together; tests, benchmarks and scripts are not part of it",
  },
};

/** The rooms of runner/, from the bottom up: each may import those before it, through their doors. */
export const ROOMS = [
  "core",
  "kubernetes-model",
  "environment",
  "platform",
  "journal",
  "kinds",
  "targets",
  "undoing",
  "recovery",
  "planning",
  "forecast",
  "consistency",
  "judging",
  "notifying",
  "faults",
  "probes",
  "execution",
  "history",
  "campaigns",
];

/**
 * The layers of cli/, from the bottom up, with their parts: its folders and top-level files. A part that isn't listed
 * belongs to a command.
 */
export const CLI_LAYERS = {
  basics: ["terminal/", "commands.ts", "options.ts", "git.ts", "inside.ts", "who-runs.ts", "version.js"],
  platform: ["trust/", "platform/"],
  shared: ["drills/", "approval/", "results/", "store/", "live/", "campaign/"],
  commands: [] as string[],
  program: ["main.js", "program.ts", "settle-platform.ts", "library.ts"],
};

/**
 * The one place where each unit is put into words, and what the door of core calls them. Reports import the files: some
 * run in a browser. How a message holds its commands is shared in the same way.
 */
const UNITS = {
  files: ["durations", "counts", "command-lines"].map((name) => `runner/core/${name}.ts`),
  names: [
    "time",
    "roughTime",
    "clockTime",
    "measuredTime",
    "formatDuration",
    "count",
    "percent",
    "listed",
    "listedInProse",
  ],
};

/**
 * Folders that deal in the facts of runs, or only pass their text on. A schedule's own messages are about slots, not
 * about a run.
 */
const WORDLESS = [
  ...["journal", "consistency", "judging", "notifying", "execution", "history"].map((room) => `runner/${room}/`),
  ...["gate", "gameday", "evidence"].map((part) => `runner/campaigns/${part}/`),
  "cli/live/",
  "cli/gameday/",
];

/** Where in runner/, reports/ and cli/ sentences may be made; nowhere else. */
const HAS_SENTENCES = [
  /^reports\/words\//,
  // The reasons that a fault, its undo, a probe or a client gives about the platform.
  /^runner\/(?:faults|undoing|probes|platform|kinds)\//,
  // Before a run: what is wrong with the input, what would be hit, what would break, and whether that is allowed.
  /^runner\/(?:core|environment|planning|forecast)\/|^reports\/forecast\//,
  /^runner\/campaigns\/survey\/planning\//,
  /^cli\/(?:approval|approve|drills|forecast|permissions|plan|platform|trust|validate)\//,
  // The state of the platform.
  /\/(?:hold|health)\.ts$/,
  // Commands that run nothing.
  /^cli\/(?:schedule\/emit|import|init|lab|reference)\//,
  // Help, and what is wrong with a command line or a file.
  /^cli\/(?:[\w-]+|terminal\/.*|.*\/command|watch\/server)\.ts$|\/read-journal\.ts$/,
  // Prompts, and the styles and scripts of pages.
  /^cli\/gameday\/people\.ts$|^reports\/(?:page\/document|page\/phone-style|wall\/script|wall\/style)\.ts$/,
];

/** Errors, the answer to a second Ctrl-C, names, and how schemas, formats and metrics describe themselves. */
const OWN_WORDS =
  /^(?:throw .*|new (?:\w*Error|Refused|Stopped|BadRecord|DeadlineExceeded)|super|interruptSignal|fact|oneOf|family|[\w.]*describe|(?:description|summary|name):)$/;

/** What cli/main.js imports before anything else is loaded: a door would bring its whole room. */
const BEFORE_ALL = new Set(["runner/core/heap.js", "runner/core/own-folder.js"]);

/** `firedrill/plugin`. A probe that is written against it gets no more than a user's plugin would. */
const PUBLIC_CONTRACT = "runner/kinds/plugin.ts";

/** Folders that are not part of the product and may import all of it. */
const FREE = ["test", "bench", "scripts", "examples"];

/** Packages that only one place may import, and why. */
const KEPT: { packages: RegExp; place: string; why: string }[] = [
  {
    packages: /^@opentelemetry\//,
    place: "runner/notifying/telemetry/",
    why: "it is heavy, and loaded only where a run is sent",
  },
  {
    packages: /^(@aws-sdk\/|@smithy\/|@kubernetes\/|(etcd3|undici|socks)$)/,
    place: "runner/platform/",
    why: "a client there hides the SDK's retries, errors and weight from the rest",
  },
  {
    packages: /^(ws|dns-packet|@peculiar\/x509)$/,
    place: "lab/",
    why: "the harness starts without what the lab needs",
  },
];

/** The subpaths in use that their packages publish under `exports`. Any other file may move with the next release. */
const ENTRY_POINTS = [
  "@opentelemetry/otlp-exporter-base/node-http",
  "@platformatic/kafka/apis",
  "@smithy/core/checksum",
  "@smithy/core/config",
  "firedrill/plugin",
  "firedrill/testing",
];

/** The product's files that may load modules in ways that this check can't follow. */
const LOADERS = [
  "cli/commands.ts",
  "runner/environment/module-files.ts",
  "runner/kinds/kinds.ts",
  "runner/kinds/plugins/import-plugin.ts",
  "runner/platform/aws/ec2.ts",
];

/**
 * @param dependencies those of bundled/package.json, which the build bundles into the package
 * @param tools the `devDependencies` of package.json
 */
export function checkImports(files: SourceFile[], dependencies: string[], tools: string[]): Violation[] {
  const violations: Violation[] = [];
  for (const file of files) {
    if (topFolder(file.path) === "runner" && !ROOMS.includes(roomOf(file.path) ?? "")) {
      violations.push({
        file: file.path,
        line: 1,
        message: `runner/ is its rooms and nothing else (${ROOMS.join(", ")}); move it into one`,
      });
      continue;
    }
    violations.push(...straySentences(file));
    const isPlugin =
      roomOf(file.path) === "probes" &&
      file.imports.some(({ specifier }) => resolve(file.path, specifier) === PUBLIC_CONTRACT);
    for (const found of file.imports) {
      const message = isPlugin
        ? judgePlugin(file.path, found)
        : (judgeDepth(found) ?? judge(file.path, found, dependencies, tools));
      if (message !== undefined) violations.push({ file: file.path, line: found.line, message });
    }
  }
  return [...violations, ...fileCycles(files), ...cliCycles(files)];
}

/** Any other sentence says why it is not about a run, in a comment above it. */
function straySentences({ path, sentences }: SourceFile): Violation[] {
  if (!/^(?:runner|reports|cli)\//.test(path) || HAS_SENTENCES.some((place) => place.test(path))) return [];
  return sentences
    .filter(({ calls, quotesError }) => !quotesError && !calls.some((call) => OWN_WORDS.test(call)))
    .filter(({ lineAbove }) => !lineAbove.includes("// Not about a run: "))
    .map(({ text, line }) => ({
      file: path,
      line,
      message: `only reports/words makes sentences about a run; move "${text.slice(0, 60)}" there, or say why it isn't one in the line above: // Not about a run: …`,
    }));
}

function judgePlugin(path: string, { specifier }: Import): string | undefined {
  if (specifier.startsWith("node:") || resolve(path, specifier) === PUBLIC_CONTRACT) return undefined;
  return `a probe that uses ${PUBLIC_CONTRACT} may import only that and Node's modules, not ${specifier}: it proves that the public contract is enough`;
}

/** Undefined for our own files and Node's modules. */
function packageOf(specifier: string): string | undefined {
  return /^(?:@[\w.-]+\/)?\w[\w.-]*(?=\/|$)/.exec(specifier)?.[0];
}

function judgeDepth({ specifier }: Import): string | undefined {
  const isDeep = specifier.includes("/node_modules/") || (packageOf(specifier) ?? specifier) !== specifier;
  if (!isDeep || ENTRY_POINTS.includes(specifier)) return undefined;
  return `"${specifier}" is inside a package; import the package itself, or, if it publishes that entry point, list it in scripts/import-rules.ts`;
}

/** Statements only: tests have `import()` in the source text of their fixtures. */
function judgeTool({ specifier, dynamic }: Import, declared: string[]): string | undefined {
  const name = packageOf(specifier);
  if (dynamic || name === undefined || name === "firedrill" || declared.includes(name)) return undefined;
  return `"${name}" is not declared; add it to the devDependencies in package.json`;
}

function judge(path: string, found: Import, dependencies: string[], tools: string[]): string | undefined {
  const from = topFolder(path);
  if (FREE.includes(from)) return judgeTool(found, [...dependencies, ...tools]);
  const rule = FOLDERS[from];
  if (!rule) return `${from}/ is a folder without a rule; add it to the table in scripts/import-rules.ts`;

  const loader = found.names?.find((name) => ["createRequire", "register", "registerHooks"].includes(name));
  if (found.specifier === "node:module" && loader && !LOADERS.includes(path))
    return `${loader} hides from this check what is loaded; use import`;
  if (roomOf(path) === "kubernetes-model" && !found.specifier.startsWith(".")) return judgePurity(found);
  if (!found.specifier.startsWith(".")) return judgePackage(path, found.specifier, dependencies);

  const target = resolve(path, found.specifier);
  const to = topFolder(target);
  // Reports print commands too, and there is one way to quote them.
  if (from === "reports" && target === "scenarios/shell.ts") return undefined;
  if (to !== from && !rule.mayImport.includes(to)) {
    const allowed =
      rule.mayImport.length === 0 ? "nothing of ours" : rule.mayImport.map((name) => `${name}/`).join(", ");
    return `${from}/ may import ${allowed}, not ${target}: ${rule.why}`;
  }
  if (from === "reports" && [...UNITS.files, ...SHARED_WITH_REPORTS].includes(target)) return undefined;
  const wordless = WORDLESS.find((folder) => path.startsWith(folder));
  const unit =
    wordless && (roomOf(target) === "core" || to === "scenarios")
      ? found.names?.find((name) => UNITS.names.includes(name))
      : undefined;
  if (unit)
    return `${wordless} may not import ${unit}: it yields facts, with codes and figures, and only reports/words makes sentences about a run`;
  if (from === "reports" && to !== from && !found.typeOnly)
    return `reports/ may only "import type" from ${target}: ${rule.why}`;
  if (from === "cli" && to === "cli") return judgeLayers(path, target);
  if (from === "cli" && to === "lab") return judgeLab(target, found);
  return to === "runner" ? (judgeRooms(path, target) ?? judgeClients(path, target, found)) : undefined;
}

/**
 * The folders of runner/platform/ have doors too. Only the list of clients goes past them, to load one on first use.
 */
function judgeClients(path: string, target: string, { dynamic }: Import): string | undefined {
  const folder = /^runner\/platform\/[^/]+\//.exec(target)?.[0];
  if (folder === undefined || path.startsWith(folder) || target === `${folder}index.ts`) return undefined;
  if (dynamic && path === "runner/platform/clients.ts") return undefined;
  return `${target} is inside a folder of clients; import it by ${folder}index.ts, and export it there if others need it`;
}

function judgeLab(target: string, { typeOnly, dynamic }: Import): string | undefined {
  // Needed before anything else is loaded, and they import nothing from the lab.
  if (target === "lab/enter.ts" || target === "lab/programs.ts") return undefined;
  if (target !== "lab/index.ts")
    return `cli/ may import lab/index.ts, not ${target}: the inside of the lab may change without the command line noticing`;
  return typeOnly || dynamic
    ? undefined
    : `cli/ may load the lab only when it is needed, by "await import('…')": the harness starts without its code`;
}

function judgeLayers(path: string, target: string): string | undefined {
  const names = Object.keys(CLI_LAYERS);
  const layerOf = (file: string): string =>
    Object.entries(CLI_LAYERS).find(([, parts]) => parts.includes(cliPartOf(file)))?.[0] ?? "commands";
  const [from, to] = [layerOf(path), layerOf(target)];
  if (names.indexOf(from) >= names.indexOf(to)) return undefined;
  return `cli/${cliPartOf(path)} is in the layer "${from}", and may not import ${target} from the higher layer "${to}": move what both need down`;
}

/** Rooms are entered by their doors, and know only those below them. */
function judgeRooms(path: string, target: string): string | undefined {
  const [from, to] = [roomOf(path), roomOf(target)];
  const door = `runner/${to}/index.ts`;
  if (from === to)
    return target === door ? `a file of ${to}/ imports what it needs, not its own room's door` : undefined;
  if (target !== door && !(path === "cli/main.js" && BEFORE_ALL.has(target)))
    return `${target} is inside a room; import it by ${door}, and export it there if others need it`;
  if (from === undefined || ROOMS.indexOf(from) > ROOMS.indexOf(to!)) return undefined;
  const below = ROOMS.slice(0, ROOMS.indexOf(from));
  return `${from}/ may import ${below.length === 0 ? "no other room" : below.join(", ")}, not ${to}/, which is above it: move what both need down`;
}

function judgePurity({ specifier, typeOnly }: Import): string | undefined {
  if (specifier === "zod" || (specifier === "@kubernetes/client-node" && typeOnly)) return undefined;
  return `kubernetes-model/ may import zod and the types of Kubernetes' objects, not "${specifier}": it is pure, so that it answers the same for a cluster, a snapshot and a manifest`;
}

function judgePackage(path: string, specifier: string, dependencies: string[]): string | undefined {
  if (specifier.startsWith("node:")) return undefined;
  const name = packageOf(specifier) ?? specifier;
  if (!dependencies.includes(name)) {
    return `"${name}" is not among the dependencies in bundled/package.json, which the published package is made of (Node's own modules begin with "node:")`;
  }
  const kept = KEPT.find(({ packages }) => packages.test(specifier) || packages.test(name));
  return kept && !path.startsWith(kept.place) ? `only ${kept.place} may import "${name}": ${kept.why}` : undefined;
}

/** Type imports count: two files that name each other are one idea. */
function fileCycles(files: SourceFile[]): Violation[] {
  // A command's declaration loads the code that does the work, which takes the types of its options from it.
  const edges = ownImports(files).filter(({ to }) => !/^cli\/[^/]+\/command\.ts$/.test(to));
  return findCycles(edges, "files");
}

/** Type imports and `import()` count: loading a folder later doesn't make it independent. */
function cliCycles(files: SourceFile[]): Violation[] {
  const edges = ownImports(files)
    .filter(({ from, to }) => topFolder(from) === "cli" && topFolder(to) === "cli")
    .map((edge) => ({ ...edge, from: `cli/${cliPartOf(edge.from)}`, to: `cli/${cliPartOf(edge.to)}` }))
    .filter(({ from, to }) => from !== to);
  return findCycles(edges, "folders");
}

function ownImports(files: SourceFile[]): Edge[] {
  return files.flatMap(({ path, imports }) =>
    imports
      .filter(({ specifier }) => specifier.startsWith("."))
      .map(({ specifier, line }) => ({ from: path, to: resolve(path, specifier), file: path, line })),
  );
}

function resolve(path: string, specifier: string): string {
  return posix.join(posix.dirname(path), specifier);
}

function topFolder(path: string): string {
  return path.split("/")[0]!;
}

function roomOf(path: string): string | undefined {
  return /^runner\/([^/]+)\//.exec(path)?.[1];
}

/** `run/` or `git.ts` */
function cliPartOf(path: string): string {
  return /^cli\/([^/]+\/?)/.exec(path)![1]!;
}
