import { getCACertificates } from "node:tls";
import { isSecretName } from "../../../scenarios/passwords.ts";
import { readText } from "../../../scenarios/read-file.ts";
import { pathText } from "../../../scenarios/yaml-tree.ts";
import { asBadFile, ExpectedError, Refused, type Clock, type Mask } from "../../core/index.ts";
import {
  hasLogin,
  hasPrivateResponses,
  loginKey,
  originOf,
  type Environment,
  type HostCredentials,
} from "../../environment/index.ts";
import { pemLimitBytes, whyUnusable } from "../tls.ts";
import { isAllowed } from "./allow.ts";
import { whyExposed } from "./destination.ts";
import { LoginFailed, type Credentials, type Destination, type Login } from "./login.ts";
import { watchRejections, type RejectionWatch } from "./rejections.ts";
import { Session, type GrantSource } from "./session.ts";

export interface CredentialsOptions {
  readonly clock: Clock;
  readonly mask: Mask;
  /** Undefined in an observer. */
  readonly sourceOf:
    | ((settings: HostCredentials, tlsFor: (issuer?: string) => Login["tls"]) => GrantSource)
    | undefined;
}

interface Host {
  readonly origin: string;
  readonly setting: string;
  readonly settings: HostCredentials;
  /** Throws if its files are unusable, which only matters to drills that go there. */
  tls(): Login["tls"];
  session?: Session;
}

const noHeaders = {};
const anonymous = {
  isPrivate: false,
  whyNotAllowed: () => undefined,
  ready: async () => {},
  headers: () => noHeaders,
  answered: () => true,
  redact: (text: string) => text,
};

