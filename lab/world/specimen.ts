import { configMaps, isNotFound, type Client } from "../kubernetes/client/index.ts";
import { linkerd, programOf, specimen as services } from "../kubernetes/images.ts";
import { bank } from "../kubernetes/names.ts";
import { deployments } from "../kubernetes/workloads.ts";
import type { SabotageRegistry } from "../sabotage.ts";
import { configKeys } from "../specimen/linkerd/config.ts";
import { dealsWithEvents, proxyConfig } from "../specimen/manifests.ts";
import { noRetryBudget, wrongAnnotation, wrongs } from "../specimen/services/event-settings.ts";
import { messageOf } from "../errors.ts";

export const specimenPrograms = (): string[][] => [linkerd, services].map((image) => [...programOf(image), "--check"]);

export interface SpecimenSabotage {
  /**
   * Resolves when all switches so far are in the cluster, or on timeout; then they follow as soon as the API lets them.
   */
  applied(withinMs: number): Promise<void>;
  /** Resolves when the pods that this sabotage replaces have been replaced, or on timeout. */
  rolledOut(of: string, withinMs: number): Promise<void>;
}

interface Switched {
  readonly data: Readonly<Record<string, string>>;
  readonly replicas: number;
  /** On the pods that deal with events; they are replaced when it changes. */
  readonly wrong: string;
  /** The same on the gateway's pods. */
  readonly gatewayWrong: string;
}

const retryMs = 500;

/**
 * Follows the switches that are objects of the cluster: the ConfigMap of the proxies, the size of the gateway, and the
 * pods that deal with events.
 */
export function followSpecimenSabotage(
  sabotage: SabotageRegistry,
  client: Client,
  log: (line: string) => void,
  hasEvents = false,
): SpecimenSabotage {
  const gateway = { namespace: bank.namespace, name: bank.gateway };
  const wanted = (): Switched => ({
    data: {
      [configKeys.noRetries]: String(sabotage.isOn("mesh-no-retries")),
      [configKeys.crashOnEmptyEndpoints]: String(sabotage.isOn("mesh-crash-on-empty-endpoints")),
      [configKeys.needsDns]: String(sabotage.isOn("mesh-needs-dns")),
      [configKeys.oneLine]: String(sabotage.isOn("mesh-one-line")),
    },
    replicas: sabotage.isOn("gateway-single-replica") ? 1 : bank.replicas[bank.gateway],
    wrong: Object.entries(wrongs)
      .flatMap(([name, wrong]) => (hasEvents && sabotage.isOn(name as keyof typeof wrongs) ? [wrong] : []))
      .join(","),
    gatewayWrong: sabotage.isOn(noRetryBudget) ? noRetryBudget : "",
  });
  // The initial state; a switch may already be on.
  let now: Switched = {
    data: proxyConfig.object.data as Record<string, string>,
    replicas: bank.replicas[bank.gateway],
    wrong: "",
    gatewayWrong: "",
  };
  let work: Promise<void> | undefined;

  async function write(): Promise<void> {
    const next = wanted();
    if (JSON.stringify(next.data) !== JSON.stringify(now.data)) {
      const { metadata } = proxyConfig.object;
      try {
        await client.patch(configMaps, metadata, "merge", { data: next.data });
      } catch (error) {
        if (!isNotFound(error)) throw error;
        await client.create(configMaps, { metadata, data: next.data });
      }
    }
    if (next.replicas !== now.replicas)
      await client.patch(deployments, gateway, "merge", { spec: { replicas: next.replicas } });
    if (next.wrong !== now.wrong) await annotate(dealsWithEvents, next.wrong);
    if (next.gatewayWrong !== now.gatewayWrong) await annotate([bank.gateway], next.gatewayWrong);
    now = next;
  }

  async function annotate(names: readonly string[], wrong: string): Promise<void> {
    const template = { metadata: { annotations: { [wrongAnnotation]: wrong } } };
    for (const name of names)
      await client.patch(deployments, { namespace: bank.namespace, name }, "merge", { spec: { template } });
  }

  async function run(): Promise<void> {
    while (JSON.stringify(wanted()) !== JSON.stringify(now)) {
      try {
        await write();
      } catch (error) {
        log(`sabotage: ${messageOf(error)}`);
        await new Promise((resolve) => setTimeout(resolve, retryMs));
      }
    }
  }

  const begin = (): void => {
    work ??= run().finally(() => (work = undefined));
  };
  sabotage.onChange(begin);
  begin();
  async function rolledOut(of: string, withinMs: number): Promise<void> {
    const names = of === noRetryBudget ? [bank.gateway] : Object.hasOwn(wrongs, of) ? dealsWithEvents : [];
    const untilMs = performance.now() + withinMs;
    const isDone = async (name: string): Promise<boolean> => {
      const { metadata, spec, status = {} } = await client.get(deployments, { namespace: bank.namespace, name });
      return (
        status.observedGeneration === metadata.generation &&
        [status.replicas, status.updatedReplicas, status.availableReplicas].every((count) => count === spec.replicas)
      );
    };
    while (performance.now() < untilMs) {
      try {
        if ((await Promise.all(names.map(isDone))).every(Boolean)) return;
      } catch (error) {
        log(`sabotage: ${messageOf(error)}`);
      }
      await new Promise((resolve) => setTimeout(resolve, retryMs));
    }
  }
  return {
    rolledOut,
    applied: (withinMs) =>
      Promise.race([work, new Promise<void>((resolve) => setTimeout(resolve, withinMs).unref())]).then(() => {}),
  };
}
