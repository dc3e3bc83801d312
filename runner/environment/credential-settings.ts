import { z } from "zod";
import { positiveDuration } from "../../scenarios/values.ts";
import { keys } from "./keys.ts";

/** The origin that a name under `credentials` stands for: https, unless it says otherwise. Undefined if it is none. */
export function originOf(host: string): string | undefined {
  const url = URL.parse(host.includes("://") ? host : `https://${host}`);
  return url && /^https?:$/.test(url.protocol) && url.href === `${url.origin}/` && !host.includes("*")
    ? url.origin
    : undefined;
}

const text = () => z.string().min(1);
export const pemFile = (description: string) => text().optional().describe(description).register(keys, { is: "path" });
/** The key `tls` of a server whose login is encrypted by default. */
export const tlsOrFalse = <Files extends z.ZodType>(files: Files) =>
  z.union([files, z.literal(false)], { error: "give a map with ca, cert and key, all optional, or false" }).optional();
const headerName = z
  .string()
  .regex(/^(?!(?:host|connection|content-length|transfer-encoding)$)[!#$%&'*+.^_`|~\w-]+$/i, {
    error: "give the name of a header, such as x-api-key; not host, connection, content-length or transfer-encoding",
  });

const oauth2 = z.strictObject({
  tokenUrl: z
    .url({ protocol: /^https?$/ })
    .describe("The token endpoint")
    .register(keys, { is: "address", proxy: "preferred" }),
  clientId: text().describe("The client's id").register(keys, { is: "username" }),
  clientSecret: text()
    .optional()
    .describe("The client's secret, unless it is a public client")
    .register(keys, { is: "secret" }),
  clientAuth: z
    .enum(["basic", "body"])
    .optional()
    .describe("How id and secret are sent; by default as basic authentication, and in the body if that is rejected")
    .register(keys, { is: "plain" }),
  scopes: z.array(text()).optional().describe("The scopes to ask for").register(keys, { is: "plain" }),
  params: z
    .record(z.string(), z.string())
    .optional()
    .describe("More form fields, such as `audience`, or `grant_type: password` with `username` and `password`")
    .register(keys, { is: "plain", orSecret: true }),
});

const sigv4 = z
  .strictObject({
    service: text()
      .describe("The service's signing name, such as `execute-api`, `aps` or `s3`")
      .register(keys, { is: "plain", sends: "your AWS signature for" }),
    region: text().describe("Its region").register(keys, { is: "plain" }),
    profile: text()
      .optional()
      .describe("The AWS profile to sign with")
      .register(keys, { is: "plain", personal: true, sends: "the AWS profile" }),
    credentials: z
      .strictObject({
        accessKeyId: text().describe("The key's id").register(keys, { is: "username" }),
        secretAccessKey: text().describe("The secret key").register(keys, { is: "secret" }),
        sessionToken: text().optional().describe("For a temporary key").register(keys, { is: "secret" }),
      })
      .optional()
      .describe("The key to sign with; by default that of `profile`, of the `aws` section, or of the AWS CLI")
      .register(keys, { personal: true }),
  })
  .refine(({ profile, credentials }) => profile === undefined || !credentials, {
    error: "give profile or credentials, not both",
  });

