/** From a Service to its pods, and to their port. */
import type { Labels } from "../../core/index.ts";
import { matchesSelector } from "../selectors.ts";

type Port = number | string | undefined;

interface ContainerPort {
  readonly name?: string | undefined;
  readonly containerPort: number;
}

/** Unlike other selectors, a Service's empty one selects nothing: its endpoints are managed by somebody else. */
export function serviceSelects(
  spec: { readonly selector?: Labels | undefined; readonly type?: string } | undefined,
  labels: Labels,
): boolean {
  const { selector: matchLabels = {}, type } = spec ?? {};
  return type !== "ExternalName" && Object.keys(matchLabels).length > 0 && matchesSelector({ matchLabels }, labels);
}

/** Undefined for a name that none of these ports has. */
export function portNumberOf(port: Port, declared: readonly ContainerPort[]): number | undefined {
  if (typeof port === "string" && /^\d+$/.test(port)) return Number(port);
  return typeof port === "string" ? declared.find(({ name }) => name === port)?.containerPort : port;
}

/** The pods' port that a Service's port leads to. Undefined if they lack its name, and so get none of its traffic. */
export function targetPortOf(
  { port, targetPort }: { readonly port: number; readonly targetPort?: Port },
  declared: readonly ContainerPort[],
): number | undefined {
  return portNumberOf(targetPort || port, declared);
}

type Probe = Partial<Record<"httpGet" | "tcpSocket" | "grpc", { readonly port: Port } | undefined>>;

export function probePortOf(
  probe: Probe | undefined,
  { ports = [] }: { readonly ports?: readonly ContainerPort[] },
): number | undefined {
  return portNumberOf((probe?.httpGet ?? probe?.tcpSocket ?? probe?.grpc)?.port, ports);
}
