import { z } from "zod";
import { identifier, rate } from "../../scenarios/values.ts";
import { pemFile, tlsOrFalse } from "./credential-settings.ts";
import { keys, optionalText } from "./keys.ts";

export interface PostgresAddress {
  readonly servers: readonly { readonly host: string; readonly port: number }[];
  readonly database: string;
}

/** Like libpq, and unlike `URL`, it accepts several hosts. Returns undefined for anything but hosts and a database. */
export function parsePostgresUrl(url: string): PostgresAddress | undefined {
  const [, hosts, database] = /^postgres(?:ql)?:\/\/([^/]+)\/([^\s/?#@%]+)$/.exec(url) ?? [];
  if (hosts === undefined || database === undefined) return undefined;
  const servers = hosts.split(",").map((text) => {
    const [, ipv6, name = "", port = "5432"] = /^(?:\[([\da-f:.]+)\]|(\w[\w.-]*))(?::(\d+))?$/i.exec(text) ?? [];
    return { host: ipv6 ?? name, port: Number(port) };
  });
  return servers.every(({ host, port }) => host !== "" && port > 0 && port < 65_536)
    ? { servers, database }
    : undefined;
}

/** The hosts of a valid URL, each with its port if it has one. */
export function postgresHosts(url: string): string[] {
  return url.split("/")[2]!.split(",");
}

const databaseSchema = z.strictObject({
  url: z
    .string()
    .refine((url) => !url.includes("?"), {
      error:
        "leave out the parameters: in place of sslmode, add the key tls, unless a public CA signed the certificates",
      abort: true,
    })
    .refine((url) => parsePostgresUrl(url) !== undefined, {
      error: "give hosts and a database, such as postgres://db.example.com:5432/drills",
    })
    .describe(
      "Such as `postgres://firedrill@db.example.com/drills`. Of several hosts, with commas, the primary is used",
    )
    .register(keys, { is: "address", proxy: "never", connectionString: true, tlsByDefault: true, identifies: true }),
  username: optionalText.describe("The user, unless it is in the URL").register(keys, { is: "username" }),
  password: optionalText.describe("The password of that user").register(keys, { is: "secret" }),
  tls: tlsOrFalse(
    z
      .strictObject({
        ca: pemFile("A PEM file with the CA that signed the servers' certificates; by default Node's own"),
        cert: pemFile("A PEM file with the client certificate"),
        key: pemFile("A PEM file with its private key"),
      })
      .refine(({ cert, key }) => (cert === undefined) === (key === undefined), { error: "give both cert and key" }),
  )
    .describe(
      "Certificates. Connections use TLS and verify the server's name, unless this is `false`, or is left out while all hosts are on loopback",
    )
    .register(keys, { personal: true }),
  schema: z
    .string()
    .min(1)
    .max(63)
    .optional()
    .describe("Where probes create their tables; by default `public`")
    .register(keys, { is: "plain", identifies: true }),
  maxRate: rate
    .optional()
    .describe("The limit for the writes of all probes together; by default `100/s`")
    .register(keys, { is: "plain", undo: false }),
  maxConnections: z
    .int()
    .min(1)
    .optional()
    .describe("The limit for the connections that probes write on; by default 10")
    .register(keys, { is: "plain" }),
});

export type PostgresSettings = z.output<typeof databaseSchema>;

/** The `postgres` section of an environment file. */
export const postgresSchema = z.record(
  identifier,
  databaseSchema.refine(({ username }) => username !== undefined, {
    path: ["username"],
    error: "give the user, here or in the URL: postgres://firedrill@db.example.com/drills",
  }),
);