/** Credentials go to the one scheme, host and port that they are listed for. */
export async function openCredentials(
  { credentials = {}, traffic }: Pick<Environment, "credentials" | "traffic">,
  { clock, mask, sourceOf }: CredentialsOptions,
): Promise<Credentials> {
  const defaultTls = await readTls("traffic", { ca: traffic?.ca });
  const hosts = new Map<string, Host>();
  for (const [name, settings] of Object.entries(credentials)) {
    const origin = originOf(name)!;
    const setting = pathText(["credentials", name, loginKey(settings) ?? "tls"]);
    hosts.set(origin, {
      origin,
      setting,
      settings,
      tls: await readTls(pathText(["credentials", name, "tls"]), settings.tls),
    });
  }
  const signing = Object.values(credentials).some(({ sigv4 }) => sigv4) ? await import("./sigv4.ts") : undefined;
  const sessions: Session[] = [];
  const watched: { host: Host; watch: RejectionWatch }[] = [];

  const sessionOf = (host: Host): Session => {
    const tlsFor = (issuer?: string): Login["tls"] => {
      if (issuer === undefined) return host.tls();
      const { ca = defaultTls().ca } = host.tls();
      return { ...(ca && { ca: withPublicCas(ca) }), ...hosts.get(new URL(issuer).origin)?.tls() };
    };
    if (!host.session) sessions.push((host.session = new Session(sourceOf?.(host.settings, tlsFor), clock, mask)));
    return host.session;
  };

  const loginTo = (host: Host, tls: Login["tls"], logsIn = hasLogin(host.settings)): Login => {
    const { sigv4 } = host.settings;
    const listed = hosts.get(host.origin)?.settings;
    const [session, url] = [sessionOf(host), new URL(host.origin)];
    const watch = watchRejections(session, clock);
    watched.push({ host, watch });
    return {
      tls,
      setting: host.setting,
      isPrivate: hasPrivateResponses(listed, logsIn),
      whyNotAllowed: (request) =>
        isAllowed(request, listed?.allow)
          ? undefined
          : `the login for ${host.origin} is not allowed for this ${request.method} request; add its path to that host's allow in the environment file`,
      async ready() {
        await session.settled();
        if (!session.valid && sourceOf) throw new LoginFailed({ ...host, why: session.failure! });
      },
      headers: watch.headers,
      answered: watch.answered,
      redact: (text) => session.redact(text),
      ...(sigv4 && { sign: (request) => signing!.signedHeaders(request, url, sigv4, session.last!, clock.wall()) }),
    };
  };

  /** A token that a drill brings along expires like any other. */
  const ofDrill = (destination: Destination, tls: Login["tls"]): Login => {
    const { url, headers = {} } = destination;
    const header = Object.keys(headers).find(isSecretName);
    if (header === undefined) {
      const isPrivate = hasPrivateResponses(hosts.get(new URL(url).origin)?.settings, mayLogIn(destination));
      return { ...anonymous, isPrivate, tls };
    }
    const session = new Session(undefined, clock, mask);
    session.take({ headers: noHeaders, secrets: [] }, Infinity);
    const setting = `the drill's ${header} header`;
    return loginTo({ origin: new URL(url).origin, setting, settings: {}, tls: defaultTls, session }, tls, true);
  };

  return {
    for(destination) {
      const { url, serverName } = destination;
      const host = hosts.get(new URL(url).origin);
      const tls = { ...defaultTls(), ...host?.tls(), ...(serverName && { servername: serverName }) };
      if (!host || !hasLogin(host.settings)) return ofDrill(destination, tls);
      const why = whyExposed(destination, host.settings);
      if (why !== undefined)
        throw new Refused([`a request to ${host.origin} carries credentials, so it can't have ${why}`]);
      return loginTo(host, tls);
    },
    forSection(url, { setting, token }) {
      const { origin } = new URL(url);
      const host = hosts.get(origin);
      const tls = host?.tls() ?? {};
      if (token === undefined) return host ? loginTo(host, tls) : { ...anonymous, tls };
      return loginTo({ origin, setting, settings: { headers: host?.settings.headers, token }, tls: () => tls }, tls);
    },
    problems: () =>
      watched.flatMap(({ host: { origin, setting }, watch }) => {
        const problem = watch.problem();
        return problem ? [{ origin, setting, why: problem.why, agoMs: clock.now() - problem.atMs }] : [];
      }),
    grants: (origins) =>
      Object.fromEntries(
        origins.map((origin) => {
          const { valid, failure = "there is no token yet" } = sessionOf(hosts.get(origin)!);
          if (!valid) return [origin, failure];
          const { expiresMs, ...grant } = valid;
          return [origin, { ...grant, lastsMs: expiresMs === Infinity ? undefined : expiresMs - clock.now() }];
        }),
      ),
    receive(grants) {
      for (const [origin, grant] of Object.entries(grants)) {
        const session = sessionOf(hosts.get(origin)!);
        if (typeof grant === "string") session.failure = grant;
        else session.take(grant, clock.now() + (grant.lastsMs ?? Infinity));
      }
    },
    rejecting: () => watched.flatMap(({ host, watch }) => (watch.isRejected() ? [host.origin] : [])),
    settingOf: (origin) => hosts.get(origin)?.setting,
    renew: (origin) => hosts.get(origin)?.session?.renewEarly(),
    close() {
      for (const session of sessions) session.close();
    },
  };
}

/** Whether a header, a query parameter or a field of the body is named like a login. */
function mayLogIn({ url, headers = {}, body = "" }: Destination): boolean {
  const fields = `${new URL(url).search} ${body}`.match(/[\w-]{1,60}(?="?\s*[:=])/g) ?? [];
  return [...Object.keys(headers), ...fields].some(
    (name) => isSecretName(name) || /auth(?!or)|session|jwt|signature|^sig$|(?:subscription|functions)-key/i.test(name),
  );
}

/** The issuer for a private service may be private too, or public. */
function withPublicCas(ca: string): string {
  return [ca, ...getCACertificates()].join("\n");
}

async function readTls(setting: string, { serverName, ...files }: HostCredentials["tls"] = {}): Promise<Host["tls"]> {
  try {
    const tls: Record<string, string> = serverName === undefined ? {} : { servername: serverName };
    for (const [key, file] of Object.entries(files))
      if (file !== undefined)
        tls[key] = await readText(file, pemLimitBytes).catch(
          asBadFile(`environment: ${setting}.${key} is ${file}, which`),
        );
    const why = (files.ca ?? files.cert) === undefined ? undefined : whyUnusable(tls);
    if (why !== undefined)
      throw new ExpectedError(`environment: ${setting}: ${why}; check ${Object.values(files).join(", ")}`);
    return () => tls;
  } catch (error) {
    return () => {
      throw error;
    };
  }
}
