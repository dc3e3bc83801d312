import type { AgentOptions } from "node:https";
import { z } from "zod";
import { jsonOf, messageOf, whyNotMaskable, type Mask, type Quote } from "../../core/index.ts";
import type { HostCredentials } from "../../environment/index.ts";
import { getText } from "../get-text.ts";
import { agentFor, type Variables } from "../proxy.ts";
import { parseToken, type Token } from "../token.ts";

type Settings = NonNullable<HostCredentials["oauth2"]>;

interface OAuth2Options {
  readonly variables: Variables;
  readonly userAgent: string;
  readonly mask: Mask;
  readonly quote: Quote;
}

/** One way to tell the issuer who the client is. */
interface ClientAuth {
  /** For an error, if another way was tried before. */
  readonly says: string;
  readonly basic?: string;
  readonly fields?: Readonly<Record<string, string>>;
}

const errorSchema = z.object({ error: z.string(), error_description: z.string().optional() });
/** Those of RFC 6749 and RFC 8707, which hold nobody's data. */
const standardError =
  /^(?:invalid_(?:request|client|grant|scope|target)|unauthorized_client|unsupported_grant_type|access_denied|server_error|temporarily_unavailable)$/;
const secretParameter = /(?:password|secret|token|assertion)$/i;
const rejections = [400, 401, 403];

/** The client credentials grant of RFC 6749, 4.4, unless `params` names another. Redirects are not followed. */
export function oauth2Tokens(
  settings: Settings,
  connection: () => Promise<AgentOptions>,
  { variables, userAgent, mask, quote }: OAuth2Options,
): (signal: AbortSignal) => Promise<Token> {
  const { tokenUrl, scopes, params = {} } = settings;
  let ways = clientAuths(settings);
  for (const { basic } of ways) if (basic !== undefined) mask.add(basic, { of: "oauth2.clientSecret" });
  for (const [name, value] of Object.entries(params))
    if (secretParameter.test(name) && whyNotMaskable(value) === undefined) mask.add(value, { of: name });

  async function post({ basic, fields }: ClientAuth, signal: AbortSignal) {
    const form = new URLSearchParams({
      grant_type: "client_credentials",
      ...(scopes && { scope: scopes.join(" ") }),
      ...params,
      ...fields,
    });
    const headers = {
      "user-agent": userAgent,
      accept: "application/json",
      "content-type": "application/x-www-form-urlencoded",
      ...(basic !== undefined && { authorization: `Basic ${basic}` }),
    };
    // A new connection each time: a fault may have cut the last one.
    const agent = agentFor("credentials.*.oauth2.tokenUrl", tokenUrl, variables, await connection());
    try {
      return await getText(new URL(tokenUrl), { method: "POST", agent, headers, signal }, form.toString());
    } catch (error) {
      throw new Error(`${tokenUrl} can't be reached (${messageOf(error)})`, { cause: error });
    } finally {
      agent.destroy();
    }
  }

  function inWords({ error, error_description: description }: z.output<typeof errorSchema>): string {
    const isStandard = standardError.test(error);
    const text = quote(mask.text([isStandard ? "" : error, description].filter(Boolean).join(": ")).slice(0, 200));
    return [isStandard ? error : "", text].filter(Boolean).join(": ");
  }

  return async (signal) => {
    const reasons = new Map<string, string>();
    for (const way of ways) {
      const { status, text } = await post(way, signal);
      if (status < 300) {
        ways = [way];
        return parseToken(text, tokenUrl);
      }
      const said = errorSchema.safeParse(jsonOf(text)).data;
      const reason = said ? `${status} (${inWords(said)})` : `${status}`;
      if (!reasons.has(reason)) reasons.set(reason, reasons.size === 0 ? reason : `${way.says} ${reason}`);
      // Each further attempt with a user's wrong password would count towards locking the account.
      const isUserRejected = params["grant_type"] === "password" && said?.error === "invalid_grant";
      if (isUserRejected || !rejections.includes(status)) break;
    }
    throw new Error(`${tokenUrl} answered ${[...reasons.values()].join(", and ")}`);
  };
}

/** In the order in which they are tried. */
function clientAuths({ clientId, clientSecret, clientAuth }: Settings): ClientAuth[] {
  if (clientSecret === undefined) return [{ says: "without a secret", fields: { client_id: clientId } }];
  const [encoded, plain] = [
    `${encodeURIComponent(clientId)}:${encodeURIComponent(clientSecret)}`,
    `${clientId}:${clientSecret}`,
  ].map((pair) => Buffer.from(pair).toString("base64")) as [string, string];
  return [
    { says: "with basic authentication", basic: encoded },
    { says: "with the secret in the body", fields: { client_id: clientId, client_secret: clientSecret } },
    // RFC 6749, 2.3.1 has both parts URL-encoded, but many issuers don't decode them.
    ...(plain === encoded ? [] : [{ says: "with the secret not URL-encoded", basic: plain }]),
  ].filter((way) => clientAuth === undefined || (clientAuth === "basic") === "basic" in way);
}
