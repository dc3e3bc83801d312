/**
 * What 5,000 and 20,000 requests a second to a server on loopback cost the sender, and how punctual it is; beside k6,
 * autocannon, and Node's sockets alone.
 *
 *     node bench/http.ts --token             only requests with a token and a unique id, beside k6
 *     node bench/http.ts --ramp              only how closely a surge follows its ramp
 *     node bench/http.ts --punctuality       only how late requests are sent, beside Node's sockets
 *     node bench/http.ts --against <folder>  only plain requests, beside another checkout
 */
import "../test/isolation/script.ts";
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { ascending } from "../runner/core/answer.ts";
import { eventually } from "../test/eventually.ts";
import { printFigures, type Figure } from "./figures.ts";
import { byTurns, costOf, root, scratchFile, start } from "./measure.ts";
import { outside } from "../test/isolation/network.ts";

const { values: only } = parseArgs({
  options: {
    ramp: { type: "boolean" },
    token: { type: "boolean" },
    punctuality: { type: "boolean" },
    against: { type: "string" },
    rounds: { type: "string" },
  },
});
const settleSeconds = 3;
const seconds = 6;
const lasts = settleSeconds + seconds + 1;

const k6Folder = join(root, "test/programs/k6");
if (!existsSync(join(k6Folder, "bin/k6"))) {
  const create = ["create", "--yes", "--quiet", "--prefix", k6Folder];
  execFileSync(...outside("micromamba", ...create, "--override-channels", "--channel", "conda-forge", "k6"), {
    stdio: "inherit",
  });
}

// The server has to be cheap: it shares the processors with its client.
const answer = "HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\ncontent-length: 2\r\n\r\nok";
let answered = 0;
let onRequests: ((count: number) => void) | undefined;
const server = createServer({ noDelay: true }, (socket) => {
  let rest = "";
  socket.setEncoding("latin1").on("data", (text: string) => {
    const requests = (rest + text).split("\r\n\r\n");
    rest = requests.pop()!;
    answered += requests.length;
    onRequests?.(requests.length);
    if (requests.length > 0) socket.write(answer.repeat(requests.length), "latin1");
  });
  socket.on("error", () => socket.destroy());
});
await once(server.listen({ port: 0, host: "127.0.0.1", backlog: 4_096 }), "listening");
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;

async function measure({ child, ended }: ReturnType<typeof start>) {
  // A sender warms up by sending, and some take over a second to load.
  const atStart = answered;
  await Promise.race([eventually("the first request", () => answered > atStart), ended]);
  await Promise.race([sleep(settleSeconds * 1e3), ended]);
  const before = answered;
  const { cpuPercent } = await costOf(child.pid!, seconds);
  const perSecond = (answered - before) / seconds;
  await ended;
  return { cpuPercent, perSecond, cpuMicros: (cpuPercent * 1e4) / perSecond };
}

function startSender(checkout: string, name: string, rate: number, forSeconds: number, ...more: string[]) {
  return start(process.execPath, [join(checkout, `bench/http/${name}.ts`), url, `${rate}`, `${forSeconds}`, ...more]);
}

function sender(checkout: string, name: string, rate: number, ...more: string[]) {
  return () => measure(startSender(checkout, name, rate, lasts, ...more));
}

/** @param params the source of the options of each request */
function k6(rate: number, params = "") {
  const load = { executor: "constant-arrival-rate", rate, duration: `${lasts}s`, preAllocatedVUs: 100 };
  const script = scratchFile(
    "k6.js",
    `import http from "k6/http";
    export const options = ${JSON.stringify({ discardResponseBodies: true, scenarios: { load } })};
    export default () => void http.get("${url}", ${params});`,
  );
  const quietly = ["--no-usage-report", "--address=", "--quiet", "--no-summary", "--no-thresholds"];
  return () => measure(start(join(k6Folder, "bin/k6"), ["run", ...quietly, script]));
}

type Candidate = ReturnType<typeof sender>;

function answeredShare(perSecond: number, rate: number): Figure {
  return { what: "… answered", measured: (100 * perSecond) / rate, unit: "% of requests", limit: 99, atLeast: true };
}

/** By CPU time per answered request, so that a sender gains nothing by falling behind. */
async function beside(what: string, ours: Candidate, name: string, peer: Candidate, share: number): Promise<Figure[]> {
  const of = await byTurns(Number(only.rounds ?? 3), { ours, peer }, { warmUp: false });
  return [
    {
      what: `${what}, CPU`,
      measured: of("ours", "cpuMicros"),
      unit: "µs each",
      maxRatio: share,
      beside: { what: `${name} (sent ${of("peer", "perSecond").toFixed(0)}/s)`, measured: of("peer", "cpuMicros") },
    },
    answeredShare(of("ours", "perSecond"), 5_000),
  ];
}

function withToken(): Promise<Figure[]> {
  // A JWT of the usual size that expires, so that its validity is checked for each request.
  const claims = Buffer.from(JSON.stringify({ exp: Math.round(Date.now() / 1e3) + 3_600, sub: "s".repeat(200) }));
  const token = `eyJhbGciOiJSUzI1NiJ9.${claims.toString("base64url")}.${"s".repeat(342)}`;
  const params = `{ headers: { authorization: "Bearer ${token}", "idempotency-key": crypto.randomUUID() } }`;
  const ours = sender(root, "firedrill", 5_000, token);
  return beside("5,000 a second with a token and a unique id", ours, "k6", k6(5_000, params), 1 / 3);
}

