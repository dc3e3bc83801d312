import { adviseWith } from "../runner/core/index.ts";
import { out as runs, usualEnvironmentFile, type AnyCommand } from "./options.ts";
import { drillWords } from "./terminal/arguments.ts";

interface Options {
  readonly env?: string | readonly string[];
  readonly envFrom?: string;
  readonly lab?: string;
  readonly out?: string;
  readonly set?: readonly string[];
}

/**
 * Makes all advice repeat this command's options.
 *
 * @param settled the options once the environment file is found, which may be the default one, or a branch's copy
 */
export function adviseFor(typed: Options, settled: Options, { takes }: AnyCommand, [first]: readonly unknown[]): void {
  const files = [typed.env ?? (settled.env === undefined ? [] : usualEnvironmentFile)].flat();
  const isDrill = /^[<[]drill/.test(takes ?? "") && typeof first === "string";
  adviseWith({
    // A gate may have several, each as `name=file`.
    env: files.length === 1 && (typeof typed.env !== "object" || !files[0]!.includes("=")) ? files[0] : undefined,
    envFrom: typed.envFrom === "none" ? undefined : typed.envFrom,
    lab: typeof typed.lab === "string" ? typed.lab : undefined,
    out: typed.out === runs.default ? undefined : typed.out,
    drill: isDrill ? drillWords({ drill: first, set: typed.set ?? [] }, [], undefined) : undefined,
  });
}
