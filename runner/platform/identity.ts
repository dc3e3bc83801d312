import { Refused, withDeadline, type Clock, type Grantor, type Inventory } from "../core/index.ts";
import { addressesIn, isUrl, postgresHosts, storeBucket, type Environment } from "../environment/index.ts";
import { configuredEndpoints, isDenied } from "./aws/index.ts";
import { tlsInForce } from "./default-tls.ts";
import { etcdRefusals } from "./etcd/index.ts";
import { isForbidden, versionOf, whoAreWe } from "./kubernetes/index.ts";
import { isLoopback } from "./network.ts";
import type { Variables } from "./proxy.ts";
import { accountRefusals, kubernetesRefusals } from "./still-same.ts";
import type { World } from "./world.ts";

/** The platform's identity, according to its APIs. Undefined: the environment file doesn't call for it. */
export interface Identity {
  readonly accountId: string | undefined;
  /** The regions that EC2 and Auto Scaling report: more than one means they aren't the same platform. */
  readonly regions?: readonly string[] | undefined;
  readonly groupAccounts?: readonly string[] | undefined;
  readonly etcdClusterId: string | undefined;
  /** See `Cluster.uid`. */
  readonly clusterUid?: string | undefined;
}

export type AwsIdentity = Pick<Identity, "accountId" | "regions" | "groupAccounts">;

/**
 * Asks AWS whose credentials these are, and which region is answering: a custom endpoint, in the environment file or
 * the SDK's settings, may lead to a different region than the one named.
 */
export async function askAws(world: World, signal?: AbortSignal): Promise<AwsIdentity> {
  const [sts, ec2] = await Promise.all([world.sts(), world.ec2()]);
  const [accountId, regions] = await Promise.all([sts.accountId(signal), ec2.regions(signal)]);
  return { accountId, regions, groupAccounts: [] };
}

/** Adds what the groups' ARNs say: Auto Scaling may use a different endpoint than EC2. */
export function withGroups(
  { accountId, regions = [] }: AwsIdentity,
  { groups }: Pick<Inventory, "groups">,
): AwsIdentity {
  // arn:aws:autoscaling:<region>:<account>:…
  const arns = groups.flatMap(({ arn }) => (arn === undefined ? [] : [arn.split(":")]));
  const different = (values: readonly (string | undefined)[]): string[] => [
    ...new Set(values.map((value) => value ?? "")),
  ];
  return {
    accountId,
    regions: different([...regions, ...arns.map((parts) => parts[3])]),
    groupAccounts: different(arns.map((parts) => parts[4])),
  };
}

/**
 * Why these are not the account and the region that the environment file names; empty when they are, or it names none.
 */
export function awsRefusals({ aws }: Environment, { accountId, regions = [], groupAccounts }: AwsIdentity): string[] {
  if (!aws) return [];
  const strangers = (groupAccounts ?? [""]).filter((account) => account !== aws.accountId);
  const elsewhere = regions.filter((region) => region !== aws.region);
  return [
    ...accountRefusals({ aws }, accountId),
    ...(strangers.length === 0
      ? []
      : [
          `Auto Scaling answers for AWS account ${strangers.map(shown).join(", ")}, but the environment file names ${aws.accountId}; check aws.endpoint and aws.profile`,
        ]),
    ...(regions.length > 0 && elsewhere.length === 0
      ? []
      : [
          `AWS answers from region ${elsewhere.map(shown).join(", ") || "(unknown)"}, but the environment file names ${aws.region}; check aws.region and aws.endpoint`,
        ]),
  ];
}

/**
 * Why this isn't the platform that the environment file names. An etcd with no answering member has no identity, and
 * just counts as unhealthy.
 */
export function otherPlatform(environment: Environment, identity: Identity): string[] {
  return [
    ...awsRefusals(environment, identity),
    ...(identity.etcdClusterId ? etcdRefusals(environment, identity) : []),
    ...kubernetesRefusals(environment, identity),
  ];
}

function shown(value: string): string {
  return value || "(unknown)";
}

/** Our identity on each platform; omitted if it isn't reported. */
export interface KnownAs {
  readonly aws?: string;
  readonly kubernetes?: string;
}

const deadlineMs = 5_000;

/**
 * Asks the platforms that a drill uses who we are. This is only for the record: a platform that doesn't answer, or is
 * too old to support the call, doesn't stop a run.
 */