const allowedRequest = z.string().regex(/^(?:[A-Z][A-Z_-]*|\*) (?=\/)(?:\/(?:(?!\*\*)[^\s/?#{}])*)*(?:\/\*\*)?$/, {
  error: "give one method or *, and a path without a query, such as GET /health, GET /orders/* or POST /test/**",
});

const tokenSources = ["token", "tokenFile", "tokenCommand", "oauth2"] as const;

const hostSchema = z
  .strictObject({
    headers: z
      .record(
        headerName,
        z
          .string()
          .regex(/^[\t\u0020-\u007e]+$/, { error: "give one line of printable ASCII" })
          .refine((value) => !/.\$\{(?:env|file):/.test(value), {
            error: "a reference has to be the whole value; for a bearer token, give token instead",
          }),
      )
      .optional()
      .describe("Headers for every request, such as an API key or a tenant")
      .register(keys, { is: "secret", byName: true }),
    username: text().optional().describe("For basic authentication").register(keys, { is: "username" }),
    password: text().optional().describe("For basic authentication").register(keys, { is: "secret" }),
    token: z
      .string()
      .regex(/^[!-~]+$/, { error: "give the token alone, without Bearer or spaces" })
      .optional()
      .describe("A bearer token that outlasts the drill")
      .register(keys, { is: "secret" }),
    tokenFile: text()
      .optional()
      .describe("A file with a bearer token; it is read again every second")
      .register(keys, { is: "path", sends: "the file" }),
    tokenCommand: z
      .array(z.string(), { error: "give a list of the program and its arguments, such as [./login.sh, staging]" })
      .min(1)
      .optional()
      .describe("A program and its arguments. It prints a bearer token, or JSON with `access_token` and `expires_in`")
      .register(keys, { is: "command" }),
    oauth2: oauth2.optional().describe("Gets bearer tokens from an OAuth 2 issuer"),
    tokenLifetime: positiveDuration
      .optional()
      .describe("How long a token from `tokenCommand` or `oauth2` lasts, if it doesn't say so itself")
      .register(keys, { is: "plain" }),
    tokenHeader: headerName
      .optional()
      .describe("Sends the bare token in this header, instead of `Authorization: Bearer`")
      .register(keys, { is: "plain" }),
    sigv4: sigv4.optional().describe("Signs each request with AWS Signature Version 4"),
    tls: z
      .strictObject({
        ca: pemFile("A PEM file with the CAs to trust; by default `traffic.ca`, or Node's own"),
        cert: pemFile("A PEM file with the client certificate"),
        key: pemFile("A PEM file with its private key"),
        serverName: text()
          .optional()
          .describe("The name on the server's certificate, if it is not this host")
          .register(keys, { is: "plain" }),
      })
      .refine(({ cert, key }) => (cert === undefined) === (key === undefined), { error: "give both cert and key" })
      .optional()
      .describe("Certificates"),
    proxies: z
      .array(text())
      .optional()
      .describe(
        "The proxies that may see these credentials, for a drill's `proxy` or `via`, such as `10.0.*:4140`; by default none",
      )
      .register(keys, { is: "address", proxy: "never" }),
    hostHeaders: z
      .array(text())
      .optional()
      .describe(
        "The other names that a request with this login may have as its `host` header, such as `shop.example.com` at an ingress controller; by default none",
      )
      .register(keys, { is: "plain", sends: "your login to the virtual host" }),
    allow: z
      .array(allowedRequest)
      .min(1)
      .optional()
      .describe(
        "The only requests that may use this login, such as `GET /health`. `*` matches within a segment, and `/**` at the end everything below. `* /**` also allows probes that don't list their requests, such as `tcp` with `send`. By default, drills can't use the login",
      )
      .register(keys, { is: "plain" }),
    quoteResponses: z
      .boolean()
      .optional()
      .describe("Whether journals, reports and output may quote responses to requests with a login; by default not")
      .register(keys, { is: "plain" }),
  })
  .superRefine((host, context) => {
    const refuse = (key: string, message: string): void => context.addIssue({ code: "custom", path: [key], message });
    const ways = ([...tokenSources, "username", "sigv4"] as const).filter((key) => host[key] !== undefined);
    if (ways.length > 1) refuse(ways[1]!, `give only one of ${ways.join(" and ")}`);
    if ((host.username === undefined) !== (host.password === undefined))
      refuse(host.username === undefined ? "username" : "password", "give both username and password");
    if (host.tokenLifetime !== undefined && !host.tokenCommand && !host.oauth2)
      refuse("tokenLifetime", "only tokenCommand and oauth2 can get a new token: give one of them, or remove this");
    if (host.tokenHeader !== undefined && tokenSources.every((key) => host[key] === undefined))
      refuse("tokenHeader", `there is no token: give one of ${tokenSources.join(", ")}`);
  });

export type HostCredentials = z.output<typeof hostSchema>;

/** The `credentials` section of an environment file. */
export const credentialsSchema = z
  .record(z.string(), hostSchema)
  .superRefine((hosts, context) => {
    const seen = new Set<string | undefined>();
    for (const [host, settings] of Object.entries(hosts)) {
      const refuse = (message: string): void => context.addIssue({ code: "custom", path: [host], message });
      const origin = originOf(host);
      if (origin === undefined)
        refuse("name one host, without a path or *, such as api.example.com or http://shop:8080");
      else if (seen.has(origin)) refuse(`${origin} is listed twice: merge the two`);
      else if (settings.tls && origin.startsWith("http:")) refuse("http has no certificates: use https, or remove tls");
      else if (settings.allow && !hasLogin(settings)) refuse("allow limits a login: give one, or remove allow");
      seen.add(origin);
    }
  })
  .register(keys, { addressOf: originOf });

/** The key that says how a host is logged in to, unless that is by a certificate alone. */
export function loginKey(settings: HostCredentials): string | undefined {
  return ([...tokenSources, "sigv4", "password", "headers"] as const).find((key) => settings[key]);
}

/** The entries under `credentials` for a `host:port`, whatever their scheme. */
export function credentialsAt(
  address: string,
  credentials: Readonly<Record<string, HostCredentials>> = {},
): [name: string, settings: HostCredentials][] {
  const origins = ["https", "http"].map((scheme) => originOf(`${scheme}://${address}`));
  return Object.entries(credentials).filter(([name]) => origins.includes(originOf(name)));
}

/** A CA alone is no secret. */
export function hasLogin(settings: HostCredentials): boolean {
  return (loginKey(settings) ?? settings.tls?.cert) !== undefined;
}

/**
 * Whether the responses of a host have to stay out of all records. What a login can read may be anybody's data, which
 * no mask would recognise.
 * A client certificate, `prometheus.token`, and a drill's header or field with a name such as `api_key` count as logins
 * too. A verdict still reveals whether a private response matched the drill's `expect`.
 *
 * @param logsIn true if the request has a login that isn't the host's
 */
export function hasPrivateResponses(settings: HostCredentials = {}, logsIn = hasLogin(settings)): boolean {
  return logsIn && settings.quoteResponses !== true;
}
