import { createInterface } from "node:readline";
import { createRequire } from "node:module";
import { addresses, type TwoMachines } from "./two-machines.ts";

/** What a program on a machine measures on each request: milliseconds, or an error code. */
export interface ShopAnswer {
  readonly pid: number;
  readonly fsync: number | string;
  /** Writing to its own small disk. */
  readonly write: number | string;
  /** A DNS lookup. */
  readonly name: number | string;
  /** The busy shells on its machine, and the memory that `dd` holds there, in KiB. */
  readonly othersBusy: number;
  readonly othersKib: number;
}

export const smallDisk = "/mnt";

const shop = `
process.title = 'shop';
const { openSync, fdatasyncSync, readdirSync, readFileSync, readlinkSync, writeFileSync, rmSync } = require('fs');
const resolver = new (require('dns').promises.Resolver)({ timeout: 500, tries: 1 });
resolver.setServers(['${addresses.there}']);
const file = openSync('/run/shop-' + process.argv[1], 'w');
const own = '${smallDisk}/' + process.argv[1];
const network = readlinkSync('/proc/self/ns/net');
const timed = (from) => Math.round(performance.now() - from);
const tried = (call) => { const from = performance.now(); try { call(); return timed(from); } catch (error) { return error.code; } };
const others = () => readdirSync('/proc').filter((pid) => Number(pid) > 0).flatMap((pid) => {
  try {
    const [, name, rest] = /\\((.*)\\) (.*)/.exec(readFileSync('/proc/' + pid + '/stat', 'utf8'));
    const fields = rest.split(' ');
    if (readlinkSync('/proc/' + pid + '/ns/net') !== network) return [];
    return [{ isBusy: name === 'sh' && fields[0] === 'R' && Number(fields[11]) > 20, kib: name === 'dd' ? 4 * Number(fields[21]) : 0 }];
  } catch { return []; }
});
require('http').createServer(async (_, answer) => {
  answer.setHeader('connection', 'close');
  const from = performance.now();
  // One lookup is enough, and the other shops should answer at once.
  const name = process.argv[1] !== '7007' ? 0 : await resolver.resolve4('shop.example').then(() => timed(from), ({ code }) => code);
  const all = others();
  answer.end(JSON.stringify({
    pid: process.pid, name, fsync: tried(() => fdatasyncSync(file)), write: tried(() => { writeFileSync(own, Buffer.alloc(65536, 1)); rmSync(own); }),
    othersBusy: all.filter(({ isBusy }) => isBusy).length, othersKib: all.reduce((sum, { kib }) => sum + kib, 0),
  }));
}).listen(Number(process.argv[1]));
process.stdin.on('end', () => process.exit()).resume();`;

/** Starts one shop per port and restarts it, like the supervisor it is named after. */
const supervisor = `
process.title = 'runsv';
const start = (port) => require('child_process').spawn(process.execPath, ['-e', ${JSON.stringify(shop)}, port], { stdio: ['pipe', 'ignore', 'ignore'] }).on('exit', () => start(port));
process.argv.slice(1).forEach(start);
process.stdin.on('end', () => process.exit()).resume();`;

/** Polls all shops, and prints each one's latest answer or error. */
const customer = `
const [, address, ...ports] = process.argv;
const ask = (port) => {
  const say = (found) => { console.log(port + ' ' + JSON.stringify(found)); setTimeout(ask, 200, port); };
  fetch('http://' + address + ':' + port, { signal: AbortSignal.timeout(3000) }).then((answer) => answer.json()).then(say, ({ cause, name }) => say(cause?.code ?? name));
};
ports.forEach(ask);
process.stdin.on('end', () => process.exit()).resume();`;

/** Resolves every name. */
const nameServer = `
const dns = require(${JSON.stringify(createRequire(import.meta.url).resolve("dns-packet"))});
const socket = require('dgram').createSocket('udp4');
socket.on('message', (bytes, from) => {
  const { id, questions } = dns.decode(bytes);
  socket.send(dns.encode({ type: 'response', id, flags: dns.RECURSION_AVAILABLE, questions, answers: [{ type: 'A', name: questions[0].name, ttl: 1, data: '10.9.9.9' }] }), from.port, from.address);
}).bind(53);`;

/** The latest answer or error of the shop on a port. */
export type Shops = (port: number) => ShopAnswer | string | undefined;

/**
 * Starts shops on one machine and a customer on the other, so that a fault is seen from outside. They end with the
 * machines.
 */
export async function openShops(machines: TwoMachines, ports: readonly number[]): Promise<Shops> {
  const numbers = ports.map(String);
  const said = new Map<number, ShopAnswer | string>();
  machines.start("there", process.execPath, "-e", nameServer);
  machines.start("here", process.execPath, "-e", supervisor, ...numbers);
  createInterface(machines.start("there", process.execPath, "-e", customer, addresses.here, ...numbers).stdout!).on(
    "line",
    (line) => {
      const [port = ""] = line.split(" ", 1);
      said.set(Number(port), JSON.parse(line.slice(port.length)) as ShopAnswer | string);
    },
  );
  return (port) => said.get(port);
}
