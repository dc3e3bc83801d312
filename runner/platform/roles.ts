/** Asks machines and pods whether they hold a role, or are healthy. */
import { isIPv6 } from "node:net";
import { quoted } from "../../scenarios/shell.ts";
import { requestSchema } from "../../scenarios/traffic.ts";
import {
  DeadlineExceeded,
  ExpectedError,
  matchesPatterns,
  messageOf,
  timedOut,
  truncated,
  withDeadline,
  type Clock,
  type Labels,
  type Mask,
  type NodeIdentity,
} from "../core/index.ts";
import { candidateFields, unhashedScripts, type Environment, type RoleLookup } from "../environment/index.ts";
import { askBrokers } from "./brokers.ts";
import type { EventLog } from "./events/index.ts";
import type { HttpClient } from "./http/index.ts";
import { printable, type CommandsClient, type MachinesClient } from "./machines/index.ts";
import type { DnsClient } from "./network.ts";

/** A machine or pod that may hold a role. */
export interface Candidate {
  readonly id: string;
  readonly name: string;
  readonly address: string | undefined;
  readonly namespace?: string;
  readonly node?: string | undefined;
  /** What links a pod's node to a machine, if the nodes were read. */
  readonly nodeIdentity?: NodeIdentity | undefined;
  readonly workload?: string | undefined;
  readonly labels?: Labels;
  /** While it is asked at one of a lookup's `ports`. */
  readonly port?: number;
}

interface Reply {
  /** Undefined if it said neither yes nor no. */
  readonly holds: boolean | undefined;
  /** `status 503` */
  readonly says: string;
}

export interface RoleAnswer extends Reply {
  readonly candidate: Candidate;
  /** The clock time of the answer, or of giving up. */
  readonly atMs: number;
  /** The one of the lookup's `ports` that holds the role. */
  readonly port?: number | undefined;
}

/** Never throws, unless the signal aborts. */
export type AskCandidate = (candidate: Candidate, timeoutMs: number, signal?: AbortSignal) => Promise<RoleAnswer>;

export interface RolesClient {
  /** @throws ExpectedError if its command can't or must not be run */
  open(lookup: RoleLookup, purpose?: "role" | "health-check"): Promise<AskCandidate>;
}

interface Links {
  readonly clock: Clock;
  readonly mask: Mask;
  http(): Promise<HttpClient>;
  commands(): Promise<CommandsClient>;
  machines(): Promise<MachinesClient>;
  events(): Promise<EventLog>;
  dns(): Promise<DnsClient>;
}

type Ask = (candidate: Candidate, signal: AbortSignal) => Promise<Reply>;

/** A rejected login, a crash or a gateway's error. Standbys use other errors for no: Patroni 503, Vault 429. */
const statusesWithoutAnswer = [401, 403, 407, 408, 500, 502, 504];
const maxReplyLength = 200;

export function connectRoles(environment: Environment, links: Links): RolesClient {
  const { clock, mask } = links;
  return {
    async open(lookup, purpose = "role") {
      const ask: Ask = lookup.label
        ? byLabel(lookup.label)
        : lookup.url
          ? byUrl(lookup, await links.http(), purpose === "role")
          : lookup.broker
            ? askBrokers(lookup, await links.events(), await links.dns())
            : await byCommand(lookup, environment, links);
      const askOne: AskCandidate = async (candidate, timeoutMs, stop) => {
        const asking = withDeadline(clock, timeoutMs, candidate.name, (signal) => ask(candidate, signal), stop);
        const { holds, says } = await asking.catch((error: unknown): Reply => {
          stop?.throwIfAborted();
          return { holds: undefined, says: error instanceof DeadlineExceeded ? timedOut(timeoutMs) : messageOf(error) };
        });
        const shown = printable(says, (text) => mask.text(text)).replaceAll(/\s+/g, " ");
        return { candidate, holds, says: truncated(shown, maxReplyLength), atMs: clock.now() };
      };
      return lookup.ports ? atEachPort(askOne, lookup.ports) : askOne;
    },
  };
}

/** A machine holds a role if exactly one of its servers does. With two, nobody can say which to hit. */
function atEachPort(ask: AskCandidate, ports: readonly number[]): AskCandidate {
  return async (candidate, timeoutMs, signal) => {
    const answers = await Promise.all(ports.map((port) => ask({ ...candidate, port }, timeoutMs, signal)));
    const [holder, second] = answers.filter(({ holds }) => holds);
    const isUnsure = holder ? second !== undefined : answers.some(({ holds }) => holds === undefined);
    return {
      candidate,
      holds: isUnsure ? undefined : holder !== undefined,
      says: answers.map((one) => `port ${one.candidate.port!}: ${one.says}`).join("; "),
      atMs: Math.max(...answers.map(({ atMs }) => atMs)),
      port: holder?.candidate.port,
    };
  };
}