/**
 * Of two equal checkouts, either has the higher median half of the time. So ours is slower if seven of its eight rounds
 * are slower than seven of the other's. That happens by chance once in 198 times, and one odd round can't hide it.
 */
async function against(checkout: string): Promise<Figure[]> {
  const [ours, peer] = [sender(root, "firedrill", 5_000), sender(checkout, "firedrill", 5_000)];
  const of = await byTurns(8, { ours, peer }, { warmUp: false });
  return [
    {
      what: "5,000 plain requests a second, CPU",
      measured: of("ours", "cpuMicros"),
      unit: "µs each",
      beside: { what: checkout, measured: of("peer", "cpuMicros") },
    },
    {
      what: "… our second-best round",
      measured: of("ours", "cpuMicros", (all) => all.toSorted(ascending)[1]!),
      unit: "µs each",
      beside: { what: "its second-worst", measured: of("peer", "cpuMicros", (all) => all.toSorted(ascending).at(-2)!) },
      maxRatio: 1,
    },
    answeredShare(of("ours", "perSecond"), 5_000),
  ];
}

/** What the server gets in each second of a ramp, which is timed from its first request. */
async function ramp(): Promise<Figure[]> {
  const [base, peak] = [1_000, 5_000];
  const counts: number[] = [];
  let firstMs: number | undefined;
  onRequests = (count) => {
    const second = Math.floor((performance.now() - (firstMs ??= performance.now())) / 1e3);
    counts[second] = (counts[second] ?? 0) + count;
  };
  await sender(root, "firedrill", peak, "", [base, settleSeconds * 1e3, seconds * 1e3].join())();
  onRequests = undefined;
  const errors = Array.from({ length: seconds }, (_, second) => {
    const due = base + ((peak - base) * (second + 0.5)) / seconds;
    return (100 * Math.abs((counts[settleSeconds + second] ?? 0) - due)) / due;
  });
  const what = "a ramp from 1,000 to 5,000 a second, off its schedule in the worst second by";
  return [{ what, measured: Math.max(...errors), unit: "% of requests", limit: 2 }];
}

const peers = ["autocannon", "k6", "sockets"] as const;
type Peer = (typeof peers)[number];

/**
 * @param reference for the CPU limit. At a low rate much of the cost is waking up, which autocannon's bursts avoid, so
 *   its cost doesn't vary with the host as ours does. k6 spaces its requests too, but falls behind at a high rate.
 */
async function compare(rate: number, reference: Peer, maxRatio: number): Promise<Figure[]> {
  const own = (name: string): Candidate => sender(root, name, rate);
  const candidates = { ours: own("firedrill"), k6: k6(rate), autocannon: own("autocannon"), sockets: own("sockets") };
  const of = await byTurns(Number(only.rounds ?? 7), candidates, { warmUp: false });
  const what = `${rate.toLocaleString("en")} requests a second`;
  const cpuBeside = (peer: Peer): Figure => ({
    what: `${what}, CPU`,
    measured: of("ours", "cpuPercent"),
    unit: "% of a core",
    beside: { what: `${peer} (sent ${of(peer, "perSecond").toFixed(0)}/s)`, measured: of(peer, "cpuPercent") },
    ...(peer === reference && { maxRatio }),
  });
  return [...peers.map(cpuBeside), answeredShare(of("ours", "perSecond"), rate)];
}

/**
 * At 20,000 requests a second, a full garbage collection delays some of them about twice a minute. A round has to last
 * at least as long as that cycle: in a shorter one, the 99th percentile only says whether a collection fell into it.
 */
async function punctuality(rate: number, maxRatio: number): Promise<Figure> {
  const roundSeconds = settleSeconds + 30;
  const latenessOf = (name: string) => async () => ({
    lateMs: Number((await startSender(root, name, rate, roundSeconds).ended).stdout),
  });
  const candidates = { ours: latenessOf("firedrill"), sockets: latenessOf("sockets") };
  const of = await byTurns(Number(only.rounds ?? 3), candidates, { warmUp: false });
  return {
    what: `${rate.toLocaleString("en")} requests a second, 99% sent within`,
    measured: of("ours", "lateMs"),
    unit: "ms of their time",
    beside: { what: "sockets", measured: of("sockets", "lateMs") },
    maxRatio,
  };
}

const punctualities = async () => [await punctuality(5_000, 1), await punctuality(20_000, 3)];

if (only.against !== undefined) printFigures(await against(only.against));
else if (only.ramp) printFigures(await ramp());
else if (only.token) printFigures(await withToken());
else if (only.punctuality) printFigures(await punctualities());
else
  printFigures([
    ...(await compare(5_000, "k6", 0.27)),
    ...(await withToken()),
    ...(await ramp()),
    ...(await compare(20_000, "autocannon", 1.6)),
    ...(await punctualities()),
  ]);
server.close();
