import { z } from "zod";
import { positiveDuration, rate } from "../../scenarios/values.ts";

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
      .describe("The addresses of all members, as a list or separated by commas"),
    clusterId: z
      .string()
      .regex(/^(?:0x)?[\da-f]{1,16}$|^\d{17,20}$/i, {
        error: "give the id that etcdctl prints, in hexadecimal or in decimal",
      })
      .transform(inHexadecimal)
      .describe(
        "The id of the cluster, as `etcdctl endpoint status -w fields` prints it; checked before anything is touched",
      ),
    prefix: z.string().min(1).default("firedrill/").describe("All keys that drills write begin with this"),
    maxRate: rate
      .optional()
      .describe("The limit for all `etcd-consistency` probes and all observers together; by default `200/s`"),
    tls: z
      .strictObject({
        ca: z.string().optional().describe("A PEM file with the CA that signed the member certificates"),
        cert: z.string().optional().describe("A PEM file with the client certificate"),
        key: z.string().optional().describe("A PEM file with its private key"),
      })
      .optional()
      .describe("Certificates, as for `etcdctl`"),
    username: z.string().optional().describe("A user with the role `root`, if the cluster has authentication"),
    password: z.string().optional().describe("The password of that user"),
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
    return { ...etcd, endpoints };
  });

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

const tls = z
  .strictObject({
    ca: z
      .string()
      .min(1)
      .optional()
      .describe("A PEM file with the CA that signed the brokers' certificates; by default Node's own"),
    cert: z.string().min(1).optional().describe("A PEM file with the client certificate"),
    key: z.string().min(1).optional().describe("A PEM file with its private key"),
  })
  .optional()
  .describe("Enables TLS; use `{}` if a public CA signed the certificates");

const natsSchema = z.strictObject({
  servers: addresses("nats-0.example.com:4222").describe(
    "The addresses of the servers, as a list or separated by commas",
  ),
  tls,
  username: z.string().min(1).optional().describe("A user, if the servers ask for one"),
  password: z.string().min(1).optional().describe("The password of that user"),
  token: z.string().min(1).optional().describe("A token, in place of user and password"),
  credentials: z.string().min(1).optional().describe("A `.creds` file, in place of a password or token"),
});

const kafkaSchema = z.strictObject({
  brokers: addresses("broker-0.example.com:9092").describe(
    "The addresses of some brokers, as a list or separated by commas",
  ),
  tls,
  sasl: z
    .strictObject({
      mechanism: z
        .enum(["plain", "scram-sha-256", "scram-sha-512", "aws-iam"])
        .describe("`aws-iam` is for MSK: with the credentials of `aws`, over TLS"),
      username: z.string().min(1).optional().describe("A user, for all but `aws-iam`"),
      password: z.string().min(1).optional().describe("The password of that user"),
    })
    .refine(
      ({ mechanism, username, password }) =>
        (mechanism === "aws-iam") === (username === undefined) && (username === undefined) === (password === undefined),
      {
        error: "give both username and password, or neither with aws-iam",
      },
    )
    .optional()
    .describe("How firedrill logs in to the brokers"),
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
      .describe("The topics that drills may publish to; `*` matches any text. By default none"),
    maxRate: rate.prefault("200/s").describe("The limit for each probe that publishes"),
  })
  .refine(({ nats, kafka }) => (nats === undefined) !== (kafka === undefined), { error: "give either nats or kafka" });

export type EventSettings = z.output<typeof eventsSchema>;

