import { askOnce, type Answer } from "./ask-once.ts";
import { messageOf } from "./errors.ts";
import { clientPort, etcdRoot, members, peerPort, type Member } from "./names.ts";

interface MemberHealth {
  readonly member: Member;
  readonly address: string | undefined;
  /** Serves linearizable requests: it is up, and knows a leader. */
  readonly healthy: boolean;
  readonly trouble: string | undefined;
  /** Ids as decimal numbers, as etcd's gateway gives them. */
  readonly clusterId: string | undefined;
  readonly memberId: string | undefined;
  readonly leaderId: string | undefined;
  readonly version: string | undefined;
  /** The whole cluster has one: no member reports healthy then. */
  readonly hasAlarm?: true;
}

export interface ClusterHealth {
  readonly members: readonly MemberHealth[];
  /** All nine are healthy, in one cluster, and follow one leader. */
  readonly whole: boolean;
  /** Hexadecimal, as etcdctl prints it; undefined while nobody answers. */
  readonly clusterId: string | undefined;
}

export async function clusterHealth(addressOf: (name: string) => string | undefined): Promise<ClusterHealth> {
  const answers = await Promise.all(members.map((member) => memberHealth(member, addressOf(member.name))));
  const clusters = new Set(answers.map((each) => each.clusterId));
  const leaders = new Set(answers.map((each) => each.leaderId));
  const whole = answers.every((each) => each.healthy) && clusters.size === 1 && leaders.size === 1;
  const clusterId = answers.find((each) => each.clusterId)?.clusterId;
  return { members: answers, whole, clusterId: clusterId === undefined ? undefined : BigInt(clusterId).toString(16) };
}

async function memberHealth(member: Member, address: string | undefined): Promise<MemberHealth> {
  const nothing = {
    member,
    address,
    healthy: false,
    clusterId: undefined,
    memberId: undefined,
    leaderId: undefined,
    version: undefined,
  };
  if (address === undefined) return { ...nothing, trouble: "has no address" };
  try {
    const status = (await askEtcd(address, "POST", "/v3/maintenance/status")) as Status;
    const leaderId = status.leader === undefined || status.leader === "0" ? undefined : status.leader;
    const answer = {
      ...nothing,
      clusterId: status.header?.cluster_id,
      memberId: status.header?.member_id,
      leaderId,
      version: status.version,
      ...(status.errors?.some((text) => text.includes("alarm:")) ? { hasAlarm: true as const } : {}),
    };
    if (leaderId === undefined) return { ...answer, trouble: "has no leader" };
    const health = (await askEtcd(address, "GET", "/health")) as { health?: string };
    return health.health === "true"
      ? { ...answer, healthy: true, trouble: undefined }
      : { ...answer, trouble: "reports that it is not healthy" };
  } catch (error) {
    return { ...nothing, trouble: messageOf(error) };
  }
}

export async function endAlarms({ members: all }: ClusterHealth): Promise<void> {
  const address = all.find(({ hasAlarm }) => hasAlarm)?.address;
  if (address === undefined) return;
  const alarm = (asked: object): Promise<unknown> => askEtcd(address, "POST", "/v3/maintenance/alarm", asked);
  const { alarms = [] } = (await alarm({ action: "GET" })) as { readonly alarms?: readonly object[] };
  for (const one of alarms) await alarm({ ...one, action: "DEACTIVATE" });
}

export async function answersPeers(address: string | undefined): Promise<boolean> {
  if (address === undefined) return false;
  try {
    await askEtcd(address, "GET", "/members", {}, peerPort);
    return true;
  } catch {
    return false;
  }
}

interface Status {
  readonly header?: { readonly cluster_id?: string; readonly member_id?: string };
  readonly leader?: string;
  readonly version?: string;
  readonly errors?: readonly string[];
}

const answerWithinMs = 1_500;

const tokens = new Map<string, string>();

/** Uses etcd's JSON gateway, logging in if required: a client library would add a quarter of a second at start. */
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