export async function askWhoWeAre(
  world: World,
  { kubernetes }: { readonly kubernetes?: object | undefined },
  clock: Clock,
): Promise<KnownAs> {
  const [aws, user] = await Promise.all([
    world.environment.aws &&
      ifTold(clock, async (signal) => {
        const sts = await world.sts();
        if (sts.callerArn() === undefined) await sts.accountId(signal);
        return sts.callerArn();
      }),
    kubernetes && ifTold(clock, async (signal) => whoAreWe((await world.kubernetes()).connection, { signal })),
  ]);
  return { ...(aws ? { aws } : {}), ...(user ? { kubernetes: user } : {}) };
}

/** Which platform refused something for lack of a permission; none if it failed for another reason. */
export function deniedBy(error: unknown): readonly Grantor[] {
  if (error instanceof Refused) return error.deniedBy;
  if (isForbidden(error)) return ["kubernetes"];
  if (isDenied(error)) return ["aws"];
  return error instanceof Error && error.cause !== undefined ? deniedBy(error.cause) : [];
}

/** For a query that is only for the record; undefined if it gets no answer. */
async function ifTold(
  clock: Clock,
  ask: (signal: AbortSignal) => Promise<string | undefined>,
): Promise<string | undefined> {
  try {
    return await withDeadline(clock, deadlineMs, "who we are", ask);
  } catch {
    return undefined;
  }
}

/**
 * What distinguishes a platform from others with the same name: `{ 'etcd cluster': 'cafe' }`. A lab is recreated for
 * each use, so its ids mean nothing; it is identified by its components instead.
 *
 * @param firedrill the lab's version
 */
export async function whichPlatform(
  world: World,
  { identity, inventory }: { readonly identity: Identity; readonly inventory: Inventory },
  firedrill: string,
  clock: Clock,
): Promise<Readonly<Record<string, string>>> {
  const { enter, kubernetes } = world.environment;
  const all = enter
    ? {
        "the firedrill lab": firedrill,
        etcd: inventory.etcd?.members.find(({ status }) => status)?.status?.version,
        Kubernetes:
          kubernetes &&
          ((await ifTold(clock, async (signal) => versionOf((await world.kubernetes()).connection, { signal }))) ??
            undefined),
      }
    : platformIds(identity);
  return known(all);
}

/** The same for a permanent platform, from its identity alone. Pure. */
export function platformIds({ accountId, etcdClusterId, clusterUid }: Identity): Readonly<Record<string, string>> {
  return known({ "AWS account": accountId, "etcd cluster": etcdClusterId, "Kubernetes cluster": clusterUid });
}

function known(all: Readonly<Record<string, string | undefined>>): Record<string, string> {
  return Object.fromEntries(
    Object.entries(all).filter((one): one is [string, string] => one[1] !== undefined && one[1] !== ""),
  );
}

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
 * An environment's connections without verified TLS; dials nothing. Requests from probes and loads don't count: they
 * call a service the way its users do.
 *
 * @throws ExpectedError when the kubeconfig can't be read
 */
export async function unverifiedLinks(
  world: Pick<World, "environment" | "kubernetes">,
  variables: Variables,
): Promise<readonly UnverifiedLink[]> {
  const { environment } = world;
  // A lab's addresses exist only inside its own namespaces.
  if (environment.enter) return [];
  // ssh verifies its servers by their host keys.
  const all = addressesIn(environment).flatMap((one) =>
    "connectionString" in one.declared ? postgresHosts(one.value).map((value) => ({ ...one, value })) : [one],
  );
  const hasTls = ({ name, section, declared }: (typeof all)[number]): boolean => {
    if (!("tlsByDefault" in declared)) return section["tls"] !== undefined;
    const addresses = all.flatMap((one) => (one.name === name ? one.value : []));
    return tlsInForce(section, addresses) !== undefined;
  };
  const named = all
    .filter((one) => !one.declared.sshArgument && (isUrl(one.value) || !hasTls(one)))
    .map(({ name, value }) => ({ by: name, text: value }));
  const aws = environment.aws ?? storeBucket(environment)?.access;
  const ofAws = aws && aws.endpoint === undefined ? await configuredEndpoints(aws, variables) : [];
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
  return [...open].map(([by, [first, ...more]]) => {
    const { text } = first!;
    return {
      says: `${by} is ${isUrl(text) ? new URL(text).origin : text}${more.length === 0 ? "" : ` and ${more.length} more`}, without TLS`,
      fix: isUrl(text)
        ? "give an https address"
        : `add ${by.replace(/[^.]+$/, "tls")}, as {} if a public CA signed the certificates`,
    };
  });
}

/** @param text a URL, or the host and port of a server that is reached without TLS */
function isPlain(text: string): boolean {
  const url = URL.parse(isUrl(text) ? text : `http://${text}`);
  return url ? url.protocol === "http:" && !isLoopback(url) : !isUrl(text);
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
