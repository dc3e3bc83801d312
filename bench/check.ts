/**
 * The CPU time and memory of the package's `firedrill check`: on small histories that have to be searched for an order,
 * and on long histories of etcd. Each answer is compared with what was done to the history.
 *
 * If `FIREDRILL_PORCUPINE` names a program, the histories that both can read are also checked with that. It is given the
 * file, and exits with 0 if that is linearizable, with 1 if not, and with 4 if it gave up.
 */
import "../test/isolation/script.ts";
import { historyVersion, recordLine } from "../runner/consistency/records.ts";
import { etcdLog, type EtcdLogOptions } from "../test/runner/consistency/etcd-log.ts";
import { jepsenLog, registerHistory } from "../test/runner/consistency/register-log.ts";
import { storeLog } from "../test/runner/consistency/store-log.ts";
import { printFigures, type Figure } from "./figures.ts";
import { buildPackage, byTurns, memoryFigure, node, scratchFile, start, sum } from "./measure.ts";

const built = buildPackage();
const check = (text: string, expected: Parameters<typeof node>[1]) =>
  node([built, "check", scratchFile("history", text)], expected);
const store = (loses: boolean) => storeLog({ seed: 1, operations: 2_000, clients: 50, loses });
const [whole, lossy] = [store(false), store(true)];
const register = (seed: number): string =>
  jepsenLog(registerHistory({ seed, operations: 85, clients: 5, values: 5, lost: [0, 0.05, 0.2][seed % 3]! }));

const of = await byTurns(17, {
  bare: () => node(["-e", "0"]),
  lossy: () => check(lossy.text, { code: 1, says: `append of ${lossy.lost} ` }),
  whole: () => check(whole.text, { says: "linearizable: 2000 operations" }),
  register: (round) => check(register(round), { says: "on 1 key" }),
});
const figure = (what: string, name: Parameters<typeof of>[0], maxRatio: number) => ({
  what,
  measured: of(name, "cpuSeconds"),
  unit: "s of CPU",
  beside: { what: "node -e 0", measured: of("bare", "cpuSeconds") },
  maxRatio,
});
printFigures([
  figure("a store, 2,000 operations of 50 clients, one append lost", "lossy", 3),
  figure("… nothing lost", "whole", 3),
  figure("a register, 85 operations", "register", 2),
]);

const operations = 300_000;
const recordedPerSecond = 1_000;
/** With 48 MB for `node -e 0`, this is just under 1 GB. */
const memoryRatio = 20;

async function etcdFigures(what: string, options: Omit<EtcdLogOptions, "seed" | "operations">): Promise<Figure[]> {
  const head = recordLine({ firedrill: "etcd-history", version: historyVersion });
  const expected = options.bug ? { code: 1, says: "BROKEN   linearizability" } : { says: "held     linearizability" };
  const checkOf = (count: number, wanted: Parameters<typeof node>[1]) => {
    const lines = Array.from(etcdLog({ ...options, seed: 1, operations: count }), recordLine);
    const path = scratchFile(`etcd-${count}`, head + lines.join(""));
    return () => node([built, "check", path], wanted);
  };
  const candidates = {
    long: checkOf(operations, expected),
    tenth: checkOf(operations / 10, expected),
    startUp: checkOf(10, {}),
  };
  const taken = await byTurns(3, candidates, { warmUp: false });
  const beyondStartUp = (name: "long" | "tenth"): number => taken(name, "cpuSeconds") - taken("startUp", "cpuSeconds");
  return [
    {
      what: `300,000 operations on ${what}`,
      measured: taken("long", "seconds"),
      unit: "s",
      beside: { what: "recording them", measured: operations / recordedPerSecond },
      maxRatio: 1,
    },
    {
      what: "… beyond start-up",
      measured: beyondStartUp("long"),
      unit: "s of CPU",
      beside: { what: "a tenth of them", measured: beyondStartUp("tenth") },
      maxRatio: 12,
    },
    await memoryFigure("… memory", taken("long", "megabytes"), memoryRatio),
  ];
}

printFigures([
  ...(await etcdFigures("three members", { members: 3 })),
  ...(await etcdFigures("one member", { members: 1 })),
  ...(await etcdFigures("three members that forget revisions", { members: 3, bug: "forgets" })),
  ...(await etcdFigures("one member that miscounts versions", { members: 1, bug: "miscounts" })),
]);

/** These figures have no limit: on a small history, Node takes longer to start than porcupine takes in all. */
async function besidePorcupine(program: string, what: string, text: string, code = 0): Promise<Figure> {
  const path = scratchFile("shared", text);
  let peer = "porcupine";
  const runPeer = async (): Promise<{ cpuSeconds: number }> => {
    const timed = 'TIMEFORMAT="%U %S"; time "$0" "$1"';
    const { child, ended } = start("bash", ["-c", timed, program, path], { codes: [code, 4] });
    const { stderr } = await ended;
    if (child.exitCode === 4) peer = "porcupine gave up after";
    return { cpuSeconds: sum(stderr.trim().split(/\s/).slice(-2).map(Number)) };
  };
  const runOwn = (): Promise<{ cpuSeconds: number }> => node([built, "check", path], { code });
  const taken = await byTurns(3, { own: runOwn, peer: runPeer }, { warmUp: false });
  const beside = { what: peer, measured: taken("peer", "cpuSeconds") };
  return { what, measured: taken("own", "cpuSeconds"), unit: "s of CPU", beside };
}

const porcupine = process.env["FIREDRILL_PORCUPINE"];
if (porcupine !== undefined) {
  const longRegister = registerHistory({ seed: 1, operations: 100_000, clients: 5, values: 5, lost: 0 });
  const calmStore = storeLog({ seed: 1, operations: 2_000, clients: 10, loses: false });
  printFigures([
    await besidePorcupine(porcupine, "a register, 85 operations", register(1)),
    await besidePorcupine(porcupine, "… 100,000 operations", jepsenLog(longRegister)),
    await besidePorcupine(porcupine, "a store, 2,000 operations of 10 clients", calmStore.text),
    await besidePorcupine(porcupine, "… of 50 clients", whole.text),
    await besidePorcupine(porcupine, "… with one append lost", lossy.text, 1),
  ]);
}
