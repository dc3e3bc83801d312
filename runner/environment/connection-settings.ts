import { z } from "zod";
import { positiveDuration, rate } from "../../scenarios/values.ts";
import { keys, optionalText } from "./keys.ts";
import { pemFile, tlsOrFalse } from "./credential-settings.ts";

/**
 * The `etcd` section of an environment file. Endpoints and the cluster id are accepted in the forms that etcdctl takes
 * and prints.
 */
export const etcdSchema = z
  .strictObject({
    endpoints: z
      .union([z.string().min(1), z.array(z.string()).min(1)], {
        error: "give a list of addresses, such as [https://peer-0.example.com:2379]",
      })
      .describe("The addresses of all members, as a list or separated by commas")
      .register(keys, { is: "address", proxy: "never", personal: true }),
    runsOn: z
      .enum(["ec2", "hosts", "pods"])
      .optional()
      .describe(
        "What the built-in drills hit to take a member away. By default `ec2` with `aws`, `pods` with `kubernetes` and no `machines`, and otherwise `hosts`",
      )
      .register(keys, { is: "plain" }),
    clusterId: z
      .string()
      .regex(/^(?:0x)?[\da-f]{1,16}$|^\d{17,20}$/i, {
        error: "give the id that etcdctl prints, in hexadecimal or in decimal",
      })
      .transform(inHexadecimal)
      .describe(
        "The id of the cluster, as `etcdctl endpoint status -w fields` prints it; checked before anything is touched",
      )
      .register(keys, { is: "plain", identifies: true }),
    prefix: z
      .string()
      .min(1)
      .default("firedrill/")
      .describe("All keys that drills write begin with this")
      .register(keys, { is: "plain" }),
    restartedBy: optionalText
      .describe("What restarts a member whose process was killed, if the plan cannot find out")
      .register(keys, { is: "plain" }),
    maxRate: rate
      .optional()
      .describe("The limit for all `etcd-consistency` probes and all observers together; by default `200/s`")
      .register(keys, { is: "plain" }),
    allowCompaction: z
      .boolean()
      .optional()
      .describe(
        "The same as `etcd-history` under `allowLoss`: drills may compact etcd, which discards the old revisions of all keys",
      )
      .register(keys, { is: "plain" }),
    tls: z
      .strictObject({
        ca: z
          .string()
          .optional()
          .describe("A PEM file with the CA that signed the member certificates")
          .register(keys, { is: "path" }),
        cert: z.string().optional().describe("A PEM file with the client certificate").register(keys, { is: "path" }),
        key: z.string().optional().describe("A PEM file with its private key").register(keys, { is: "path" }),
      })
      .optional()
      .describe("Certificates, as for `etcdctl`")
      .register(keys, { personal: true }),
    username: z
      .string()
      .optional()
      .describe("A user with the role `root`, if the cluster has authentication")
      .register(keys, { is: "username" }),
    password: z.string().optional().describe("The password of that user").register(keys, { is: "secret" }),
  })
  .transform((etcd, context) => {
    const isList = Array.isArray(etcd.endpoints);
    const endpoints = [etcd.endpoints].flat().flatMap((text, index) => {
      const parts = text.split(",").map((part) => endpointOf(part.trim(), etcd.tls !== undefined));
      // Only the first: each issue's message is made from the whole text.
      const wrong = parts.find((part) => typeof part !== "string");
      if (wrong)
        context.addIssue({ code: "custom", path: ["endpoints", ...(isList ? [index] : [])], message: wrong.problem });
      return parts.filter((part) => typeof part === "string");
    });
    const written = [etcd.endpoints].flat().flatMap((text) => text.split(","));
    withoutScheme.set(
      endpoints,
      endpoints.filter((_, index) => !written[index]!.includes("://")),
    );
    return { ...etcd, endpoints };
  });

const withoutScheme = new WeakMap<readonly string[], readonly string[]>();

/** The endpoints whose scheme the file leaves to firedrill. */
export function endpointsWithoutScheme({ endpoints }: { readonly endpoints: readonly string[] }): readonly string[] {
  return withoutScheme.get(endpoints) ?? [];
}

/** Adds a missing scheme: https if certificates are configured, otherwise http. */
function endpointOf(text: string, hasTls: boolean): string | { readonly problem: string } {
  const scheme = /^(.*?):\/\//.exec(text)?.[1]?.toLowerCase();
  if (scheme !== undefined && scheme !== "http" && scheme !== "https") {
    return { problem: `${scheme}:// is not supported; give http://, https://, or just the address` };
  }
  const endpoint = scheme === undefined ? `${hasTls ? "https" : "http"}://${text}` : text;
  const hasPort = scheme !== undefined || /:\d+\/?$/.test(text);
  if (URL.canParse(endpoint) && hasPort) return endpoint;
  return { problem: "give host and port, such as peer-0.example.com:2379, and IPv6 in brackets: [::1]:2379" };
}

