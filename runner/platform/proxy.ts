import { Agent, type AgentOptions } from "node:https";
import { HttpsProxyAgent } from "hpagent";
import { ExpectedError, messageOf } from "../core/index.ts";

export type Variables = Readonly<Record<string, string | undefined>>;

/**
 * The proxy for requests over https, by the standard variables.
 *
 * @throws ExpectedError if it isn't usable; its value may contain a password, so it isn't shown
 */
export function httpsProxy(variables: Variables): URL | undefined {
  const name = ["https_proxy", "HTTPS_PROXY"].find((one) => variables[one]);
  if (name === undefined) return undefined;
  const text = variables[name]!;
  const url = URL.parse(/^\w+:\/\//.test(text) ? text : `http://${text}`);
  if (url && /^https?:$/.test(url.protocol) && url.hostname !== "") return url;
  throw new ExpectedError(
    `the variable ${name} is not a usable proxy; give an HTTP proxy, such as http://proxy.example.com:3128`,
  );
}

/** Whether NO_PROXY excludes this host: by name, domain or `*`, each optionally with a port. */
export function goesDirectly(host: string, port: number | string, variables: Variables): boolean {
  const entries = (variables["no_proxy"] || variables["NO_PROXY"] || "").split(",").map((entry) =>
    entry
      .trim()
      .toLowerCase()
      .replace(/^\*?\./, ""),
  );
  const name = host.toLowerCase();
  return entries.some(
    (entry) =>
      entry === "*" ||
      (entry !== "" && [name, `${name}:${port}`].some((one) => one === entry || one.endsWith(`.${entry}`))),
  );
}

/** An agent whose connections go through the proxy, except to hosts in NO_PROXY. */
export function agentBehind(proxy: URL, variables: Variables, options: AgentOptions): Agent {
  const agent = new HttpsProxyAgent({ ...options, proxy });
  const tunnel = agent.createConnection.bind(agent);
  agent.createConnection = (to, callback) => {
    if (goesDirectly(String(to.host), String(to.port), variables))
      return Agent.prototype.createConnection.call(agent, to, callback);
    return tunnel(to, (error, socket) => {
      if (!error) return callback?.(null, socket);
      const refused = /^Bad response: (\d+)$/.exec(error.message)?.[1];
      const { code } = error as NodeJS.ErrnoException;
      const why =
        refused === undefined
          ? `can't be reached (${code ?? messageOf(error)})`
          : `does not let us through to ${to.host} (HTTP ${refused})`;
      return callback?.(new ProxyFailure(`the proxy ${proxy.host} ${why}`, code, { cause: error }), socket);
    });
  };
  return agent;
}

export class ProxyFailure extends Error {
  override readonly name = "ProxyFailure";
  /** Node's error code, if any: it decides whether the failure is retried. */
  readonly code: string | undefined;
  constructor(message: string, code: string | undefined, options: ErrorOptions) {
    super(message, options);
    this.code = code;
  }
}
