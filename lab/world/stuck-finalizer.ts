import { setTimeout as wait } from "node:timers/promises";
import { ignoreError } from "../errors.ts";
import { isNotFound, pods, type Client } from "../kubernetes/client/index.ts";
import type { Pod } from "../kubernetes/objects.ts";
import type { SabotageRegistry } from "../sabotage.ts";

const finalizer = "firedrill.lab/stuck";
const periodMs = 250;

/**
 * `stuck-terminating`: every pod gets a finalizer that nobody removes until the sabotage is switched off.
 *
 * @returns whether the pods match the switch
 */
export function followStuckTerminating(
  sabotage: SabotageRegistry,
  client: Client,
  log: (line: string) => void,
): () => boolean {
  const isOn = (): boolean => sabotage.isOn("stuck-terminating");
  let applied = false;
  let isRunning = false;

  async function apply({ metadata }: Pod, wanted: boolean): Promise<void> {
    // A finalizer can't be added to a pod that is already being deleted.
    if (
      (metadata.finalizers?.includes(finalizer) ?? false) === wanted ||
      (wanted && metadata.deletionTimestamp !== undefined)
    )
      return;
    const metadataPatch = { [wanted ? "finalizers" : "$deleteFromPrimitiveList/finalizers"]: [finalizer] };
    await ignoreError(isNotFound, client.patch(pods, metadata, "strategic", { metadata: metadataPatch }));
  }

  async function run(): Promise<void> {
    for (;;) {
      const wanted = isOn();
      try {
        const results = await Promise.allSettled((await client.list(pods)).items.map((pod) => apply(pod, wanted)));
        for (const result of results) if (result.status === "rejected") throw result.reason;
        applied = wanted;
        if (!wanted && !isOn()) break;
      } catch (error) {
        log(`stuck-terminating: ${String(error)}`);
      }
      await wait(periodMs);
    }
    isRunning = false;
  }

  sabotage.onChange(() => {
    if (isRunning || !isOn()) return;
    isRunning = true;
    run().catch((error: unknown) => log(`stuck-terminating: ${String(error)}`));
  });
  return () => (isOn() ? applied : !isRunning);
}
