import type { CloudTrailClientConfig, CloudTrailClientResolvedConfig } from "@aws-sdk/client-cloudtrail";
import type { Client } from "@smithy/core/client";
import type { ChangedService } from "../changes.ts";
import type { AwsEnvironment } from "./link.ts";
import { awsConfig, calling, hookInto, type AwsHooks } from "./sdk.ts";

/** Smithy's type codes for members. */
export const text = 0;
export const number = 1;
export const anything = 15;
export const texts = 64;
export const textByKey = 128;
/** A member that is part of the URL path. */
export const inPath = [text, 1];

/** A message's members, each with its schema. */
type Members = Readonly<Record<string, unknown>>;

export interface ServiceDescription {
  /** Its name in host names and signatures. */
  readonly name: ChangedService;
  /** Its name in AWS variables and config files. */
  readonly id: string;
  readonly namespace: string;
  readonly protocol?: CloudTrailClientConfig["protocol"];
  readonly settings?: CloudTrailClientConfig["protocolSettings"];
  readonly maxAttempts?: number;
}

export interface DescribedService {
  /**
   * Defines a call by its input and output.
   *
   * @param http method and path, if each call has its own
   */
  operation<Input extends object, Output extends object>(
    name: string,
    input: Members,
    output: Members,
    http?: readonly [method: string, path: string],
  ): (input: Input, signal?: AbortSignal) => Promise<Output>;
  close(): void;
}

type Partition = ReturnType<typeof import("@aws-sdk/core/client").partition>;

const endpointParameters = {
  Endpoint: { type: "builtInParams", name: "endpoint" },
  UseFIPS: { type: "builtInParams", name: "useFipsEndpoint" },
  UseDualStack: { type: "builtInParams", name: "useDualstackEndpoint" },
} as const;

/**
 * A service's host in a region, given `use_fips_endpoint` and `use_dualstack_endpoint`, following AWS's endpoint rules.
 */
export function hostOf(
  service: string,
  region: string,
  { name, dnsSuffix, dualStackDnsSuffix }: Partition,
  { UseFIPS, UseDualStack }: { readonly UseFIPS?: boolean | undefined; readonly UseDualStack?: boolean | undefined },
): string {
  // In GovCloud the ordinary hosts of these are their FIPS hosts.
  const isFipsAnyway =
    name === "aws-us-gov" && (service === "monitoring" || (["ssm", "fis"].includes(service) && !UseDualStack));
  const first = UseFIPS && !isFipsAnyway ? `${service}-fips` : service;
  if (!UseDualStack) return `${first}.${region}.${dnsSuffix}`;
  return service === "s3" ? `${first}.dualstack.${region}.${dnsSuffix}` : `${first}.${region}.${dualStackDnsSuffix}`;
}

/**
 * For a service of which we need only a few calls. Its own client would add megabytes of dependencies, so the
 * CloudTrail client is given its address and protocol instead, as the STS client is for IAM. Loads the SDK.
 */
export async function connectDescribed(
  aws: AwsEnvironment,
  hooks: AwsHooks,
  { name: service, id, namespace, protocol, settings, maxAttempts }: ServiceDescription,
): Promise<DescribedService> {
  const [{ CloudTrailClient }, { makeBuilder }, { getEndpointPlugin }, { partition }] = await Promise.all([
    import("@aws-sdk/client-cloudtrail"),
    import("@smithy/core/client"),
    import("@smithy/core/endpoints"),
    import("@aws-sdk/core/client"),
  ]);
  const sdk = new CloudTrailClient({
    ...(await awsConfig(aws, hooks, id)),
    serviceId: id,
    protocolSettings: { defaultNamespace: namespace, ...settings },
    endpointProvider: ({ Endpoint, ...variant }) => ({
      url: new URL(Endpoint ?? `https://${hostOf(service, aws.region, partition(aws.region), variant)}`),
      properties: { authSchemes: [{ name: "sigv4", signingName: service, signingRegion: aws.region, properties: {} }] },
    }),
    ...(protocol && { protocol }),
    ...(maxAttempts !== undefined && { maxAttempts }),
  });
  hookInto(sdk, hooks, service);
  const client = sdk as unknown as Client<object, object, { $metadata: object }, typeof sdk.config>;
  const command = makeBuilder<CloudTrailClientResolvedConfig, object, { $metadata: object }>(
    endpointParameters,
    id,
    `${id}Client`,
    getEndpointPlugin,
  );
  const message = (name: string, members: Members): unknown => [
    3,
    namespace,
    name,
    0,
    Object.keys(members),
    Object.values(members),
  ];
  return {
    operation<Input extends object, Output extends object>(
      name: string,
      input: Members,
      output: Members,
      http?: readonly [string, string],
    ) {
      const traits = http ? { http: [...http, 200] } : 0;
      const Command = command<Input, Output & { $metadata: object }>({}, () => [], name, [
        9,
        namespace,
        name,
        traits,
        message(`${name}Request`, input),
        message(`${name}Response`, output),
      ] as never);
      return async (asked: Input, signal?: AbortSignal): Promise<Output> =>
        calling(aws, name, signal, client.send(new Command(asked), { abortSignal: signal }));
    },
    close: () => sdk.destroy(),
  };
}

/** Follows the tokens to the last page. An empty page may have one, too. */
export async function allPages<T>(
  ask: (
    nextToken: string | undefined,
  ) => Promise<{ readonly found: readonly T[]; readonly next: string | null | undefined }>,
): Promise<T[]> {
  const all: T[] = [];
  let next: string | undefined;
  do {
    const page = await ask(next);
    all.push(...page.found);
    next = page.next || undefined;
  } while (next !== undefined);
  return all;
}
