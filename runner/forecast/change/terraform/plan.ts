/** The output of `tofu show -json`. It is checked as it is read, as a schema would copy tens of megabytes. */
import { exitCodes, ExpectedError } from "../../../core/index.ts";
import type { Edit, Unknown } from "../overlay.ts";

export type Fields = Readonly<Record<string, unknown>>;

const none: Fields = {};

export const isObject = (value: unknown): value is Fields => typeof value === "object" && value !== null;
export const fieldsOf = (value: unknown): Fields => (isObject(value) ? value : none);
export const listOf = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
export const textOf = (value: unknown): string => (typeof value === "string" ? value : "");
export const textsOf = (value: unknown): string[] => listOf(value).map(textOf);

/** The value at a path such as `scaling_config.0.min_size`. */
export function at(value: unknown, path: string): unknown {
  if (!path.includes(".")) return fieldsOf(value)[path];
  return path.split(".").reduce((inner, key) => fieldsOf(inner)[key], value);
}

/** One instance of a managed resource. Its address and values may hold sensitive text. */
export interface Resource {
  readonly address: string;
  /** `module.etcd["a"]`; empty in the root module. */
  readonly module: string;
  readonly type: string;
  readonly name: string;
  /** Its index or key, under `count` or `for_each`. */
  readonly key: unknown;
  /** Undefined if the plan has actions that are not known here. */
  readonly action: Edit["action"] | "none" | undefined;
  readonly createsFirst: boolean;
  /** The attributes that force its replacement. */
  readonly forcedBy: readonly string[];
  /** It is left over from a replacement that failed, and shares its address with its successor. */
  readonly isDeposed: boolean;
  readonly before: Fields;
  readonly after: Fields;
  /** These two mirror `after`, with `true` wherever they apply. */
  readonly unknown: unknown;
  readonly sensitive: unknown;
}

/** Moving, importing and forgetting only change the state file. */
const actions = new Map<string, Resource["action"]>([
  ["no-op", "none"],
  ["forget", "none"],
  ["create", "create"],
  ["create,forget", "create"],
  ["forget,create", "create"],
  ["update", "update"],
  ["delete", "delete"],
  ["delete,create", "replace"],
  ["create,delete", "replace"],
]);

function refuse(problem: string): never {
  throw new ExpectedError(
    `${problem}; make a new one with: tofu plan -out plan.out && tofu show -json plan.out`,
    exitCodes.badInput,
  );
}

/** @throws ExpectedError if the plan has failed or is malformed; the message quotes nothing from it */
export function resourcesOf({ format_version, errored, resource_changes: changes = [] }: Fields): Resource[] {
  if (!/^[01]\./.test(textOf(format_version))) refuse("the plan's format_version is neither 0.x nor 1.x");
  if (errored === true) refuse("planning failed, so the plan does not show the whole change");
  if (!Array.isArray(changes)) refuse("the plan's resource_changes is not a list");
  const resources: Resource[] = [];
  for (const [index, entry] of changes.entries()) {
    const { address, module_address, mode, type, name, index: key, deposed, change } = fieldsOf(entry);
    if (mode === "data" || mode === "ephemeral") continue;
    const { actions: steps, before, after, after_unknown, after_sensitive, replace_paths } = fieldsOf(change);
    if (typeof address !== "string" || typeof type !== "string" || !Array.isArray(steps))
      refuse(`the plan's resource_changes[${index}] lacks an address, a type or actions`);
    const action = actions.get(textsOf(steps).join());
    if ((action === "update" || action === "replace") && !(isObject(before) && isObject(after)))
      refuse(`the plan's resource_changes[${index}] lacks its values before or after`);
    resources.push({
      address,
      module: textOf(module_address),
      type: type.replace(/^aws_alb/, "aws_lb"),
      name: textOf(name),
      key,
      action,
      createsFirst: steps[0] === "create",
      forcedBy: [...new Set(listOf(replace_paths).flatMap((path) => textOf(listOf(path)[0]) || []))],
      isDeposed: deposed !== undefined,
      before: fieldsOf(before),
      after: fieldsOf(after),
      unknown: after_unknown,
      sensitive: after_sensitive,
    });
  }
  return resources;
}

/** The resources and data sources that the plan starts from, in all modules. */
export function priorStateOf(plan: Fields): Fields[] {
  const within = (module: unknown): Fields[] =>
    listOf(fieldsOf(module).resources)
      .map(fieldsOf)
      .concat(listOf(fieldsOf(module).child_modules).flatMap(within));
  return within(at(plan, "prior_state.values.root_module"));
}

/** Ends the work on one resource, which is then listed as unknown. */
export class Undecided extends Error {
  readonly reason: Unknown["reason"];
  readonly attributes: readonly string[];
  readonly detail?: string;

  static because(detail: string, ...paths: string[]): Undecided {
    return Object.assign(new Undecided("undetermined", ...paths), { detail });
  }

  constructor(reason: Unknown["reason"], ...paths: string[]) {
    super(reason);
    this.reason = reason;
    this.attributes = paths.map((path) => path.replaceAll(".0", ""));
  }
}