/** An id with more than 16 digits can only be decimal. */
function inHexadecimal(id: string): string {
  return /^\d{17,}$/.test(id) ? BigInt(id).toString(16) : id.toLowerCase().replace(/^0x/, "");
}

const addresses = (example: string) =>
  z
    .union([z.string().min(1), z.array(z.string().min(1)).min(1)], {
      error: `give a list of addresses, such as [${example}]`,
    })
    .transform((given) => [given].flat().flatMap((text) => text.split(",").map((part) => part.trim())))
    .refine((all) => all.every((one) => /^(\[[\da-f:]+\]|[^\s:/]+):\d+$/i.test(one)), {
      error: `give a host and port for each, such as ${example}`,
    });

const tls = tlsOrFalse(
  z.strictObject({
    ca: pemFile("A PEM file with the CA that signed the brokers' certificates; by default Node's own"),
    cert: pemFile("A PEM file with the client certificate"),
    key: pemFile("A PEM file with its private key"),
  }),
)
  .describe(
    "Enables TLS; use `{}` if a public CA signed the certificates. That is the default for a login to another machine, which `false` sends unencrypted",
  )
  .register(keys, { personal: true });

const natsSchema = z.strictObject({
  servers: addresses("nats-0.example.com:4222")
    .describe("The addresses of the servers, as a list or separated by commas")
    .register(keys, { is: "address", proxy: "never", tlsByDefault: true }),
  tls,
  username: optionalText.describe("A user, if the servers ask for one").register(keys, { is: "username" }),
  password: optionalText.describe("The password of that user").register(keys, { is: "secret" }),
  token: optionalText.describe("A token, in place of user and password").register(keys, { is: "secret" }),
  credentials: optionalText.describe("A `.creds` file, in place of a password or token").register(keys, { is: "path" }),
});

const kafkaSchema = z.strictObject({
  brokers: addresses("broker-0.example.com:9092")
    .describe("The addresses of some brokers, as a list or separated by commas")
    .register(keys, { is: "address", proxy: "never", tlsByDefault: true }),
  requestTimeout: positiveDuration
    .optional()
    .describe(
      "Your producers' `request.timeout.ms`: how long firedrill stays with a leader that doesn't answer; 30s by default",
    )
    .register(keys, { is: "plain" }),
  tls,
  sasl: z
    .strictObject({
      mechanism: z
        .enum(["plain", "scram-sha-256", "scram-sha-512", "aws-iam"])
        .describe("`aws-iam` is for MSK: with the credentials of `aws`, over TLS")
        .register(keys, { is: "plain" }),
      username: optionalText.describe("A user, for all but `aws-iam`").register(keys, { is: "username" }),
      password: optionalText.describe("The password of that user").register(keys, { is: "secret" }),
    })
    .refine(
      ({ mechanism, username, password }) =>
        (mechanism === "aws-iam") === (username === undefined) && (username === undefined) === (password === undefined),
      {
        error: "give both username and password, or neither with aws-iam",
      },
    )
    .optional()
    .describe("How firedrill logs in to the brokers")
    .register(keys, { personal: true }),
});

/** An environment's event log settings; without `topics`, nothing is published. */
export const eventsSchema = z
  .strictObject({
    nats: natsSchema.optional().describe("A NATS cluster with JetStream; topics are then subjects"),
    kafka: kafkaSchema.optional().describe("A Kafka cluster, version 3.5 or later, such as MSK"),
    topics: z
      .array(z.string().min(1))
      .min(1)
      .optional()
      .describe("The topics that drills may publish to; `*` matches any text. By default none")
      .register(keys, { is: "plain" }),
    maxRate: rate.prefault("200/s").describe("The limit for each probe that publishes").register(keys, { is: "plain" }),
  })
  .refine(({ nats, kafka }) => (nats === undefined) !== (kafka === undefined), { error: "give either nats or kafka" });

export type EventSettings = z.output<typeof eventsSchema>;

/** Whether `ssh` is given this key of a machine. */
function isGivenToSsh(key: "name" | "address") {
  return (machine: { readonly address?: unknown }, { reach }: { readonly reach?: unknown }): boolean => {
    const by = (reach as z.output<typeof reachSchema> | undefined)?.ssh?.by;
    return by !== undefined && key === (machine.address === undefined ? "name" : by);
  };
}

export const machinesSchema = z
  .array(
    z.strictObject({
      name: z
        .string()
        .min(1)
        .describe("Your name for it; without an address, this must resolve to the machine")
        .register(keys, { is: "plain", sshArgument: isGivenToSsh("name") }),
      address: optionalText
        .describe("Where it is reached, and what etcd calls it")
        .register(keys, { is: "plain", sshArgument: isGivenToSsh("address") }),
      zone: z.string().default("").describe("Its zone, rack or room").register(keys, { is: "plain" }),
      roles: z
        .array(z.string().min(1))
        .default([])
        .describe("The roles by which `select: { role: … }` finds it")
        .register(keys, { is: "plain" }),
      tags: z
        .record(z.string(), z.string())
        .default({})
        .describe("For `select: { tags: … }`, `optIn` and `deny`")
        .register(keys, { is: "plain" }),
    }),
  )
  .min(1)
  .refine((machines) => new Set(machines.map(({ name }) => name)).size === machines.length, {
    error: "give each machine a unique name",
  });

