/**
 * What 5,000 and 20,000 requests a second to a server on loopback cost the sender, and how punctual it is; beside k6,
 * autocannon, and Node's sockets alone.
 */
import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer, type AddressInfo } from "node:net";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { printFigures, type Figure } from "./figures.ts";
import { byTurns, costOf, root, scratchFile, start } from "./measure.ts";

const settleSeconds = 3;
const seconds = 6;

const k6Folder = join(root, "node_modules/.k6");
if (!existsSync(join(k6Folder, "bin/k6"))) {
  const create = ["create", "--yes", "--quiet", "--prefix", k6Folder];
  execFileSync("micromamba", [...create, "--override-channels", "--channel", "conda-forge", "k6"], {
    stdio: "inherit",
  });
}

// The server has to be cheap: it shares the processors with its client.
const answer = "HTTP/1.1 200 OK\r\ncontent-type: text/plain\r\ncontent-length: 2\r\n\r\nok";
let answered = 0;
const server = createServer({ noDelay: true }, (socket) => {
  let rest = "";
  socket.setEncoding("latin1").on("data", (text: string) => {
    const requests = (rest + text).split("\r\n\r\n");
    rest = requests.pop()!;
    answered += requests.length;
    if (requests.length > 0) socket.write(answer.repeat(requests.length), "latin1");
  });
  socket.on("error", () => socket.destroy());
});
await once(server.listen({ port: 0, host: "127.0.0.1", backlog: 4_096 }), "listening");
const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;

async function measure({ child, ended }: ReturnType<typeof start>) {
  await Promise.race([sleep(settleSeconds * 1e3), ended]);
  const before = answered;
  const { cpuPercent } = await costOf(child.pid!, seconds);
  const perSecond = (answered - before) / seconds;
  // Only ours prints how late it sent.
  return { cpuPercent, perSecond, lateMs: Number((await ended).stdout) };
}

async function compare(rate: number, rounds: number, limit: number): Promise<Figure[]> {
  const lasts = settleSeconds + seconds + 1;
  const sender = (name: string) => () =>
    measure(start(process.execPath, [join(import.meta.dirname, `http/${name}.ts`), url, `${rate}`, `${lasts}`]));
  const load = { executor: "constant-arrival-rate", rate, duration: `${lasts}s`, preAllocatedVUs: 100 };
  const script = scratchFile(
    "k6.js",
    `import http from "k6/http";
    export const options = ${JSON.stringify({ discardResponseBodies: true, scenarios: { load } })};
    export default () => void http.get("${url}");`,
  );
  const quietly = ["--no-usage-report", "--address=", "--quiet", "--no-summary", "--no-thresholds"];
  const k6 = () => measure(start(join(k6Folder, "bin/k6"), ["run", ...quietly, script]));
  const candidates = { ours: sender("firedrill"), k6, autocannon: sender("autocannon"), sockets: sender("sockets") };
  const of = await byTurns(rounds, candidates, { warmUp: false });
  const what = `${rate.toLocaleString("en")} requests a second`;
  return [
    ...(["k6", "autocannon", "sockets"] as const).map((peer) => ({
      what: `${what}, CPU`,
      measured: of("ours", "cpuPercent"),
      unit: "% of a core",
      limit,
      beside: { what: `${peer} (sent ${of(peer, "perSecond").toFixed(0)}/s)`, measured: of(peer, "cpuPercent") },
    })),
    { what: "… answered", measured: of("ours", "perSecond"), unit: "/s", limit: 0.99 * rate, atLeast: true },
    { what: "… 99% sent within", measured: of("ours", "lateMs"), unit: "ms of their time", limit: 10 },
  ];
}

printFigures([...(await compare(5_000, 2, 25)), ...(await compare(20_000, 1, 75))]);
server.close();
