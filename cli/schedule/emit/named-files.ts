/** The files that an environment names by relative paths, for a schedule that runs without the checkout. */
import { isUtf8 } from "node:buffer";
import { existsSync, readFileSync, statSync } from "node:fs";
import { dirname, isAbsolute, join, normalize, relative, resolve } from "node:path";
import { parse } from "yaml";
import {
  eachValue,
  environmentLimitBytes,
  inCluster,
  isUrl,
  keyAt,
  scriptDigests,
} from "../../../runner/environment/index.ts";
import { pathText, type Path } from "../../../scenarios/yaml-tree.ts";
import type { EmittedFile } from "./schedule.ts";

interface NamedFiles {
  /** The scripts of its commands, by their paths from the environment file. */
  readonly scripts: EmittedFile[];
  /** `key: path` for all others. They may be secrets, and emitted files get committed. */
  readonly notCopied: string[];
}

/** Approvals are copied separately, and a lock is made where it is used. */
const needNoCopy = new Set(["requireApproval", "lock"]);

/** @param text the environment as it will be at run time */
export async function filesNamedBy(text: string, file: string): Promise<NamedFiles> {
  const [base, written] = [dirname(resolve(file)), parse(text) as unknown];
  const scripts = new Map<string, EmittedFile>();
  const notCopied = new Set<string>();
  const values: [string, Path][] = [];
  eachValue(written, (value, path) => typeof value === "string" && values.push([value, path]));
  const valueAt = (path: Path): unknown =>
    path.reduce((part, step) => (part as Record<PropertyKey, unknown> | undefined)?.[step], written);

  for (const [value, path] of values.filter(([, [section]]) => !needNoCopy.has(String(section)))) {
    const { is } = keyAt(path).declared;
    if (is !== "command") {
      const named = /^\$\{file:(.*)\}$/.exec(value)?.[1] ?? (is === "path" && isPath(value) ? value : undefined);
      if (named !== undefined && !isAbsolute(named)) notCopied.add(`${pathText(path)}: ${named}`);
      continue;
    }
    const isProgram = path.at(-1) === 0;
    const folder = (valueAt([...path.slice(0, -2), "folder"]) as string | undefined) ?? ".";
    if (!isProgram && isAbsolute(folder)) continue;
    const from = { program: base, args: join(base, folder) };
    const source = resolve(isProgram ? from.program : from.args, value);
    const isScript = (await scriptDigests(isProgram ? [value] : ["", value], from)).some((one) => one !== null);
    const target = normalize(relative(base, source));
    const content = isScript && !target.startsWith("..") ? textOf(source) : undefined;
    if (content !== undefined) scripts.set(target, { path: target, text: content, isExecutable: true });
    else if (isScript || (!isProgram && !isAbsolute(value) && /[./]\w/.test(value) && existsSync(source)))
      notCopied.add(`${pathText(path.slice(0, -1))}: ${value}`);
  }
  return { scripts: [...scripts.values()], notCopied: [...notCopied] };
}

function isPath(value: string): boolean {
  return value !== inCluster && !isUrl(value) && !value.startsWith("${");
}

/** Undefined for a binary, and for what is too large for a ConfigMap. */
function textOf(path: string): string | undefined {
  const bytes = statSync(path).size > environmentLimitBytes / 2 ? undefined : readFileSync(path);
  return bytes && isUtf8(bytes) && !bytes.includes(0) ? bytes.toString() : undefined;
}
