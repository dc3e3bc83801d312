import { createRequire } from "node:module";
import { observersNeed } from "../../scenarios/observers.ts";
import { runsOnce } from "../../scenarios/once.ts";
import type { FaultSpec, Scenario } from "../../scenarios/schema.ts";
import type { Environment } from "../environment/index.ts";
import type { Needs } from "../platform/index.ts";
import { requirementsOf, type Fault } from "./fault.ts";
import { kindFiles } from "./kind-files.ts";
import type { ProbePlugin } from "./plugin.ts";
import { builtInKind } from "./plugins/as-kind.ts";
import type { Probe } from "./probe.ts";

export interface Kinds {
  readonly faults: Readonly<Record<string, Fault>>;
  // Each kind has keys of its own, which the loader has checked against that kind's schema.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly probes: Readonly<Record<string, Probe<any>>>;
}

/**
 * Finds the kinds by the names of their files. Each loads on first use, and none loads an SDK, as clients come
 * from the world.
 *
 * @param environment adds those of its `plugins`. That runs their code, so the user must have named or trusted it
 * @throws ExpectedError when a plugin can't be loaded
 */
export async function loadKinds({ plugins }: Pick<Environment, "plugins"> = {}): Promise<Kinds> {
  const faults = loadFolder("faults", (fault: Fault) => fault);
  const probes = loadFolder("probes", (probe: Probe | ProbePlugin) => ("check" in probe ? builtInKind(probe) : probe));
  if (plugins) (await import("./plugins/load.ts")).loadPlugins(plugins, { faults, probes });
  return { faults, probes };
}

/** Kept outside the probes' settings, which approvals are hashes of. */
const defaulted = new WeakSet<object>();

export function hasDefaultInterval(spec: Scenario["probes"][string]): boolean {
  return spec.every === undefined || defaulted.has(spec);
}

/** Returns an edited copy of a probe, whose interval counts as the default if the original's did. */
export function keepDefaultInterval<T extends object>(original: T, copy: T): T {
  if (defaulted.has(original)) defaulted.add(copy);
  return copy;
}

/** The drill with each probe's interval and timeout filled in, so that the journal records what was used. */
export function withDefaults(scenario: Scenario, { probes }: Kinds): Scenario {
  const filled = Object.entries(scenario.probes).map(([name, spec]) => {
    const defaults = !runsOnce(spec) && probes[spec.kind]?.defaults;
    const whole = { ...(defaults && { every: defaults.everyMs, timeout: defaults.timeoutMs }), ...spec };
    if (hasDefaultInterval(spec)) defaulted.add(whole);
    return [name, whole];
  });
  return { ...scenario, probes: Object.fromEntries(filled) as Scenario["probes"] };
}

/** What these faults and probes need in an inventory. */
export function needsOf(
  specs: {
    faults?: readonly Pick<FaultSpec, "kind" | "select">[];
    probes?: Readonly<Record<string, { kind: string }>>;
  },
  kinds: Kinds,
  /** It may decide what a probe watches, such as the candidates for a role. */
  environment?: Environment,
): Needs {
  const used = [
    ...(specs.faults ?? []).map(({ kind, select }) => requirementsOf(kinds.faults[kind], select).needs),
    ...Object.values(specs.probes ?? {}).flatMap((spec) => [
      kinds.probes[spec.kind]?.needs?.filter((part) => part !== "commands"),
      kinds.probes[spec.kind]?.requirements?.(spec, environment).needs,
    ]),
  ];
  // A fault's command may hit pods.
  const isNamed = used.some((needs) => needs?.some((one) => one === "kubernetes" || one === "commands"));
  return { kubernetes: isNamed || observersNeed(Object.values(specs.probes ?? {})).pods };
}

const require = createRequire(import.meta.url);

function loadFolder<Exported, T>(room: keyof Kinds, asKind: (exported: Exported) => T): Record<string, T> {
  const kinds: Record<string, T> = {};
  for (const { name, path } of kindFiles(room)) {
    let kind: T | undefined;
    const get = (): T => (kind ??= asKind((require(`#own/${path}`) as { default: Exported }).default));
    Object.defineProperty(kinds, name, { enumerable: true, get });
  }
  return kinds;
}
