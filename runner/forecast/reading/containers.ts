/** What gets a container killed or restarted: its limits and its probes. */
import { amountOf, probePortOf } from "../../kubernetes-model/index.ts";
import type { V1Container, V1Probe } from "../../platform/index.ts";
import type { SeenContainer } from "../declared.ts";
import { digestsOf } from "./digests.ts";

export function containerOf(container: V1Container): SeenContainer {
  const { name, resources: { requests = {}, limits = {} } = {}, livenessProbe, startupProbe } = container;
  const probes = (["readinessProbe", "livenessProbe", "startupProbe"] as const).flatMap((field) =>
    container[field] ? [[field, formsOf(container[field], container)] as const] : [],
  );
  const first = startupProbe ?? livenessProbe;
  const [memory, cpu] = [amountOf(limits["memory"]), amountOf(limits["cpu"])];
  return {
    name,
    memoryRequestBytes: amountOf(requests["memory"]),
    ...(memory > 0 && { memoryLimitBytes: memory }),
    ...(cpu > 0 && { cpuLimitMilli: Math.round(cpu * 1_000) }),
    probes: Object.fromEntries(probes),
    ...(first && { startSeconds: (first.initialDelaySeconds ?? 0) + secondsToFail(first) }),
    ...(livenessProbe && { hangSeconds: secondsToFail(livenessProbe) }),
  };
}

function secondsToFail({ failureThreshold, periodSeconds, timeoutSeconds }: V1Probe): number {
  return ((failureThreshold || 3) - 1) * (periodSeconds || 10) + (timeoutSeconds || 1);
}

function formsOf(probe: V1Probe, container: V1Container): string[] {
  const number = probePortOf(probe, container);
  const name = container.ports?.find(({ containerPort }) => containerPort === number)?.name;
  const { httpGet, grpc, exec } = probe;
  return [number, ...(name ? [name] : [])].map(
    (port) =>
      digestsOf("", {
        probe: { port, exec, httpGet: httpGet && { ...httpGet, port }, grpc: grpc && { ...grpc, port } },
      })["probe"]!,
  );
}
