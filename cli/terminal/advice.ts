// Tells `advice()` what the user typed.
import { existsSync } from "node:fs";
import { dirname } from "node:path";
import { adviseWith, jsonOf, type TypedPlatform } from "../../runner/core/index.ts";
import type { GivenBy } from "../../scenarios/given-by.ts";
import { out as runs, type AnyCommand } from "../options.ts";
import { optionWords, type NamedPlatform } from "./arguments.ts";

interface Options {
  readonly env?: string | readonly string[];
  readonly lab?: string | readonly string[];
  readonly drill?: string;
  readonly set?: readonly string[];
  readonly resume?: string | boolean;
  readonly withoutResponses?: boolean;
  readonly recoveryTimeout?: string;
  readonly allowProtected?: string;
  readonly errorFile?: string;
}

export const ownLabMarker = "FIREDRILL_OWN_LAB";

/** Where each copy of an environment file came from. A campaign's runs, which are given the copy, inherit it. */
const copiesMarker = "FIREDRILL_COPIES";
const copies = () => (jsonOf(process.env[copiesMarker] ?? "") ?? {}) as Partial<Record<string, TypedPlatform>>;

/** Advice names a branch's file as the user did, as its copy is only on this machine. */
export function noteCopy(copy: string, typed: TypedPlatform): void {
  process.env[copiesMarker] = JSON.stringify({ ...copies(), [copy]: typed });
}

/** Undefined for a temporary lab, which is gone by the time that its advice is read. */
export function asTyped({ env, lab }: NamedPlatform): TypedPlatform | undefined {
  if ((env ?? lab) === undefined || process.env[ownLabMarker] !== undefined) return undefined;
  return copies()[env ?? ""] ?? { env, lab };
}

function inputsOf({ options, runsDrills }: AnyCommand, { errorFile }: Options): GivenBy {
  // A run with an error file was started by a campaign, whose user reads its refusals.
  if (errorFile !== undefined || (runsDrills && !options["set"])) return { parameters: "key", approvals: "folder" };
  return { parameters: "option", approvals: options["approval"] ? "option" : "none" };
}

/** Makes all advice repeat this command's options, once its environment file has been found. */
export function adviseFor(given: Options, command: AnyCommand, args: readonly unknown[]): void {
  const { takes = "", options } = command;
  const [env, lab] = [[given.env ?? []].flat(), [given.lab ?? []].flat()];
  const [only, ...others] = [...env, ...lab];
  // A gate may have several, each as `name=file`, and `history` also takes an environment's name.
  const isSingle = others.length === 0 && !(options["env"]?.repeats && only?.includes("="));
  const isName = options["env"]?.value === "<environment>" && env.length > 0 && !existsSync(env[0]!);
  const named = args.flat().filter((word) => typeof word === "string");
  // `approve` has a plan's hash before its drill.
  const drills = takes.includes("drills")
    ? named
    : takes.includes("drill")
      ? named.slice(-1)
      : [given.drill ?? []].flat();
  // A run that is named by its folder, or by a file in it, says where runs are kept.
  const run = typeof given.resume === "string" ? given.resume : /^.(?:run|folder).$/.test(takes) ? named[0] : undefined;
  const folder = run?.replace(/\/(?:report|gate|journal)\.\w+$/, "");
  // For some commands, --out is what they write.
  const outKey = Object.keys(options).find((key) => options[key]!.default === runs.default);
  const out = folder?.slice(0, -1).includes("/")
    ? dirname(folder)
    : (Reflect.get(given, outKey ?? "") as string | undefined);
  const typed = {
    ...(isSingle && !isName && asTyped({ env: env[0], lab: lab[0] })),
    out: out === runs.default ? undefined : out,
    drill: drills.length > 0 ? [...drills, ...optionWords("--set", ...(given.set ?? []))] : undefined,
    withoutResponses: given.withoutResponses,
    recoveryTimeout: given.recoveryTimeout,
    allowProtected: given.allowProtected,
  };
  adviseWith(typed, inputsOf(command, given));
}