/**
 * Docker's official busybox, by the digest of its index for all architectures: it runs as root on nodes, and a tag can
 * be moved.
 */
export const defaultNodeShellImage =
  "docker.io/library/busybox:1.37.0@sha256:a7dbc319b1438115a207e11930dc4bb3e643dcb3ec0bdd694bb36cd8fad289ec";

/** How commands get onto machines. Each way is a file in `runner/platform/machines/`: `ssh.ts` is `ssh`. */
export const reachSchema = z
  .strictObject({
    ssh: z
      .strictObject({
        user: optionalText
          .describe("The login user: root, or one with passwordless `sudo`. By default whatever your `ssh` uses")
          .register(keys, { is: "plain", personal: true, sshArgument: true }),
        port: z
          .int()
          .min(1)
          .max(65_535)
          .optional()
          .describe("The port of the machines' SSH servers; by default whatever your `ssh` uses")
          .register(keys, { is: "plain" }),
        config: optionalText
          .describe("A configuration file in place of `~/.ssh/config`")
          .register(keys, { is: "path", format: "ssh-config" }),
        by: z
          .enum(["address", "name"])
          .default("address")
          .describe("What `ssh` is given: the address of a machine, or its name, if your configuration uses that")
          .register(keys, { is: "plain" }),
      })
      .optional()
      .describe("Through your system's OpenSSH client, with your configuration, agent, jump hosts and known host keys"),
    ssm: z
      .strictObject({})
      .optional()
      .describe("Through AWS Systems Manager, for `aws` instances that run its agent. Needs no open port or key")
      .register(keys, { is: "plain" }),
    kubernetes: z
      .strictObject({
        image: z
          .string()
          .min(1)
          .default(defaultNodeShellImage)
          .describe("An image with `sh` and `nsenter`")
          .register(keys, { is: "program" }),
        namespace: z
          .string()
          .min(1)
          .default("kube-system")
          .describe("The namespace for its pods; it must allow privileged pods")
          .register(keys, { is: "plain" }),
      })
      .optional()
      .describe(
        "For `kubernetes` nodes: through a privileged pod on each node that is hit, for the duration of the run",
      ),
    local: z
      .strictObject({})
      .optional()
      .describe("Treats every machine as this one; for trying things out, and for CI")
      .register(keys, { is: "plain" }),
  })
  .refine((ways) => Object.values(ways).filter((way) => way !== undefined).length === 1, {
    error: "give one way: ssh, ssm, kubernetes or local",
  });

const quantities = z.record(z.string(), z.string().min(1));

export const observersSettingsSchema = z
  .strictObject({
    namespace: optionalText
      .describe(
        "The namespace for their pods; by default that of the Service that they ask, or the first of `kubernetes.namespaces`",
      )
      .register(keys, { is: "plain", undo: true }),
    registry: z
      .string()
      .regex(/^[^\s@]+[^\s@/]$/, { error: "give a host and, if needed, a path, such as registry.example.com/mirror" })
      .optional()
      .describe("Your mirror of Docker Hub, from which `library/node` and `nicolaka/netshoot` are pulled by digest")
      .register(keys, { is: "plain" }),
    image: optionalText
      .describe("Another image, with Node 22.19 or newer in its PATH")
      .register(keys, { is: "program" }),
    networkImage: optionalText
      .describe("Replaces `nicolaka/netshoot` for packet rules in pods; it needs sh, bash, awk, getent, nft, ip and tc")
      .register(keys, { is: "program" }),
    serviceAccount: optionalText
      .describe(
        "Their identity in a mesh, and their image pull secrets; its token is not mounted. In Linkerd, the default is `firedrill-observer` if that exists",
      )
      .register(keys, { is: "plain" }),
    nodeSelector: quantities
      .optional()
      .describe("The labels of the nodes that they may run on")
      .register(keys, { is: "plain" }),
    resources: z
      .strictObject({
        requests: quantities.optional().describe("Such as `{ cpu: 500m }`").register(keys, { is: "plain" }),
        limits: quantities.optional().describe("Such as `{ memory: 256Mi }`").register(keys, { is: "plain" }),
      })
      .optional()
      .describe(
        "As for a container; by default 50m CPU and 128Mi are requested, and limits are only set where the namespace demands them",
      ),
    startWithin: positiveDuration
      .optional()
      .describe("How long their pods may take to run; by default 2m")
      .register(keys, { is: "plain" }),
    node: optionalText
      .describe("On machines: the path of Node, if it is not in the PATH")
      .register(keys, { is: "program" }),
  })
  .refine(({ registry, image }) => registry === undefined || image === undefined, {
    error: "give either registry or image",
  });
export type ObserversSettings = z.output<typeof observersSettingsSchema>;
