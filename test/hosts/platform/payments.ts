// What the databases have in common: a payments API in front, and a witness of what became of its payments.
import { cpSync } from "node:fs";
import { parse } from "yaml";
import type { JudgedRun } from "../../../runner/judging/index.ts";
import { afterTest, root, textAt } from "../../scratch.ts";
import { witnessed, type Witness } from "../../witness/witnessed.ts";
import type { Hosts } from "./hosts.ts";
import { addresses, members, paymentsUrl, type Member } from "./layout.ts";
import { service, type Files } from "./services.ts";
import { newUser } from "./user.ts";

export const paymentsApi = (mode: "redis" | "redis-wait" | "galera"): Files => ({
  "payments-api.py": textAt(import.meta.dirname, "payments-api.py"),
  ...service(
    "payments",
    `/usr/bin/python3 /var/config/payments-api.py ${mode} ${members.map((name) => addresses[name]).join(" ")}`,
    "ExecStartPre=/usr/bin/truncate --size 0 /var/log/acknowledged.ndjson",
  ),
});

/** The first drill of the manual's page on failover, for this API, with these keys added or replaced. */
export function lostPayments(fault: object = {}, recovery: object = {}): object {
  const [, text] = /```yaml\n(name: lost-payments[^]*?)```/.exec(textAt(root, "docs/how-to/failover.md"))!;
  const drill = parse(text!.replaceAll("http://api/payments", paymentsUrl)) as {
    probes: { pay: object };
    faults: [object];
    recovery: object;
  };
  return {
    ...drill,
    // If no request times out, firedrill and the API agree on what was acknowledged, however slow the machine is.
    probes: { ...drill.probes, pay: { ...drill.probes.pay, timeout: "10s" } },
    faults: [{ ...drill.faults[0], ...fault }],
    recovery: { ...drill.recovery, ...recovery },
  };
}

/** How a database's own client reads it. The scripts run on each member. */
export interface Reader {
  /** How many members accept writes at rest. */
  readonly primaries: number;
  /** Prints `primary`, `replica`, or `outside` if it runs but doesn't replicate. Anything else is a transition. */
  readonly state: string;
  /** Prints the same on all members that have caught up. */
  readonly position: string;
  /** Prints the id of each booking. */
  readonly ids: string;
}

export interface Bank extends Hosts {
  readonly reader: Reader;
}

interface Payments {
  readonly primaries: readonly Member[];
  readonly outside: readonly Member[];
  /** In the API's log of acknowledgements, and on no member of the cluster. Sorted. */
  readonly lost: readonly string[];
  readonly twice: readonly string[];
}

const lines = (text: string): string[] => text.split("\n").filter(Boolean);

interface RunOptions {
  /** The drill's parameters, as `name=value`. */
  readonly set?: readonly string[];
  readonly healthChecks?: object;
  /** A member that the test keeps from rejoining, so that the cluster comes to rest without it. */
  readonly lockedOut?: Member;
}

/**
 * Runs a drill, given by its name or its keys, and expects this exit code. Once the database is at rest, the report has
 * to list exactly the payments that are lost or doubled.
 */
export async function runWitnessed(
  bank: Bank,
  code: number,
  drill: string | object,
  { set = [], healthChecks, lockedOut }: RunOptions = {},
) {
  const user = newUser(bank, { healthChecks });
  const keep = process.env["FIREDRILL_TEST_KEEP"];
  if (keep) afterTest(() => user.runs.isEmpty() || cpSync(user.runs.path, keep, { recursive: true }));
  const options = ["--env", "environments/default.yaml", "--yes", ...set.flatMap((one) => ["--set", one])];
  const { ended, seen } = await witnessed(paymentsWitness(bank, lockedOut), user.runs, () =>
    user.expectExit(code, "run", typeof drill === "string" ? drill : user.drill(drill), ...options),
  );
  if (process.env["FIREDRILL_TEST_SHOW"]) console.log(ended.stdout);
  return { ...user.runs.report(), stdout: ended.stdout, seen };
}

function paymentsWitness(hosts: Bank, lockedOut?: Member): Witness<Payments> {
  const { reader } = hosts;
  const ask = (names: readonly Member[], script: string): Promise<string[]> =>
    Promise.all(names.map((name) => hosts.sh(name, `(${script}) 2>&1 || echo "failed on ${name}"`)));
  const look = async () => {
    const states = await ask(members, reader.state);
    const having = (...wanted: string[]): Member[] => members.filter((_, at) => wanted.includes(states[at]!));
    return { states, primaries: having("primary"), inside: having("primary", "replica"), outside: having("outside") };
  };
  return {
    async unsettled() {
      const { states, primaries, inside, outside } = await look();
      const isSettled = (name: Member): boolean =>
        inside.includes(name) || (name === lockedOut && outside.includes(name));
      if (!members.every(isSettled) || primaries.length !== Math.min(reader.primaries, inside.length))
        return members.map((name, at) => `${name}: ${states[at]}`);
      const positions = await ask(inside, reader.position);
      return new Set(positions).size === 1 ? [] : [`the members differ: ${positions.join(", ")}`];
    },
    async stop() {
      const { primaries, inside, outside } = await look();
      const copies = await Promise.all(inside.map(async (name) => lines(await hosts.sh(name, reader.ids))));
      const acknowledged = lines(await hosts.sh("app", "jq -r .id /var/log/acknowledged.ndjson"));
      const stored = new Set(copies.flat());
      const twice = copies.flatMap((ids) => ids.filter((id, at) => ids.indexOf(id) !== at));
      const lost = acknowledged.filter((id) => !stored.has(id));
      return { primaries, outside, lost: [...new Set(lost)].sort(), twice: [...new Set(twice)].sort() };
    },
    contradictions,
  };
}

function contradictions({ verdict, writes = [] }: JudgedRun, { lost, twice, outside }: Payments): string[] {
  const isHeld = verdict.value === "held";
  // A process is named after its machine: `redis-server on m1`.
  const unchecked = (verdict.unchecked ?? []).flatMap(({ code, names }) =>
    code === "health" ? names.map((name) => name.split(" on ").at(-1)) : [],
  );
  const compare = (what: string, seen: readonly string[], reported: readonly string[]): string[] => {
    const wrong = [...seen.filter((id) => !reported.includes(id)), ...reported.filter((id) => !seen.includes(id))];
    if (wrong.length === 0) return [];
    return [
      `${seen.length} payments were ${what}, and the report lists ${reported.length}; it is wrong about ${wrong[0]}`,
    ];
  };
  return [
    ...compare(
      "lost",
      lost,
      writes.flatMap((one) => one.lost.ids),
    ),
    ...compare(
      "booked twice",
      twice,
      writes.flatMap((one) => one.duplicated.ids),
    ),
    ...(isHeld && lost.length > 0 ? ["it held, although payments were lost"] : []),
    ...outside
      .filter((name) => isHeld && !unchecked.includes(name))
      .map((name) => `${name} never rejoined, and the report doesn't say that it left that unchecked`),
  ];
}
