import { askOnce, type Answer } from "./ask-once.ts";
import { clientPort, etcdRoot } from "./names.ts";

const answerWithinMs = 1_500;

/** Auth tokens from the members of an etcd that requires a login, by address. */
const tokens = new Map<string, string>();

/**
 * One request to etcd's JSON gateway, with a login if etcd requires one; a client library would cost a quarter of a
 * second at start.
 *
 * @throws when there is no response, or an error response
 */
export async function askEtcd(
  host: string,
  method: "GET" | "POST",
  path: string,
  asked: object = {},
  port = clientPort,
): Promise<unknown> {
  const question = {
    host,
    port,
    method,
    path,
    withinMs: answerWithinMs,
    body: method === "POST" ? JSON.stringify(asked) : "",
  };
  const member = `${host}:${port}`;
  const ask = (): Promise<Answer> =>
    askOnce({ ...question, ...(tokens.has(member) ? { headers: { authorization: tokens.get(member)! } } : {}) });
  let answer: Answer;
  try {
    answer = await ask();
  } catch (error) {
    // A rebuilt cluster never answers a request with its predecessor's token.
    tokens.delete(member);
    throw error;
  }
  if (wantsLogin(answer)) {
    tokens.delete(member);
    const { token } = (await askEtcd(host, "POST", "/v3/auth/authenticate", etcdRoot, port)) as {
      readonly token: string;
    };
    tokens.set(member, token);
    answer = await ask();
  }
  const { status, text } = answer;
  if (status !== 200 && status !== 503)
    throw new Error(`answers with HTTP ${status}${text === "" ? "" : `: ${text.slice(0, 200)}`}`);
  try {
    return JSON.parse(text);
  } catch (error) {
    throw new Error("answers with something that is not JSON", { cause: error });
  }
}

function wantsLogin({ status, text }: Answer): boolean {
  return status >= 400 && /user name is empty|invalid auth token|revision .* is old/.test(text);
}

/** Makes the cluster require a login from now on; does nothing if it already does. */
export async function enableAuth(host: string, port = clientPort): Promise<void> {
  const { name, password } = etcdRoot;
  const steps: readonly (readonly [path: string, asked: object])[] = [
    ["user/add", { name, password }],
    ["role/add", { name }],
    ["user/grant", { user: name, role: name }],
    ["enable", {}],
  ];
  for (const [path, asked] of steps) {
    await askEtcd(host, "POST", `/v3/auth/${path}`, asked, port).catch((error: Error) => {
      if (!/already exists|already granted/.test(error.message)) throw error;
    });
  }
}
