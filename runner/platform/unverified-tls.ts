import { addressesIn, type Environment } from "../environment/index.ts";
import { configuredEndpoints } from "./aws/index.ts";
import { isLoopback } from "./network.ts";
import type { Variables } from "./proxy.ts";
import type { World } from "./world.ts";

/** A connection whose peer is not verified. */
export interface UnverifiedLink {
  /** The cause, as a sentence without a full stop: `aws.endpoint is http://aws.example.com`. */
  readonly says: string;
  readonly fix: string;
}

interface Address {
  /** The key or the variable that names it. */
  readonly by: string;
  readonly text: string;
}

/**
 * An environment's connections without TLS, or with unverified TLS. Requests from probes and loads don't count: they
 * call a service the way its users do. Dials nothing.
 *
 * @param variables those of this process
 * @throws ExpectedError when the kubeconfig can't be read
 */
export async function unverifiedLinks(
  world: Pick<World, "environment" | "kubernetes">,
  variables: Variables,
): Promise<readonly UnverifiedLink[]> {
  const { environment } = world;
  // A lab's addresses exist only inside its own namespaces.
  if (environment.enter) return [];
  const named = addressesIn(environment).map(({ key, text }) => ({ by: key.replace(/\[\d+\]$/, ""), text }));
  const ofAws =
    environment.aws && environment.aws.endpoint === undefined
      ? await configuredEndpoints(environment.aws, variables)
      : [];
  const kubernetes = environment.kubernetes ? (await world.kubernetes()).connection.unverified : undefined;
  return [
    ...(variables["NODE_TLS_REJECT_UNAUTHORIZED"] === "0"
      ? [
          {
            says: "the variable NODE_TLS_REJECT_UNAUTHORIZED is 0, so no certificate is verified",
            fix: "unset it, and put your own CAs in NODE_EXTRA_CA_CERTS",
          },
        ]
      : []),
    ...(kubernetes === undefined
      ? []
      : [
          {
            says: `the kubeconfig of context ${environment.kubernetes!.context} ${kubernetes}`,
            fix: "give an https address and its certificate-authority there",
          },
        ]),
    ...plain([...named, ...ofAws, ...telemetryAddresses(environment, variables)]),
  ];
}

/** Several addresses under one key, such as etcd's members, are reported once. */
function plain(addresses: readonly Address[]): UnverifiedLink[] {
  const open = Map.groupBy(
    addresses.filter(({ text }) => isPlain(text)),
    ({ by }) => by,
  );
  return [...open].map(([by, [first, ...more]]) => ({
    says: `${by} is ${URL.parse(first!.text)!.origin}${more.length === 0 ? "" : ` and ${more.length} more`}, without TLS`,
    fix: "give an https address",
  }));
}

function isPlain(text: string): boolean {
  const url = URL.parse(text);
  return url?.protocol === "http:" && !isLoopback(url);
}

/** Where runs are sent when the environment file doesn't say. */
function telemetryAddresses({ opentelemetry }: Environment, variables: Variables): Address[] {
  if (opentelemetry || variables["OTEL_SDK_DISABLED"] === "true") return [];
  const found = ["TRACES_", "METRICS_"].flatMap((signal): Address[] => {
    const name = [`OTEL_EXPORTER_OTLP_${signal}ENDPOINT`, "OTEL_EXPORTER_OTLP_ENDPOINT"].find((one) => variables[one]);
    if (name === undefined) return [];
    const isOpen =
      (variables[`OTEL_EXPORTER_OTLP_${signal}INSECURE`] || variables["OTEL_EXPORTER_OTLP_INSECURE"]) === "true";
    const text = variables[name]!;
    // For gRPC, host and port are enough.
    return [
      { by: `the variable ${name}`, text: /^\w+:\/\//.test(text) ? text : `${isOpen ? "http" : "https"}://${text}` },
    ];
  });
  return [...new Map(found.map((one) => [one.by, one])).values()];
}
