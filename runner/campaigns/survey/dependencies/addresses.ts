/** Finds addresses in configuration. Only hosts and ports leave this file, and none that could be part of a password. */

export interface Address {
  readonly host: string;
  readonly port?: number;
  /** It may be any word, so it only counts if a Service has that name. */
  readonly isGuess?: boolean;
}

const secretWord = String.raw`(?:password|passwd|passphrase|pass|pwd|secret|token|credentials?|(?:api|access|secret|private|account|[_.-])key)`;
const secretKey = new RegExp(`${secretWord}$|passw(or)?d(?!.*(url|uri|host|addr))`, "i");
const hostKey = /(host(name)?|addr(ess(es)?)?|server|endpoint|broker|upstream|backend|service|data source|ur[il])s?$/i;
/** Addresses that the application doesn't call. This also skips a real dependency in `SCHEMA_REGISTRY_URL`. */
const inboundKey = /listen|bind|advertise|no_?proxy|allowed|cors|xmlns|schema/i;

/** In one pass, so that a password inside a URL stays with its URL, and a URL inside a password with its password. */
const urlOrSecret = new RegExp(
  [
    String.raw`\b(?<scheme>[a-z][a-z\d+]{0,30}):\/\/(?<rest>(?:(?![,;|](?:[\w-]+=)?\w+:\/\/|",)\S)+)`,
    String.raw`(?<!\S)\S*@tcp\((?<dsn>[^)\s]+)\)\S*`,
    String.raw`${secretWord}["']?\s*[=:>]\s*(?:"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\{[^}]*\}|(?:(?![;\s][\w ]{1,30}=).)*)`,
    String.raw`(?:password|requirepass)\s+\S+`,
  ].join("|"),
  "gi",
);
const hostPattern = String.raw`\[[\da-f:.]+\]|[a-z\d][a-z\d.-]{0,252}`;
const wholeAddress = new RegExp(`^(${hostPattern})(?::(\\d{1,5}))?$`, "i");
const hostAndPort = new RegExp(String.raw`(?<![^\s"'=,;([>@])(?:${hostPattern}):\d{2,5}(?![^\s"',;)\]</])`, "gi");
const assignment = /(?<![\w.-])(data source|[\w.-]+)["']?\s*[=:]\s*["']?(?:tcp:)?([\w.,-]+)(?![^\s"';}])/gi;

const defaultPorts = new Map(Object.entries({ http: 80, ws: 80, https: 443, wss: 443 }));
/** What follows these is no host. */
const hostless = /^(file|unix|sqlite\d?|s3a?|gs|classpath)$/i;

/** `db`, `db:5432` or `[fd00::1]:5432`; undefined for anything else. */
export function parseAddress(text: string): Address | undefined {
  const [, host, port] = wholeAddress.exec(text) ?? [];
  if (host === undefined || Number(port) < 1 || Number(port) > 65_535) return undefined;
  return { host: host.toLowerCase().replaceAll(/^\[|[\].]$/g, ""), ...(port && { port: Number(port) }) };
}

/** @param key the name of the variable, flag or file */
export function addressesIn(key: string, value: string): Address[] {
  if (secretKey.test(key) || inboundKey.test(key)) return [];
  const whole = value.split(",").map((one) => parseAddress(one.trim()));
  if (whole.every((one) => one !== undefined))
    return whole.map((one) => ({ ...one, isGuess: one.port === undefined && !hostKey.test(key) }));
  return value
    .split("\n")
    .filter((line) => !/^\s*(#|\/\/|;|<!)|xmlns|schemaLocation/.test(line))
    .filter((line) => !inboundKey.test(/^\s*"?([\w$.-]*)/.exec(line)![1]!))
    .flatMap(inLine);
}

function inLine(line: string): Address[] {
  const inUrls = [...line.matchAll(urlOrSecret)].flatMap(({ groups: { scheme, rest = "", dsn = "" } = {} }) =>
    scheme === undefined ? listed(dsn) : inUrl(scheme, rest),
  );
  const plain = line.replaceAll(urlOrSecret, " ").replaceAll(/(?<!\S)\S*@/g, " ");
  return [
    ...inUrls,
    ...(plain.match(hostAndPort) ?? []).flatMap(listed),
    ...[...plain.matchAll(assignment)].flatMap(([, key = "", hosts = ""]) =>
      hostKey.test(key) && !inboundKey.test(key) ? listed(hosts) : [],
    ),
  ];
}

/** Not `URL.parse`: connection strings list several hosts, and often leave their passwords unescaped. */
function inUrl(scheme: string, rest: string): Address[] {
  if (hostless.test(scheme)) return [];
  const port = defaultPorts.get(scheme.toLowerCase());
  const hostsAt = (text: string): Address[] =>
    listed(/^[^/?#;"'<)}\\]*/.exec(text)![0]).map((one) => ({ ...(port && { port }), ...one }));
  if (scheme === "dns") return hostsAt(rest.slice(rest.indexOf("/") + 1));
  const at = rest.lastIndexOf("@");
  if (!/[/?#;]/.test(rest.slice(0, at + 1))) return hostsAt(rest.slice(at + 1));
  // The password may be on either side of the @.
  return rest.split("@").flatMap((part) => hostsAt(part).map(({ host }) => ({ host, isGuess: true })));
}

function listed(text: string): Address[] {
  return text.split(",").flatMap((one) => parseAddress(one) ?? []);
}
