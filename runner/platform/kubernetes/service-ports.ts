/** What the ports of a Service speak, judging by their names and by the readiness probes behind them. */
import type { V1Container, V1Pod, V1PodSpec, V1Probe, V1Service, V1ServicePort } from "@kubernetes/client-node";
import { portNumberOf, probePortOf, targetPortOf } from "../../kubernetes-model/index.ts";
import { isProxyContainer, originalReadinessProbe } from "./mesh.ts";
import { containersOf } from "./objects.ts";

export interface ServicePort {
  readonly port: number;
  readonly name: string | undefined;
  /** The pods' port that it leads to. */
  readonly targetPort: number;
  readonly targetName: string | undefined;
  /** The container behind it, unless that could be any of several. */
  readonly container?: string | undefined;
  /** `tcp` is anything else; undefined if nothing tells. */
  readonly protocol: "http" | "https" | "h2c" | "grpc" | "tcp" | undefined;
  /** For a `tcp` port: how to hear from the server, if its protocol has a harmless way that needs no login. */
  readonly greeting?: Greeting | undefined;
  /** It is for monitoring rather than for clients. */
  readonly isAuxiliary: boolean;
  /** The HTTP or gRPC readiness probe on this very port. */
  readonly readiness?: { readonly path?: string; readonly headers?: Record<string, string>; readonly service?: string };
}

export interface Greeting {
  readonly server: string;
  readonly send?: string;
  readonly expect: string;
}

/** MySQL is left out on purpose: it blocks a host after 100 handshakes that were not completed. */
const greetings: readonly (Greeting & { readonly names: RegExp; readonly port: number })[] = [
  // Unlike PING, it gets the same reply with and without a password.
  { server: "Redis", names: /\b(redis|valkey)\b/, port: 6379, send: "QUIT\r\n", expect: "+OK" },
  // The server speaks first, so Linkerd needs the port in `config.linkerd.io/opaque-ports`.
  { server: "NATS", names: /\bnats\b/, port: 4222, expect: "INFO " },
];

type Protocol = NonNullable<ServicePort["protocol"]>;

const protocolsByName: readonly (readonly [RegExp, Protocol])[] = [
  [/^(https|wss)\b/, "https"],
  [/^(h2c|http2)\b/, "h2c"],
  [/^(http|web|ws|grpc-web)\b/, "http"],
  [/^grpc\b/, "grpc"],
  [/^(tcp|tls|mysql|postgres(ql)?|redis|valkey|mongo(db)?|kafka|amqps?|nats|memcached?|mqtt|smtp|dns)\b/, "tcp"],
];
const protocolsByNumber: readonly (readonly [readonly number[], Protocol])[] = [
  [[80, 8000, 8080], "http"],
  [[443, 8443], "https"],
  [[25, 53, 1433, 1883, 3306, 4222, 5432, 5672, 6379, 9042, 9092, 11211, 27017], "tcp"],
];

export function isAuxiliaryName(name: string): boolean {
  return /\b(metrics|prom(etheus)?|exporter|monitoring|admin|management|healthz?|status|debug|pprof)\b/.test(name);
}

/**
 * A Service's TCP ports, starting with the one that clients most likely use.
 *
 * @param pod one of those behind it, in full
 */
export function servicePortsOf({ spec }: V1Service, pod: V1Pod | undefined): ServicePort[] {
  const containers = [...(pod?.spec?.containers ?? []), ...(pod?.spec?.initContainers ?? [])];
  const declared = containers.flatMap(({ ports = [] }) => ports);
  const applications = containers.filter(({ name }) => !isProxyContainer(name));
  const probes = applications.flatMap((container) => originalReadinessProbe(container, containers) ?? []);
  // A headless Service needs no ports, since clients connect to the pods' own.
  const listed = spec?.ports?.length ? spec.ports : applications.flatMap(portsOfContainer);
  const rank = ({ isAuxiliary, readiness, protocol }: ServicePort): number =>
    (isAuxiliary ? 4 : 0) + (readiness ? 0 : 2) + (protocol === "http" ? 0 : 1);
  return listed
    .filter(({ protocol = "TCP" }) => protocol === "TCP")
    .map((one): ServicePort => {
      const targetPort = targetPortOf(one, declared) ?? one.port;
      const targetName = declared.find(({ containerPort }) => containerPort === targetPort)?.name;
      const probe = probes.find(({ httpGet, grpc }) => portNumberOf((httpGet ?? grpc)?.port, declared) === targetPort);
      return {
        port: one.port,
        name: one.name,
        targetPort,
        targetName,
        container: pod?.spec && containerOn(targetPort, pod.spec)?.name,
        isAuxiliary: isAuxiliaryName(one.name ?? targetName ?? ""),
        ...(probe
          ? fromProbe(probe)
          : { protocol: protocolOf(one, targetPort, targetName), greeting: greetingOf(one, targetPort, targetName) }),
      };
    })
    .sort((a, b) => rank(a) - rank(b));
}

/** The container that listens on a port, unless it could be any of several. */
export function containerOn(port: number, template: V1PodSpec): V1Container | undefined {
  const all = containersOf(template);
  const applications = template.containers.filter(({ name }) => !isProxyContainer(name));
  return (
    all.find(({ ports = [] }) => ports.some(({ containerPort }) => containerPort === port)) ??
    all.find((one) => [one.readinessProbe, one.livenessProbe].some((probe) => probePortOf(probe, one) === port)) ??
    (applications.length === 1 ? applications[0] : undefined)
  );
}

function portsOfContainer({ ports = [] }: V1Container): V1ServicePort[] {
  return ports.map(({ containerPort, ...rest }) => ({ ...rest, port: containerPort }));
}

function fromProbe({ httpGet, grpc }: V1Probe): Pick<ServicePort, "protocol" | "readiness"> {
  if (!httpGet) return { protocol: "grpc", readiness: grpc?.service ? { service: grpc.service } : {} };
  const headers = Object.fromEntries((httpGet.httpHeaders ?? []).map(({ name, value }) => [name.toLowerCase(), value]));
  return {
    protocol: httpGet.scheme === "HTTPS" ? "https" : "http",
    readiness: { path: (httpGet.path ?? "").replace(/^\/?/, "/"), headers },
  };
}

function greetingOf({ appProtocol, name, port }: V1ServicePort, target: number, targetName = ""): Greeting | undefined {
  const words = [appProtocol, name, targetName].join(" ").toLowerCase();
  if (/\b(tls|ssl)\b/.test(words)) return undefined;
  return greetings.find((one) => one.names.test(words)) ?? greetings.find((one) => [target, port].includes(one.port));
}

function protocolOf({ appProtocol, name, port }: V1ServicePort, target: number, targetName = ""): Protocol | undefined {
  const byName = (text = "") => protocolsByName.find(([pattern]) => pattern.test(text))?.[1];
  if (appProtocol) return byName(appProtocol.toLowerCase().replace("kubernetes.io/", "")) ?? "tcp";
  const byNumber = (number: number) => protocolsByNumber.find(([numbers]) => numbers.includes(number))?.[1];
  return byName(name) ?? byName(targetName) ?? byNumber(target) ?? byNumber(port);
}