export const machinesSchema = z
  .array(
    z.strictObject({
      name: z.string().min(1).describe("Your name for it; without an address, this must resolve to the machine"),
      address: z.string().min(1).optional().describe("Where it is reached, and what etcd calls it"),
      zone: z.string().default("").describe("Its zone, rack or room"),
      roles: z.array(z.string().min(1)).default([]).describe("The roles by which `select: { role: … }` finds it"),
      tags: z.record(z.string(), z.string()).default({}).describe("For `select: { tags: … }`, `optIn` and `deny`"),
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
export const usualWayImage =
  "docker.io/library/busybox:1.37.0@sha256:a7dbc319b1438115a207e11930dc4bb3e643dcb3ec0bdd694bb36cd8fad289ec";

/** How commands get onto machines. Each way is a file in `runner/platform/machines/`: `ssh.ts` is `ssh`. */
export const reachSchema = z
  .strictObject({
    ssh: z
      .strictObject({
        user: z
          .string()
          .min(1)
          .optional()
          .describe("The login user: root, or one with passwordless `sudo`. By default whatever your `ssh` uses"),
        port: z
          .int()
          .min(1)
          .max(65_535)
          .optional()
          .describe("The port of the machines' SSH servers; by default whatever your `ssh` uses"),
        config: z.string().min(1).optional().describe("A configuration file in place of `~/.ssh/config`"),
        by: z
          .enum(["address", "name"])
          .default("address")
          .describe("What `ssh` is given: the address of a machine, or its name, if your configuration uses that"),
      })
      .optional()
      .describe("Through your system's OpenSSH client, with your configuration, agent, jump hosts and known host keys"),
    ssm: z
      .strictObject({})
      .optional()
      .describe("Through AWS Systems Manager, for `aws` instances that run its agent. Needs no open port or key"),
    kubernetes: z
      .strictObject({
        image: z.string().min(1).default(usualWayImage).describe("An image with `sh` and `nsenter`"),
        namespace: z
          .string()
          .min(1)
          .default("kube-system")
          .describe("The namespace for its pods; it must allow privileged pods"),
      })
      .optional()
      .describe(
        "For `kubernetes` nodes: through a privileged pod on each node that is hit, for the duration of the run",
      ),
    local: z
      .strictObject({})
      .optional()
      .describe("Treats every machine as this one; for trying things out, and for CI"),
  })
  .refine((ways) => Object.values(ways).filter((way) => way !== undefined).length === 1, {
    error: "give one way: ssh, ssm, kubernetes or local",
  });

const quantities = z.record(z.string(), z.string().min(1));

export const observersSettingsSchema = z
  .strictObject({
    namespace: z.string().min(1).optional().describe("The namespace for their pods"),
    registry: z
      .string()
      .regex(/^[^\s@]+[^\s@/]$/, { error: "give a host and, if needed, a path, such as registry.example.com/mirror" })
      .optional()
      .describe("Your mirror of Docker Hub, from which `library/node` is pulled by its digest"),
    image: z.string().min(1).optional().describe("Another image, with Node 22.19 or newer in its PATH"),
    serviceAccount: z.string().min(1).optional().describe("For its image pull secrets; its token is not mounted"),
    nodeSelector: quantities.optional().describe("The labels of the nodes that they may run on"),
    resources: z
      .strictObject({
        requests: quantities.optional().describe("Such as `{ cpu: 500m }`"),
        limits: quantities.optional().describe("Such as `{ memory: 256Mi }`"),
      })
      .optional()
      .describe("As for a container; by default 50m CPU and 128Mi are requested, and nothing is limited"),
    startWithin: positiveDuration.optional().describe("How long their pods may take to run; by default 2m"),
    node: z.string().min(1).optional().describe("On machines: the path of Node, if it is not in the PATH"),
  })
  .refine(({ registry, image }) => registry === undefined || image === undefined, {
    error: "give either registry or image",
  });
export type ObserversSettings = z.output<typeof observersSettingsSchema>;

/** The events that can trigger a notification, in the order they happen. */
export const occasions = ["start", "abort", "verdict", "broken"] as const;
export type Occasion = (typeof occasions)[number];

/** Fewer characters could be guessed from a signature. */
const fewestSecretCharacters = 16;

const names = z
  .string()
  .regex(/^[a-z0-9][a-z0-9-]*$/, { error: "give a name of lower-case letters, digits and hyphens" });
const address = z.url({
  protocol: /^https?$/,
  error: "give the address of a receiver, such as https://example.com/hook",
});
const on = z
  .array(z.enum(occasions))
  .min(1)
  .default([...occasions])
  .describe("When a message is sent");

/**
 * Who is notified when a run starts, is aborted, gets its verdict or leaves something broken. Nothing is sent to anyone
 * else.
 */
export const notifySchema = z.strictObject({
  webhooks: z
    .record(
      names,
      z.strictObject({
        url: address.describe("Where messages are sent"),
        token: z
          .string()
          .regex(/^[\w.~%+=&?/-]+$/, { error: "give the last part of the webhook's address" })
          .optional()
          .describe(
            "The rest of the address, if it contains a key: added after a `/`, or directly if `url` ends with `=`",
          ),
        secret: z
          .string()
          .min(fewestSecretCharacters, { error: `give at least ${fewestSecretCharacters} characters` })
          .describe(`The secret that signs each message; at least ${fewestSecretCharacters} characters`),
        on,
      }),
    )
    .default({})
    .describe("Receivers of signed JSON, each with a name"),
  slack: z
    .record(
      names,
      z.strictObject({
        url: address.describe("The address without its secret part: `https://hooks.slack.com/services`"),
        token: z
          .string()
          .regex(/^[\w-]+(\/[\w-]+)*$/, {
            error: "give the last part of the webhook's address, such as T0000/B0000/XXXX",
          })
          .optional()
          .describe("The rest of the address: `T0000/B0000/XXXX`"),
        on,
      }),
    )
    .default({})
    .describe("Incoming webhooks for Slack or a compatible service, each with a name"),
  summary: z
    .boolean()
    .default(true)
    .describe("Whether a CI job shows the report: in its summary on GitHub, in its log on GitLab"),
});

export type NotifySettings = z.output<typeof notifySchema>;

/** Where a run is sent as a trace and metrics, using OTLP over HTTP. */
export const telemetrySchema = z.strictObject({
  endpoint: z
    .url({
      protocol: /^https?$/,
      error: "give the base address of an OTLP/HTTP receiver, such as https://otel.example.com:4318",
    })
    .describe("The address of an OTLP/HTTP receiver, to which `/v1/traces` and `/v1/metrics` are added"),
  headers: z
    .record(z.string().regex(/^[\w-]+$/, { error: "give the name of a header" }), z.string())
    .default({})
    .describe("Headers of each request; their values are secrets"),
});

export type TelemetrySettings = z.output<typeof telemetrySchema>;
