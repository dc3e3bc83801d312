import { setTimeout as wait } from "node:timers/promises";
import type { Aws } from "../aws/index.ts";
import { startInformer, type Client } from "../kubernetes/client/index.ts";
import { bank, edge } from "../kubernetes/names.ts";
import { endpointSlices } from "../kubernetes/workloads.ts";
import { awsEndpoint, region } from "../names.ts";
import { allTexts, apiVersions, query } from "../query.ts";
import { messageOf } from "../errors.ts";

/** Even when nothing has changed in the cluster, as somebody may have changed the target group. */
const lookEveryMs = 3_000;
const againMs = 500;

/**
 * Makes the load balancer in front of the specimen, and keeps the ready pods of the gateway registered there, as the
 * AWS Load Balancer Controller does: with calls of the API.
 */
export async function buildEdge(aws: Aws, client: Client, log: (line: string) => void): Promise<void> {
  const TargetGroupArn = await aws.createBalancer(edge.balancer);
  const slices = startInformer(client, endpointSlices, {
    namespace: bank.namespace,
    labelSelector: `kubernetes.io/service-name=${bank.gateway}`,
  });
  const api = {
    endpoint: awsEndpoint,
    service: "elasticloadbalancing",
    version: apiVersions.elasticloadbalancing,
    region,
  };
  const call = async (action: string, addresses: readonly string[]): Promise<void> => {
    if (addresses.length === 0) return;
    await query(api, action, {
      TargetGroupArn,
      ...Object.fromEntries(addresses.map((address, index) => [`Targets.member.${index + 1}.Id`, address])),
    });
  };

  async function register(): Promise<void> {
    const ready = [...slices.store.values()].flatMap(({ endpoints }) =>
      (endpoints ?? []).flatMap(({ conditions, addresses }) => (conditions?.ready ? addresses : [])),
    );
    const told = await query(api, "DescribeTargetHealth", { TargetGroupArn });
    const states = allTexts(told, "State");
    const registered = allTexts(told, "Id").filter((_id, index) => states[index] !== "draining");
    await call(
      "RegisterTargets",
      ready.filter((address) => !registered.includes(address)),
    );
    await call(
      "DeregisterTargets",
      registered.filter((address) => !ready.includes(address)),
    );
  }

  let wake = Promise.withResolvers<void>();
  const changed = (): void => wake.resolve();
  slices.on({ added: changed, changed, deleted: changed });
  const follow = async (): Promise<never> => {
    await slices.synced;
    for (;;) {
      wake = Promise.withResolvers();
      try {
        await register();
        await Promise.race([wake.promise, wait(lookEveryMs)]);
      } catch (error) {
        log(`edge: ${messageOf(error)}`);
        await wait(againMs);
      }
    }
  };
  follow().catch((error: unknown) => log(`edge: ${String(error)}`));
}

export function edgeTrouble(aws: Aws): string | null {
  const found = aws.status().balancers.find(({ name }) => name === edge.balancer.name);
  if (!found) return "the load balancer is gone";
  const healthy = found.targets.filter((state) => state === "healthy").length;
  if (healthy < bank.replicas[bank.gateway])
    return `the load balancer has ${healthy} of ${bank.replicas[bank.gateway]} healthy targets`;
  return found.addresses.length < found.zones
    ? `the load balancer is reachable in ${found.addresses.length} of ${found.zones} zones`
    : null;
}
