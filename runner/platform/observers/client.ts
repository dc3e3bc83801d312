import { execFile } from "node:child_process";
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { gzipSync } from "node:zlib";
import { ExpectedError, messageOf, type Clock, type ObserverGroup } from "../../core/index.ts";
import type { ObserversSettings } from "../../environment/index.ts";
import { resources, type KubernetesClient } from "../kubernetes/index.ts";
import type { MachineRef, MachinesClient } from "../machines/index.ts";
import { checkAdmission, mayHave, mayHaveQuota, mayList, type Admission, type Placement } from "./admission.ts";
import type { Destination } from "./policies.ts";
import { removeFromMachine, startOnMachine } from "./machines.ts";
import { createJob, leftPods, linesTo, removePods } from "./pods.ts";
import { connectPool, type PoolClient } from "./pool.ts";
import { programFile, type Delivery, type LeftObservers, type ObserverLine, type ObserverPool } from "./way.ts";

export interface ObserversClient {
  /**
   * Whether an observer there could ask a Service. Creates nothing.
   *
   * @throws Refused if the namespace wouldn't admit one
   */
  preflight(placement: Placement, to: Destination, client?: KubernetesClient): Promise<Admission>;
  /** Whether a quota may limit the number of observers there. */
  mayHaveQuota(namespace: string): Promise<boolean>;
  /** Whether a NetworkPolicy may apply to pods there. */
  mayHavePolicy(namespace: string): Promise<boolean>;
  /**
   * Delivers the program and the files, and waits until each observer of the group runs.
   *
   * @throws ExpectedError with the platform's reason and a remedy
   */
  start(group: Exclude<ObserverGroup, { in: "here" }>, delivery: Delivery): Promise<readonly ObserverLine[]>;
  /** Ends a run's or a campaign's observers, and removes their files. Does nothing where there are none. */
  remove(run: string, where: { readonly pods: boolean; readonly machines: readonly MachineRef[] }): Promise<void>;
  left(): Promise<LeftObservers[]>;
  /** In a campaign: `start` borrows its pods, and `release` hands them back. */
  readonly pool?: Pick<PoolClient, "shared" | "reserve" | "release"> | undefined;
}

interface Links {
  readonly clock: Clock;
  /** If the settings name none. */
  readonly namespace: string;
  /** Then those that ask a Service may also run in these. */
  readonly namespaces?: readonly string[] | undefined;
  readonly pool?: ObserverPool | undefined;
  kubernetes(): Promise<KubernetesClient>;
  machines(): Promise<MachinesClient>;
}

export function connectObservers(settings: ObserversSettings, links: Links): ObserversClient {
  const { namespace = links.namespace, node = "node" } = settings;
  const cluster = async (where = namespace) => ({
    client: await links.kubernetes(),
    clock: links.clock,
    namespace: where,
  });
  const everywhere = async () => {
    const found = [await cluster()];
    for (const other of settings.namespace === undefined ? (links.namespaces ?? []) : [])
      if (other !== namespace && (await mayList(found[0]!.client, resources.jobs, other)))
        found.push(await cluster(other));
    return found;
  };
  let bundled: Promise<string> | undefined;
  const program = () => (bundled ??= readProgram().then(selfExtracting));
  const pool = links.pool && connectPool(links.pool, settings, { cluster, program });
  return {
    pool,
    preflight: async (placement, to, client) =>
      checkAdmission(
        placement,
        to,
        settings,
        client ?? (await links.kubernetes()),
        await pool?.pods(placement.namespace),
      ),
    mayHaveQuota: async (namespace) => mayHaveQuota(await links.kubernetes(), namespace),
    mayHavePolicy: async (namespace) => mayHave(await links.kubernetes(), resources.networkpolicies, namespace),
    async start(group, given) {
      if (pool && group.in === "pods") return pool.start(group, given);
      const delivery = { ...given, files: { ...given.files, [programFile]: await program() } };
      if (group.in === "machine") return [await startOnMachine(group, delivery, node, await links.machines())];
      const there = await cluster(group.namespace);
      return linesTo(await createJob(group, delivery, settings, there), group, given.signal, settings, there);
    },
    async remove(run, { pods, machines }) {
      const removals = await Promise.allSettled([
        ...(pods ? [everywhere().then((all) => Promise.all(all.map((there) => removePods(run, there))))] : []),
        ...machines.map(async (machine) => removeFromMachine(machine, run, await links.machines())),
      ]);
      const failures = removals.flatMap((one) => (one.status === "rejected" ? [messageOf(one.reason)] : []));
      if (failures.length > 0) throw new Error(failures.join("; "));
    },
    left: async () => (await Promise.all((await everywhere()).map(leftPods))).flat(),
  };
}

/** Uncompressed, the program exceeds the 1 MiB that a Secret holds. */
export function selfExtracting(packed: Buffer): string {
  const source = `require("node:zlib").gunzipSync(Buffer.from("${packed.toString("base64")}", "base64")).toString()`;
  return `new Function("exports", "require", "module", "__filename", "__dirname", ${source})(exports, require, module, __filename, __dirname);`;
}

/** Gzipped. Prebuilt in the package; a checkout bundles it from source. */
async function readProgram(): Promise<Buffer> {
  const packed = fileURLToPath(import.meta.resolve(`#own/${programFile}.gz`));
  if (existsSync(packed)) return readFile(packed);
  const bundler = fileURLToPath(import.meta.resolve("#own/scripts/observer.ts"));
  try {
    return gzipSync((await promisify(execFile)(process.execPath, [bundler], { maxBuffer: 2 ** 23 })).stdout);
  } catch (error) {
    throw new ExpectedError(`a checkout needs esbuild to bundle the observer; run npm ci`, undefined, {
      cause: error,
    });
  }
}
