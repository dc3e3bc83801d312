import { readdir } from "node:fs/promises";
import { createRequire } from "node:module";
import { basename, extname } from "node:path";
import type { Scenario } from "../../scenarios/schema.ts";
import type { Needs } from "../platform/index.ts";
import type { Fault } from "./fault.ts";
import type { Probe } from "./probe.ts";

/** Every kind of fault and probe, by name. */
export interface Kinds {
  // Each kind has keys of its own, which the loader has checked against that kind's schema.
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly faults: Readonly<Record<string, Fault<any>>>;
  // oxlint-disable-next-line typescript/no-explicit-any
  readonly probes: Readonly<Record<string, Probe<any>>>;
}

/**
 * The kinds are the files: `faults/instance-terminate.ts` is `kind: instance-terminate`. Each is loaded on first use,
 * since a drill only names a few. No SDK is loaded, because the files get their clients from the world.
 */
export async function loadKinds(): Promise<Kinds> {
  const [faults, probes] = await Promise.all([loadFolder<Fault>("faults"), loadFolder<Probe>("probes")]);
  return { faults, probes };
}

/** The drill with each probe's interval and timeout filled in, so that the journal records what was used. */
export function withDefaults(scenario: Scenario, { probes }: Kinds): Scenario {
  const filled = Object.entries(scenario.probes).map(([name, spec]) => {
    const defaults = probes[spec.kind]?.defaults;
    return [name, { ...(defaults && { every: defaults.everyMs, timeout: defaults.timeoutMs }), ...spec }];
  });
  return { ...scenario, probes: Object.fromEntries(filled) as Scenario["probes"] };
}

/** What these faults and probes need in an inventory. */
export function needsOf(
  specs: { faults?: readonly { kind: string }[]; probes?: Readonly<Record<string, { kind: string }>> },
  kinds: Kinds,
): Needs {
  const used = [
    ...(specs.faults ?? []).map(({ kind }) => kinds.faults[kind]?.needs),
    ...Object.values(specs.probes ?? {}).flatMap((spec) => [
      kinds.probes[spec.kind]?.needs,
      kinds.probes[spec.kind]?.asks?.(spec).needs,
    ]),
  ];
  // A command may hit pods.
  return { kubernetes: used.some((needs) => needs?.some((one) => one === "kubernetes" || one === "commands")) };
}

const require = createRequire(import.meta.url);

async function loadFolder<T>(folder: string): Promise<Record<string, T>> {
  const files = (await readdir(new URL(`../${folder}/`, import.meta.url)))
    .filter((file) => /(?<!\.d)\.[jt]s$/.test(file) && !file.startsWith("index."))
    .sort();
  const kinds: Record<string, T> = {};
  for (const file of files) {
    // require() is synchronous and caches the module.
    const get = (): T => (require(`../${folder}/${file}`) as { default: T }).default;
    Object.defineProperty(kinds, basename(file, extname(file)), { enumerable: true, get });
  }
  return kinds;
}