function byLabel(wanted: Labels): Ask {
  return async ({ labels = {} }) => ({
    holds: matchesPatterns(labels, wanted),
    says: Object.keys(wanted)
      .map((key) => (key in labels ? `label ${key}=${labels[key]!}` : `no label ${key}`))
      .join(", "),
  });
}

/** Whoever can tag a machine chooses its name, which must not become an option, or another part of a URL. */
function fieldOf(candidate: Candidate, field: string): string {
  if (field === "port") return String(candidate.port);
  const value = candidate[field as "address" | "name" | "namespace"];
  if (value === undefined) throw new Error(`it has no ${field}`);
  if (!/^\w[\w.-]*$/.test(value) && !isIPv6(value)) throw new Error(`its ${field} is not a valid host name`);
  return value;
}

function byUrl({ url: template = "", expect: given }: RoleLookup, http: HttpClient, isRole: boolean): Ask {
  // A former primary may report an error and still call itself the primary.
  const isByBody =
    (given?.json ?? given?.body ?? given?.bodyMatches) !== undefined && String(given?.status ?? "2xx") === "2xx";
  const expect = isRole && isByBody ? { ...given, status: ["2xx", 429, 503] } : given;
  return async (candidate, signal) => {
    const url = template.replaceAll(candidateFields, (_, field: string) => {
      const value = fieldOf(candidate, field);
      return isIPv6(value) ? `[${value}]` : value;
    });
    const sender = http.sender(requestSchema.parse({ url, expect, connection: "close" }), true);
    try {
      await sender.ready?.();
      signal.throwIfAborted();
      const { promise, resolve, reject } = Promise.withResolvers<Parameters<Parameters<typeof sender.send>[0]>>();
      const cancel = sender.send((...result) => resolve(result));
      signal.addEventListener("abort", () => (cancel(), reject(signal.reason)), { once: true });
      const [pending, response, details] = await promise;
      const outcome = await pending;
      const explain = (): string => details?.explain?.() ?? details?.why ?? outcome;
      if (!response || outcome === "unknown") return { holds: undefined, says: explain() };
      const says = outcome === "wrong answer" ? explain() : `status ${response.status}`;
      if (outcome === "ok") return { holds: true, says };
      return { holds: statusesWithoutAnswer.includes(response.status) ? undefined : false, says };
    } finally {
      sender.close();
    }
  };
}

async function byCommand(lookup: RoleLookup, { commands = {} }: Environment, links: Links): Promise<Ask> {
  const command = commands[lookup.command!]!;
  const { run, folder = ".", timeout: timeoutMs, secrets } = command;
  const wordsFor = (candidate: Candidate): string[] =>
    run.map((word, index) =>
      index > 0 && (/^\$(?:address|name|namespace)$/.test(word) || (lookup.ports && word === "$port"))
        ? fieldOf(candidate, word.slice(1))
        : word,
    );
  if (lookup.onMachine) {
    const machines = await links.machines();
    return async (candidate, signal) => {
      // Both outputs come back as one, and a warning must not turn a yes into a no.
      const script = `out=$(${wordsFor(candidate).map(quoted).join(" ")} < /dev/null) && code=0 || code=$?
printf '\\nlookup %s %s\\n' "$code" "$(printf %s "$out" | tr '\\r\\n' '  ')"`;
      const { output } = await machines.run(candidate, script, { signal });
      const [line, code, stdout] = /^lookup (\d+) ?(.*)$/m.exec(output) ?? [];
      if (line === undefined) return { holds: undefined, says: "the shell ended before the command did" };
      return commandReply(lookup, Number(code), stdout);
    };
  }
  const client = await links.commands();
  const problem = unhashedScripts(command)[0] ?? (await client.missing({ words: run, folder }));
  if (problem !== undefined)
    throw new ExpectedError(`${problem} (commands.${lookup.command!} in the environment file)`);
  return async (candidate, signal) => {
    const invocation = { words: wordsFor(candidate), folder, timeoutMs, secrets };
    const { exit, stdout } = await client.capture(invocation, signal);
    if (typeof exit === "number") return commandReply(lookup, exit, stdout);
    return { holds: undefined, says: exit === "timeout" ? timedOut(timeoutMs) : `killed by ${exit}` };
  };
}

function commandReply({ output, matches }: RoleLookup, code: number, stdout: string | undefined): Reply {
  const says = `exit code ${code}`;
  if ((output ?? matches) === undefined) return { holds: code > 1 ? undefined : code === 0, says };
  // A pipeline whose first program fails prints nothing, and still exits with 0.
  if (code !== 0 || !stdout?.trim()) return { holds: undefined, says: code === 0 ? `no output, ${says}` : says };
  const inOneLine = (text: string): string => text.trim().replaceAll(/\s+/g, " ");
  const text = inOneLine(stdout);
  const holds = matches === undefined ? text === inOneLine(output!) : new RegExp(matches).test(text);
  return { holds, says: `its output is ${holds ? "" : "not "}as expected` };
}
